// SPDX-License-Identifier: GPL-2.0-or-later
// Actions on a VM's snapshots.
import { PURGE } from "./action.js";

/** @typedef {import("./action.js").Action} Action */

/** @type {import("./action.js").Field} */
const SNAPSHOT = { arg: "SNAPSHOT", label: "Snapshot", type: "hidden" };

/** @type {Action} */
export const take = {
    command: "vm snapshot-create", label: "Take snapshot", bulk: true, when: (vm) => vm.state !== "template",
    fields: [
        { arg: "NAME", label: "Name", required: true },
        { arg: "--description", label: "Description" },
        { arg: "--with-memory", label: "Include memory", type: "checkbox", help: "The guest is paused while its memory is written." },
    ],
};

/** @type {Action} */
export const revert = {
    command: "vm snapshot-revert", options: { yes: true }, label: "Revert", danger: true,
    text: "The VM is switched off, and its present state is discarded. To keep that state, take a snapshot first. All snapshots stay.",
    fields: [SNAPSHOT, { arg: "--without-memory", label: "Use only the disks, and boot the guest", type: "checkbox" }, PURGE],
};

/** @type {Action} */
export const deleteOne = {
    command: "vm snapshot-delete", options: { yes: true }, label: "Delete", danger: true, fields: [SNAPSHOT],
    text: "The VM can no longer go back to this snapshot. Its present state and its other snapshots stay.",
};

/** @type {Action} */
export const deleteAll = {
    command: "vm snapshot-delete", options: { all: true, yes: true }, label: "Delete all snapshots", danger: true,
    text: "The VM can no longer go back to any earlier state. Its present state stays.",
};

/** @type {Action} */
export const merge = { command: "vm snapshot-merge", label: "Finish merge" };
