// SPDX-License-Identifier: GPL-2.0-or-later
// Backing a VM up, and restoring one from a point.
import { FOLDER, FORCE, NETWORKS, START } from "./lifecycle.js";

/** @typedef {import("./action.js").Action} Action */
/** @typedef {import("./action.js").Field} Field */

/** @type {Field} */
const TARGET = { arg: "--target", label: "Target", type: "target" };
/** @type {Field[]} */
const FROM_POINT = [
    { arg: "VM", label: "VM", type: "hidden" },
    { arg: "POINT", label: "Point", type: "hidden" },
    { ...TARGET, type: "hidden" },
    { ...NETWORKS, placeholder: "As they were" },
    FOLDER,
    FORCE,
    START,
];

/** @type {Action} */
export const backUp = {
    command: "vm backup", label: "Back up now", submit: "Back up", bulk: true, when: (vm) => Boolean(vm.backup), fields: [TARGET],
};

/** @type {Action} */
export const verify = {
    command: "backups verify", label: "Verify", fields: [TARGET],
    text: "All backups of the VM in the target are read and checked.",
};

/** @type {Action} */
export const restoreCopy = {
    command: "vm restore", label: "Restore as a copy", submit: "Restore", dryRun: true,
    text: "The copy gets disks, a UUID and MAC addresses of its own. No other VM is changed.",
    fields: [{ arg: "--as", label: "New name", required: true }, ...FROM_POINT],
};

/** @type {Action} */
export const restoreFormer = {
    command: "vm restore", label: "Restore", dryRun: true, fields: FROM_POINT,
    text: "The VM comes back with its former name, UUID and MAC addresses.",
};

/** @type {Action} */
export const restoreForeign = {
    ...restoreFormer, danger: true,
    text: `${restoreFormer.text} Another cluster has backed this VM up. If one of its hosts still runs the VM, it runs twice.`,
    fields: [{ arg: "--off", label: "Name of that cluster", required: true, help: "Its hosts are off, and stay off." }, ...FROM_POINT],
};
