// SPDX-License-Identifier: GPL-2.0-or-later
// The fields of "Import VM". The file decides which parts its dialog has.
import { CEPH_POOL } from "./hardware.js";
import { LABELS } from "./labels.js";
import { FOLDER, FORCE, NETWORKS, NETWORK_CONFIG, PRIORITY, START } from "./lifecycle.js";
import { PROJECT } from "./projects.js";

/** @typedef {import("./action.js").Field} Field */

const AS_DEFINED = "As in the file";
const AS_THE_GUEST = { from: "vm import", placeholder: "One that the guest has a driver for", advanced: true };

/** @type {Field} */
export const FILE = {
    arg: "FILE", label: "File", list: "archives", required: true,
    help: "An OVA, an OVF, a .conf of Proxmox VE, or an export of hvcluster.",
};
/** The dialog repeats these two for each device. @type {Field} */
export const DISK = { arg: "--disk", label: "Disk", list: "images", none: "Leave it out" };
/** @type {Field} */
export const NIC = { arg: "--net", label: "Network", list: "networks", required: true, none: "Leave it out" };
/** @type {Field} */
export const WHICH_VM = { arg: "--vm", label: "VM in the file", required: true };
/** @type {Field} */
export const PROFILE = { arg: "--profile", label: "Deployment option", placeholder: "The default", advanced: true };

/** @type {Record<string, Field[]>} */
export const PARTS = {
    exported: [
        { arg: "NAME", label: "New name", help: "With a name the VM is a copy, with a new UUID and new MAC addresses." },
        { ...NETWORKS, placeholder: "As exported" },
        {
            arg: "--trust", label: "Trust the definition", type: "checkbox", advanced: true,
            help: "The guest may then use files, devices and sockets of its host.",
        },
        NETWORK_CONFIG,
    ],
    foreign: [
        { arg: "NAME", label: "New name", placeholder: AS_DEFINED },
        { arg: "--memory", label: "Memory", placeholder: AS_DEFINED, advanced: true },
        { arg: "--vcpus", label: "vCPUs", type: "number", placeholder: AS_DEFINED, advanced: true },
        { arg: "--os", label: "Operating system", list: "systems", placeholder: AS_DEFINED, advanced: true },
        { arg: "--disk-bus", label: "Disk bus", ...AS_THE_GUEST },
        { arg: "--nic-model", label: "Network adapter", ...AS_THE_GUEST },
        { arg: "--new-identity", label: "New MAC addresses and a new UUID", type: "checkbox", advanced: true },
    ],
    common: [
        { arg: "--folder", label: "Storage", list: "folders", placeholder: FOLDER.placeholder }, { arg: "--storage", ...CEPH_POOL },
        PROJECT, ...LABELS, PRIORITY, FORCE, START,
    ],
};

/** @type {import("./action.js").Action} */
export const importVm = {
    command: "vm import", label: "Import VM", dryRun: true, fields: [FILE, WHICH_VM, PROFILE, DISK, NIC, ...Object.values(PARTS).flat()],
};
