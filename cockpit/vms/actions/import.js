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
    arg: "PATH", name: "FILE", label: "File", list: "archives", required: true,
    help: "A .vmx, a .conf of Proxmox VE, a VHDX, an OVA, an OVF, an export of hvcluster, or a folder of them, such as a datastore.",
};
/** The dialog repeats these two for each device. @type {Field} */
export const DISK = { arg: "--disk", label: "Disk", list: "images", none: "Leave it out" };
/** @type {Field} */
export const NIC = { arg: "--net", label: "Network", list: "networks", required: true, none: "Leave it out" };
/** @type {Field} */
export const WHICH_VM = { arg: "--vm", label: "VM in the file", required: true };
/** @type {Field} */
export const PROFILE = { arg: "--profile", label: "Deployment option", placeholder: "The default", advanced: true };

/** For a folder, the dialog repeats this one for each former network. @type {Field} */
export const MAPPED_NETWORK = { arg: "--map-net", label: "Network", list: "networks", placeholder: "Not chosen", none: "Leave it out" };

/** @param {import("./action.js").Values} values */
const isInstant = (values) => Boolean(values["--instant"]);
/** @param {import("./action.js").Values} values */
const isMoved = (values) => isInstant(values) && !values["--no-move"];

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
    instant: [
        {
            arg: "--instant", label: "Start at once on the original disks, and copy them while the VM runs", type: "checkbox",
            help: "All hosts must see the original. It is only read, and is the way back, without the later writes.",
        },
        {
            arg: "--original-off", label: "The original is shut down, and its autostart and high availability are off", type: "checkbox",
            when: isInstant,
        },
        { arg: "--move-to", label: "Copy the disks to", list: "storages", placeholder: "The VM's storage", when: isMoved },
        { arg: "--bandwidth", label: "Limit of that copy", help: "Bytes a second: 50M", when: isMoved, advanced: true },
        { arg: "--no-move", label: "Do not copy the disks until I move them", type: "checkbox", when: isInstant, advanced: true },
    ],
    /** A disk of Hyper-V comes without settings. */
    image: [
        { arg: "--os", label: "Operating system", list: "systems", required: true },
        {
            arg: "firmware", label: "Firmware", type: "flag", required: true,
            choices: [["--uefi", "UEFI (generation 2)"], ["--secure-boot", "UEFI with Secure Boot"], ["--bios", "BIOS (generation 1)"]],
        },
        { arg: "--memory", label: "Memory", placeholder: "8G", required: true },
        { arg: "--vcpus", label: "vCPUs", type: "number", required: true },
        { arg: "further", label: "Further disks", type: "textarea", local: true, help: "A path on each line." },
        { arg: "--net", label: "Network", list: "networks", placeholder: "None" },
        { arg: "--mac", label: "MAC address", placeholder: "A new one", when: (values) => Boolean(values["--net"]) },
        { arg: "--tpm", label: "TPM", type: "checkbox", advanced: true },
    ],
    common: [
        { arg: "--folder", label: "Storage", list: "folders", placeholder: FOLDER.placeholder }, { arg: "--storage", ...CEPH_POOL },
        PROJECT, ...LABELS, PRIORITY, FORCE, START,
    ],
};

/** @type {import("./action.js").Action} */
export const importVm = {
    command: "vm import", label: "Import VM",
    fields: [FILE, WHICH_VM, PROFILE, DISK, NIC, MAPPED_NETWORK, ...Object.values(PARTS).flat()],
};
