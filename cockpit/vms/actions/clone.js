// SPDX-License-Identifier: GPL-2.0-or-later
// Templates, and clones of VMs and snapshots. A template's clones come from "Create VM".
import { PARTS } from "./create.js";
import { NETWORKS, NEW_NAME, NEW_VM, ONLY_STOPPED, SIZES, START } from "./lifecycle.js";
import { PROJECT } from "./projects.js";

/** @typedef {import("./action.js").Action} Action */
/** @typedef {import("./action.js").Field} Field */

const placeholder = "As the original";

/** @type {Field[]} */
const OWN_SETTINGS = [
    { arg: "--memory", label: "Memory", placeholder },
    { arg: "--vcpus", label: "vCPUs", type: "number", placeholder },
    { arg: "--disk", label: "Disks", separator: SIZES, placeholder, help: "A larger size for each disk: 40G" },
    ...PARTS.login,
];

/** @returns {Field[]} */
function cloneFields() {
    const more = PARTS.more.filter(({ arg }) => ["--max-memory", "--max-vcpus", "--cloud-init"].includes(arg));
    return [
        NEW_NAME, PROJECT, { ...NETWORKS, placeholder }, ...OWN_SETTINGS.map((field) => ({ ...field, advanced: true })),
        ...more.map((field) => ({ ...field, placeholder, advanced: true })),
        { arg: "--storage", label: "Storage of all disks", list: "namedStorages", placeholder: "Their pool or folder", advanced: true },
        ...NEW_VM, START,
    ];
}

/** @type {Action} */
export const clone = {
    command: "vm clone", label: "Clone", states: ["stopped"], why: ONLY_STOPPED, fields: cloneFields(),
    text: "The clone gets disks, a UUID and MAC addresses of its own. It keeps the tags; snapshots and rules are not copied.",
};

/** @type {Action} */
export const cloneLive = {
    ...clone, options: { live: true }, label: "Live clone", states: ["running", "paused"], rare: true,
    text: "All disks are copied as they are at one instant, by way of a temporary snapshot. The VM keeps running.",
};

/** @type {Action} */
export const cloneSnapshot = {
    command: "vm clone", label: "Clone",
    text: "The new VM is a full copy of the snapshot's disks and definition.",
    fields: [{ arg: "--snapshot", label: "Snapshot", type: "hidden" }, ...cloneFields()],
};

/** @type {Action} */
export const makeTemplate = {
    command: "vm template", label: "Convert to template", states: ["stopped"], rare: true,
    text: "A template cannot be started, and its disks cannot be changed. It can become a VM again while it has no thin clones.",
};

/** @type {Action} */
export const untemplate = { command: "vm untemplate", label: "Convert to VM", states: ["template"], rare: true };
