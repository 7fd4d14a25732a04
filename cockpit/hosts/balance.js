// SPDX-License-Identifier: GPL-2.0-or-later
// The card Balance: the hosts' measured load, and the moves that would even it out.
import { act } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { selectField } from "../lib/form.js";
import { count, mib } from "../lib/format.js";
import { changeSetting, setting } from "../lib/settings.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, button, card, commaList, hostLink, loaded, meter, vmLink } from "../lib/widgets.js";
import { SETTINGS } from "../settings/words.js";

/** @typedef {import("../lib/types.js").BalancePlan} BalancePlan */

const PLACEMENTS = SETTINGS.Placement.placement[1] ?? {};

/** @param {string} present */
function changePlacement(present) {
    const help = "For starts, failovers and balance.";
    changeSetting("placement", "Change the placement",
        (value) => selectField("value", "Prefer the host with", Object.entries(PLACEMENTS), { value, help }), present);
}

/** @param {string} label @param {number} now @param {number} after */
function share(label, now, after) {
    return meter(label, now / 100, now === after ? `${now}%` : `${now}%, then ${after}%`);
}

/** @type {import("../lib/table.js").Column<BalancePlan["hosts"][number]>[]} */
const HOST_COLUMNS = [
    { title: "Host", cell: (host) => h("div.row", {}, hostLink(host.name), host.short_of_memory && badge("warning", "short of memory")) },
    { title: "CPU in use", width: "30%", cell: (host) => share("CPU in use", host.cpu_percent, host.cpu_after_percent) },
    { title: "Memory in use", width: "30%", cell: (host) => share("Memory in use", host.memory_percent, host.memory_after_percent) },
];

/** @type {import("../lib/table.js").Column<BalancePlan["moves"][number]>[]} */
const MOVE_COLUMNS = [
    { title: "VM", cell: (move) => commaList([move.vm, ...move.with].map(vmLink)) },
    { title: "Move", cell: (move) => [hostLink(move.from), " to ", hostLink(move.to)] },
    { title: "Data to copy", class: "wide-only", cell: (move) => mib(move.copy_mib) },
    { title: "Gain", cell: (move) => move.resource && `${move.gain_percent}% ${move.resource === "cpu" ? "CPU" : "memory"}` },
    { title: "Reason", width: "45%", cell: (move) => move.reason },
];

/** @param {BalancePlan} plan */
function planView(plan) {
    return [
        plan.hosts.length > 0 &&
            table({ label: "Measured load", columns: HOST_COLUMNS, rows: plan.hosts, key: (row) => row.name, empty: "" }),
        plan.unmeasured > 0 && h("p.muted", {}, `These figures include estimates for ${count(plan.unmeasured, "VM")}.`),
        table({ label: "Proposed moves", columns: MOVE_COLUMNS, rows: plan.moves, key: (row) => row.vm, empty: `No moves: ${plan.note}.` }),
        plan.moves.length > 0 && plan.note && h("p", {}, `No further moves: ${plan.note}.`),
        plan.automatic && h("p", {}, "The cluster moves VMs by itself, since stickiness is off."),
    ];
}

export function balanceCard() {
    // A plan is too costly to be made after each event.
    const answer = query({ verb: "balance" }, { everyMs: 10000, onEvents: false });
    const placement = setting("placement");
    /** @type {BalancePlan | undefined} */
    const plan = answer.data;
    const ready = plan && plan.moves.length > 0 && !plan.op && may("balance apply");
    return card("Balance", [
        loaded(answer, planView),
        placement && h("p.muted", {}, `Placement prefers the host with ${PLACEMENTS[placement] ?? placement}.`),
    ], [
        placement && may("set") && button("Change placement", () => changePlacement(placement)),
        ready && button("Move VMs", () => act("Balance the cluster", { verb: "balance apply" })),
    ]);
}
