// SPDX-License-Identifier: GPL-2.0-or-later
// Backing a VM up, and restoring one or many from their points.
import { NONE, PURGE } from "./action.js";
import { CEPH_POOL } from "./hardware.js";
import { LABELS } from "./labels.js";
import { FOLDER, FORCE, NETWORKS, START, STOP_FIRST } from "./lifecycle.js";
import { PROJECT } from "./projects.js";

/** @typedef {import("./action.js").Action} Action */
/** @typedef {import("./action.js").Field} Field */

/** @type {Field} */
const TARGET = { arg: "--target", label: "Target", type: "target" };
/** @type {Field[]} */
const POINT = [
    { arg: "VM", label: "VM", type: "hidden" }, { arg: "POINT", label: "Restore point", type: "hidden" }, { ...TARGET, type: "hidden" },
];
/** @type {Field} */
const INSTANT = {
    arg: "--instant", label: "Start the VM at once, from the backup", type: "checkbox",
    help: "Its disks fill while it runs. Until they are complete it needs the target, and cannot be migrated or changed.",
};
/** @type {Field} */
const SALVAGE = {
    arg: "--salvage", label: "Salvage a damaged restore point", type: "checkbox",
    help: "Other targets are asked for what it lacks. The rest reads as zeros, and is listed in the VM's tab Backups.",
};
/** @type {Field} */
const POOL = { arg: "--storage", ...CEPH_POOL, placeholder: "That of each disk, if any" };
/** @type {Field} */
const ALL_TO_FOLDER = { ...FOLDER, placeholder: "Each disk's own storage" };
/** @type {Field} */
const PLACES = { arg: "--place", label: "Storages of single disks", separator: /[\s,]+/, help: "For example vdb=big.", advanced: true };
/** @type {Field} */
const BANDWIDTH = { arg: "--bandwidth", label: "Bandwidth", placeholder: "No limit", help: "Bytes a second: 50M", advanced: true };
/** @type {Field} */
const SITES_OFF = {
    arg: "--off", label: "Paired sites at which the VM is off", advanced: true,
    help: "Otherwise a VM that another site may run is left stopped.",
};
/** @type {Field} */
const DELETE_SNAPSHOTS = { arg: "--delete-snapshots", label: "Delete the VM's snapshots", type: "checkbox" };
/** @type {Field[]} */
const WHERE = [
    { arg: "--storage", label: "Storage", list: "namedStorages", placeholder: ALL_TO_FOLDER.placeholder },
    { arg: "--net", label: "Network", list: "networks", placeholder: "As it was" },
    { ...NETWORKS, name: "more-nets", label: "Further networks", advanced: true, when: (values) => Boolean(values["--net"]) },
    { ...ALL_TO_FOLDER, placeholder: "In place of a storage", advanced: true },
    PLACES,
    BANDWIDTH,
];
/** @type {Field[]} */
const FROM_POINT = [...POINT, { ...PROJECT, placeholder: "As it was" }, ...WHERE, ...LABELS, FORCE, START, INSTANT, SALVAGE];

/** @type {Action} */
export const backUp = {
    command: "vm backup", label: "Back up now", submit: "Back up", bulk: true, when: (vm) => Boolean(vm.backup),
    why: "No backup target",
    fields: [TARGET, { arg: "--full", label: "Read the disks in full, even damaged ones", type: "checkbox" }],
};

/** @type {Action} */
export const verify = {
    command: "backups verify", label: "Verify", fields: [TARGET],
    text: "All backups of the VM in the target are read and checked.",
};

/** @type {Action} */
export const acknowledge = {
    command: "backups acknowledge", label: "Acknowledge the loss", submit: "Acknowledge", fields: [],
    text: "The warning ends, and the VM's jobs apply their retention as usual. Pin the older restore points that you still need.",
};

/** @type {Field} */
const AGENT_TIMEOUT = { arg: "--timeout", label: "Seconds for the agent to answer", type: "number", placeholder: "300" };

const TEST_BOOT = "is booted without network until its agent answers, and then thrown away. The VM itself is not touched.";

/** @type {Action} */
export const testBoot = {
    command: "backups test", label: "Test boot", submit: "Boot", fields: [AGENT_TIMEOUT],
    text: `The newest restore point ${TEST_BOOT}`,
};

/** @type {Action} */
export const testPoint = { ...testBoot, fields: [...POINT, AGENT_TIMEOUT], text: `This restore point ${TEST_BOOT}` };

/** @type {Action} */
export const restoreCopy = {
    command: "vm restore", label: "Restore as a copy", submit: "Restore",
    text: "The copy gets disks, a UUID and MAC addresses of its own. Its guest has the original's host name and fixed addresses.",
    fields: [
        { arg: "--as", label: "New name", required: true },
        ...POINT,
        PROJECT,
        ...WHERE,
        {
            arg: "--link-down", label: "Not connected", type: "checkbox", checked: true,
            help: "The network's cable is unplugged, until you set the link up in the tab Hardware.",
        },
        {
            arg: "--tag", label: "Tags", choices: [["none", "None"], [NONE, "Those of the original"]],
            help: "With the original's tags, the copy joins the backup jobs, rules and replications that select by them.",
        },
        ...LABELS.filter(({ arg }) => arg !== "--tag"),
        FORCE,
        START,
        INSTANT,
        SALVAGE,
    ],
};

/** @type {Action} */
export const restoreInPlace = {
    command: "vm restore", options: { replace: true, yes: true }, label: "Restore in place", submit: "Replace", danger: true,
    text: "The VM goes back to this restore point. Its present disks, with all later changes, are discarded once the restored ones " +
        "are complete. Disks that were not backed up are kept.",
    fields: [
        ...POINT,
        { arg: "--disk", label: "Only these disks", placeholder: "The whole VM", separator: /[\s,]+/, help: "For example vdb." },
        { ...FOLDER, placeholder: "Beside the present disks" },
        POOL,
        PLACES,
        BANDWIDTH,
        SITES_OFF,
        DELETE_SNAPSHOTS,
        PURGE,
        FORCE,
        STOP_FIRST,
        { ...START, label: "Start the VM afterwards" },
        INSTANT,
        SALVAGE,
        {
            arg: "--accept-loss", label: "Replace the disks even if data is lost", type: "checkbox",
            when: (values) => Boolean(values["--salvage"]),
        },
    ],
};

/** @type {Action} */
export const restoreFormer = {
    command: "vm restore", label: "Restore", fields: [...FROM_POINT, SITES_OFF],
    text: "The VM comes back with its former name, UUID and MAC addresses.",
};

/** @type {Action} */
export const restoreForeign = {
    ...restoreFormer, danger: true,
    text: `${restoreFormer.text} Another cluster has backed this VM up. If one of its hosts still runs the VM, it runs twice.`,
    fields: [{ arg: "--off", label: "Name of that cluster", required: true, help: "Its hosts are off, and stay off." }, ...FROM_POINT],
};

/** @type {Field[]} */
const MANY = [
    { ...TARGET, type: "hidden" },
    { arg: "VM", label: "VMs", separator: /[\s,]+/, help: "Name them, give a tag, or choose all." },
    { arg: "--tag", label: "Tag" },
    { arg: "--all", label: "All VMs", type: "checkbox" },
    { arg: "--at", label: "Not after", placeholder: "The newest restore points", help: "A date in the host's time: 2026-11-05T14:30" },
    { ...START, label: "Start the VMs, in the order of their rules" },
    { arg: "--parallel", label: "VMs at a time", type: "number", placeholder: "2", advanced: true },
    BANDWIDTH,
    ALL_TO_FOLDER,
    { ...SITES_OFF, label: "Other clusters and sites at which the VMs are off", help: "Their names, with commas between them." },
    FORCE,
];
const GOES_ON = "The cluster goes on if this page is closed. The same choices again do only what is missing.";

/** @type {Action} */
export const restoreLost = {
    command: "backups restore", label: "Restore lost VMs", submit: "Restore", fields: MANY,
    text: `VMs that the cluster lacks come back with their former names, UUIDs and MAC addresses. ${GOES_ON}`,
};

/** @type {Action} */
export const restoreManyInPlace = {
    command: "backups restore", options: { replace: true, yes: true }, label: "Restore VMs in place", submit: "Replace", danger: true,
    text: `The VMs go back to their restore points. Their present disks are deleted, with all later changes. ${GOES_ON}`,
    fields: [
        ...MANY,
        STOP_FIRST,
        { ...DELETE_SNAPSHOTS, label: "Delete the VMs' snapshots" },
        PURGE,
        { arg: "--again", label: "Also VMs that the same choices have restored before", type: "checkbox", advanced: true },
    ],
};
