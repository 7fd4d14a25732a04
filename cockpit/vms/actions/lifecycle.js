// SPDX-License-Identifier: GPL-2.0-or-later
// Actions that add, copy and remove VMs.
import { PURGE } from "./action.js";
import { LABELS } from "./labels.js";
import { PROJECT } from "./projects.js";

/** @typedef {import("./action.js").Action} Action */
/** @typedef {import("./action.js").Field} Field */

export const LIST = /[\s,]+/;
/** A blank may stand before a unit: "1 GB, 20 GB". */
export const SIZES = /\s*,\s*|\s+(?=\d)/;
const ON_THIS_HOST = "A path on this host.";
export const ONLY_STOPPED = "Only while it is stopped";
const WHILE_STOPPED = { states: ["stopped", "template"], why: ONLY_STOPPED };

/** @type {Field} */
export const NEW_NAME = { arg: "NAME", label: "New name", required: true };
/** @type {Field} */
export const START = { arg: "--start", label: "Start the new VM", type: "checkbox" };
/** @type {Field} */
export const STOPPED = { arg: "--stopped", label: "Do not start the VM", type: "checkbox" };
/** @type {Field} */
export const PRIORITY = {
    arg: "--priority", label: "Priority", type: "number", advanced: true, help: "Higher priorities are recovered first.",
};
/** @type {Field} */
export const FORCE = { arg: "--force", label: "Go on although some hosts cannot run the VM", type: "checkbox", advanced: true };
/** @type {Field} */
export const NETWORKS = {
    arg: "--net", label: "Networks", separator: LIST, help: "A network or bridge for each interface: lan, br1", among: "networks",
};
/** @type {Field} */
export const FOLDER = { arg: "--folder", label: "Folder", placeholder: "The place for new VMs", help: "On shared storage." };
/** @type {Field} */
export const NETWORK_CONFIG = {
    arg: "--network-config", label: "cloud-init network file", placeholder: "DHCP", help: ON_THIS_HOST, advanced: true, byGrant: false,
};
/** For cloud-init. @type {Field[]} */
export const ADDRESSES = [
    { arg: "--ip", label: "Address", separator: LIST, placeholder: "DHCP", help: "One for each network: 192.0.2.10/24" },
    { arg: "--gateway", label: "Gateway", separator: LIST },
    { arg: "--dns", label: "DNS servers", separator: LIST },
    { arg: "--dns-search", label: "Search domains", separator: LIST },
];
/** @type {Field[]} */
export const NEW_VM = [
    NETWORK_CONFIG,
    FOLDER,
    ...LABELS,
    FORCE,
];

/** @type {Action} */
export const adopt = {
    command: "vm adopt", label: "Adopt from libvirt", submit: "Adopt",
    text: "Adds a VM that libvirt has on one of the hosts. A running VM keeps running. Its disks must be on shared storage.",
    fields: [
        { arg: "NAME", label: "Name", required: true }, { arg: "NODE", label: "Host", type: "host" }, PROJECT, PRIORITY, ...LABELS, FORCE,
    ],
};

/** @type {Action} */
export const add = {
    command: "vm add", label: "Add from XML", submit: "Add",
    fields: [
        { arg: "FILE", label: "Domain XML", type: "textarea", stdin: true, required: true, help: "Disks: on shared or local storage." },
        { arg: "--name", label: "Name", placeholder: "As in the XML" },
        PROJECT,
        STOPPED,
        PRIORITY,
        ...LABELS,
        { arg: "--stop-timeout", label: "Seconds to shut down", type: "number", advanced: true },
        { arg: "--live-migration", label: "Live migration", from: "vm add", placeholder: "Automatic", advanced: true },
        { arg: "--force", label: "Go on if it is not known whether another VM needs the disks", type: "checkbox", advanced: true },
    ],
};

/** @type {Action} */
export const rename = { command: "vm rename", label: "Rename", ...WHILE_STOPPED, fields: [NEW_NAME] };

/** @type {Action} */
export const exportVm = {
    command: "vm export", label: "Export", ...WHILE_STOPPED,
    text: "Definition, disks, tags and notes are written into one archive. Snapshots, attributes and rules are left out.",
    fields: [
        { arg: "PATH", name: "folder", label: "Storage", list: "folders", required: true, local: true },
        {
            arg: "PATH", label: "File name", required: true, inFolder: "folder", ofVm: "*.tar",
            help: "A name that ends with .tar is listed among the storage's images, and under Import VM.",
        },
    ],
};

/** @type {Field} */
export const STOP_FIRST = { arg: "--stop", label: "Shut down first if running", type: "checkbox" };

/** @type {Action} */
export const remove = {
    command: "vm remove", label: "Remove", bulk: true, danger: true, fields: [STOP_FIRST], byGrant: false,
    text: "The cluster forgets the VM and its attributes. The disks stay, and the definition is written beside them.",
};

/** @type {Action} */
export const abandon = {
    command: "vm remove", options: { abandon: true, yes: true }, label: "Abandon the restore", danger: true, typeName: true,
    when: (vm) => vm.task_kind === "fill", rare: true, fields: [STOP_FIRST],
    text: "The VM is removed. Its files stay, but never become complete: all that the guest has written since the restore is lost.",
};

/** @type {Action} */
export const deleteVm = {
    command: "vm remove", options: { "delete-disks": true, yes: true }, label: "Delete with disks", danger: true, typeName: true,
    text: "The VM is removed, and its disks, its snapshots and its replica on a host are deleted.",
    fields: [STOP_FIRST, PURGE],
};
