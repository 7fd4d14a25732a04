// SPDX-License-Identifier: GPL-2.0-or-later
// What a target, or the storages alone, would bring back if the cluster were lost today, and what not.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, iconText, loaded, prose } from "../lib/widgets.js";

/** @typedef {{name: string, uuid: string, action: string, point_wall_ms: number, starts: boolean}} PlannedVm */
/** @typedef {{object: string, text: string, command: string}} Loss */

/** The answer opens a point of each VM. */
const ONCE = { everyMs: Infinity, onEvents: false };
/** @type {Record<string, string>} */
const FAULTS = { define: "without its disks", skip: "no" };

/** @type {import("../lib/table.js").Column<Loss>[]} */
const LOSS_COLUMNS = [
    { title: "Object", cell: ({ object }) => object },
    { title: "Loss", cell: ({ text }) => prose(text) },
    { title: "Remedy", cell: ({ command }) => h("code", {}, command) },
];

/** @type {import("../lib/table.js").Column<PlannedVm>[]} */
const VM_COLUMNS = [
    { title: "VM", cell: ({ name }) => name },
    { title: "Comes back", cell: ({ action }) => (FAULTS[action] ? iconText("warning", FAULTS[action]) : "yes") },
    { title: "Its data is from", cell: ({ action, point_wall_ms: ms }) => (action === "keep" ? "its disks" : ms ? ago(ms) : "") },
    { title: "Starts", cell: ({ starts }) => (starts ? "yes" : "no") },
];

/** @param {string} [target] */
function plan(target) {
    /** @type {import("../lib/store.js").Answer<{vms: PlannedVm[], losses: Loss[]}>} */
    const answer = query({ verb: "recover", args: target ? [target] : [], options: { "if-lost": true } }, ONCE);
    return loaded(answer, ({ vms, losses }) => [
        table({ label: "Would be lost", columns: LOSS_COLUMNS, rows: losses, key: ({ object, text }) => object + text, empty: "Nothing." }),
        table({ label: "Recovered VMs", columns: VM_COLUMNS, rows: vms, key: ({ uuid }) => uuid, empty: "There is no VM." }),
    ]);
}

/** @param {string} [target] without one the storages survive */
export function showIfLost(target) {
    const text = target
        ? `This is the plan of a recovery from target ${target}, if no host and no disk were left.`
        : "This is the plan of a recovery from the VMs' records, if only the storages were left, and no host or backup.";
    openDialog({
        title: "If the cluster were lost today",
        wide: true,
        body: () => [h("p", {}, text), plan(target)],
    });
}
