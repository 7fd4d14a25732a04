// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog before a drain: which VM would move where, and which cannot move.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { count, mib } from "../lib/format.js";
import { table } from "../lib/table.js";
import { alertBox, iconText, prose } from "../lib/widgets.js";

/** @typedef {import("../lib/types.js").MovePlan} MovePlan */

/** @type {Record<string, string>} */
const METHODS = { live: "live migration", save: "save and restore", restart: "shut down and start" };
const NAMED_HOSTS = 4;

/** Each obstacle once, with the hosts that have it. @param {MovePlan} plan */
function obstacleLines({ refusal, targets }) {
    if (refusal) return [refusal];
    const texts = new Set(targets.flatMap((target) => target.obstacles.map((obstacle) => obstacle.text)));
    return [...texts].map((text) => {
        const hosts = targets.filter((target) => target.obstacles.some((obstacle) => obstacle.text === text)).map((target) => target.node);
        return `${hosts.length > NAMED_HOSTS ? count(hosts.length, "host") : hosts.join(", ")}: ${text}`;
    });
}

/** @param {MovePlan} plan */
function destination(plan) {
    if (!plan.possible) {
        return iconText("error", h("strong", {}, "cannot move"), obstacleLines(plan).map((line) => h("p", {}, prose(line))));
    }
    const unchecked = plan.targets.find((target) => target.node === plan.target)?.unchecked;
    return iconText(unchecked || plan.method !== "live" ? "warning" : "ok",
        h("strong", {}, plan.target || "another host"), ` by ${METHODS[plan.method] ?? plan.method}`,
        unchecked && h("p", {}, `not checked: ${unchecked}`));
}

/** @type {import("../lib/table.js").Column<MovePlan>[]} */
const COLUMNS = [
    { title: "VM", width: "25%", cell: (plan) => plan.vm },
    { title: "Memory", width: "18%", class: "wide-only", cell: (plan) => mib(plan.mem_mib) },
    { title: "Expected target", cell: destination },
];

/** @param {{vms: MovePlan[], waits_for: string[]}} plan */
function planView({ vms, waits_for: tasks }) {
    const stuck = vms.filter((vm) => !vm.possible);
    const movable = vms.filter((vm) => vm.possible);
    return [
        vms.length > 0 && alertBox(stuck.length ? "warning" : "ok", `${movable.length} of ${count(vms.length, "VM")} can move`,
            stuck.length > 0 && "The drain does not end while a VM is left on the host."),
        tasks.length > 0 && alertBox("warning", `The drain waits for ${count(tasks.length, "task")}`, tasks.join(". ")),
        table({ label: "Planned moves", columns: COLUMNS, rows: [...stuck, ...movable], key: (row) => row.vm, empty: "No VM to move." }),
    ];
}

/** @param {string} name */
export function drain(name) {
    openDialog({
        title: `Drain ${name}`,
        label: "Drain",
        wide: true,
        body: (_, { latest }) => [
            h("p", {}, `All VMs leave ${name}. The host stays in the cluster, and gets no VMs until it is resumed.`),
            latest?.answer.vms && planView(latest.answer),
        ],
        command: () => ({ verb: "node drain", args: [name] }),
    });
}
