// SPDX-License-Identifier: GPL-2.0-or-later
// Actions that change a VM's definition and attributes.
import { PURGE } from "./action.js";
import { ONLY_STOPPED } from "./lifecycle.js";

/** @typedef {import("./action.js").Action} Action */
/** @typedef {import("./action.js").Field} Field */

/** @type {Field} */
const SKIP_HOST_CHECK = {
    arg: "--skip-host-check", label: "Go on if hosts lack a file or bridge, or a raw disk looks like an image", type: "checkbox",
    advanced: true,
};
/** @type {Field} */
const DISK = { arg: "DISK", label: "Disk", type: "hidden" };
/** @type {Field} */
const DRIVE = { arg: "DRIVE", label: "Drive", type: "hidden" };
/** @type {Field} */
const NIC = { arg: "NIC", label: "Interface", type: "hidden" };
/** @type {Field} */
const UNLOCK_DRIVE = { arg: "--force", label: "Also if the guest has locked the drive", type: "checkbox" };

const RATE = "Bytes a second, such as 100M, or unlimited.";

/** @type {Field[]} */
const DISK_LIMITS = [
    { arg: "iops=", label: "Requests a second", help: "A number, or unlimited." },
    { arg: "throughput=", label: "Throughput", help: RATE },
];

/** @type {Field[]} */
const LINK = [
    { arg: "link=", label: "Link", from: "nic set" },
    { arg: "inbound=", label: "Inbound limit", help: RATE },
    { arg: "outbound=", label: "Outbound limit", help: RATE },
];

/** The VM's tab Firewall changes these alone. Here they take effect together with the interface's new network. @type {Field[]} */
const GUARDS = [
    { arg: "guard=", label: "Guards", help: "on, off, vm for those of the VM, or some such as on,-dhcp.", advanced: true },
    { arg: "addresses=", label: "Addresses", help: "The guest's IP addresses or networks, with commas, or none.", advanced: true },
];

/** @type {Field[]} */
const SUBNET = [
    { arg: "ip=", label: "IP from the subnet", help: "An address, auto, gateway or none.", advanced: true },
    { arg: "serves=", label: "Serves as", help: "dhcp, router, both with a comma, or none.", advanced: true },
];

/** @type {Omit<import("./action.js").Field, "arg">} */
export const CEPH_POOL = { label: "Ceph pool", list: "pools", placeholder: "None", needsChoices: true };
/** @type {Field} */
const NEW_BUS = { arg: "bus=", label: "Bus", from: "disk add", placeholder: "Automatic", advanced: true };

/** @param {Field[]} fields */
const advanced = (fields) => fields.map((field) => ({ ...field, advanced: true }));

/** @type {Action} */
export const resources = {
    command: "vm set", label: "Edit resources", submit: "Apply",
    text: "A maximum that equals its value follows the value.",
    fields: [
        { arg: "memory=", label: "Memory", help: "Applies at once, up to the maximum." },
        { arg: "max_memory=", label: "Maximum memory", help: "Applies at the next start." },
        { arg: "vcpus=", label: "vCPUs", type: "number", help: "More apply at once, up to the maximum; fewer at the next start." },
        { arg: "max_vcpus=", label: "Maximum vCPUs", type: "number", help: "Applies at the next start." },
        { arg: "cpu_weight=", label: "CPU weight", help: "2 to 10000, or default.", advanced: true },
        { arg: "cpu_limit=", label: "CPU limit", help: "Per cent of one CPU, or unlimited.", advanced: true },
        { arg: "io_weight=", label: "I/O weight", help: "100 to 1000, or default.", advanced: true },
        {
            arg: "hugepages=", label: "Huge pages", choices: [["", "Unchanged"], "off", "on", "2M", "1G"], advanced: true,
            help: "Applies at the next start. With on, each host uses its default size.",
        },
        SKIP_HOST_CHECK,
    ],
};

/** @type {Action} */
export const editCpu = {
    command: "vm set", label: "Change CPU model", submit: "Apply",
    text: "Applies at the next start. With a host's own CPU, the running VM can migrate only to hosts that have all of its features.",
    fields: [{
        arg: "cpu_model=", label: "CPU model", from: "vm set", placeholder: "Unchanged",
        labels: {
            cluster: "The best that all hosts have", "host-model": "The model closest to its host's (host-model)",
            "host-passthrough": "Exactly its host's (host-passthrough)",
        },
    }],
};

/** @type {Action} */
export const editBoot = {
    command: "vm set", label: "Edit boot order", submit: "Apply", text: "These changes apply at the next start.",
    fields: [
        {
            arg: "boot=", label: "Boot order",
            help: "Between commas: disk, cdrom and network for the first of each; or disks such as vdb, and MAC addresses.",
        },
        { arg: "drives=", label: "CD drives", choices: ["0", "1", "2", "3", "4"], help: "Only of a stopped VM." },
        {
            arg: "os=", label: "System", from: "vm set", placeholder: "Unchanged", help: "Sets the clock and Hyper-V's enlightenments.",
            labels: { linux: "Linux", windows: "Windows", other: "Other" },
        },
    ],
};

/** @type {Action} */
export const editFirmware = {
    command: "vm set", options: { yes: true }, label: "Change firmware", submit: "Change", danger: true,
    when: (vm) => !vm.node, why: ONLY_STOPPED,
    text: "A change of the firmware or of Secure Boot deletes the UEFI settings, with boot entries and enrolled keys. Without its TPM " +
        "the guest cannot use the keys in it. After either, BitLocker and the like ask for their recovery key.",
    fields: [
        { arg: "firmware=", label: "Firmware", from: "vm set", labels: { bios: "BIOS", uefi: "UEFI" } },
        { arg: "secure_boot=", label: "Secure Boot", from: "vm set", when: (values) => values["firmware="] !== "bios" },
        { arg: "tpm=", label: "TPM", from: "vm set" },
    ],
};

/** @type {Action} */
export const enrol = {
    command: "vm enrol", options: { yes: true }, label: "Enrol certificates", submit: "Enrol", danger: true,
    when: (vm) => !vm.node, why: ONLY_STOPPED,
    text: "The VM gets the cluster's certificates for Secure Boot. BitLocker and the like ask for their recovery key at the next start, " +
        "unless they were suspended before the shutdown.",
};

/** @type {Action} */
export const editXml = {
    command: "vm edit", label: "Edit XML", submit: "Apply",
    text: "Keep the last line: with it, the edit is refused if the definition has changed meanwhile.",
    fields: [
        { arg: "FILE", label: "Domain XML", type: "textarea", stdin: true, required: true },
        { arg: "--yes", label: "Go on if the VM loses its UEFI settings or TPM", type: "checkbox", advanced: true },
        SKIP_HOST_CHECK,
    ],
};

/** @type {Action} */
export const addDisk = {
    command: "disk add", label: "Add disk",
    fields: [
        { arg: "SIZE", label: "Size", placeholder: "40G", byGrant: { required: true } },
        {
            arg: "image=", label: "Copy from image", placeholder: "None: an empty disk", byGrant: false,
            help: "A path on a share: qcow2, raw, VMDK, VHDX, VHD or VDI. The size may then be left out.",
        },
        { arg: "file=", label: "File", placeholder: "Beside the first disk" },
        { arg: "storage=", label: "Storage", list: "namedStorages", placeholder: "That of the first disk" },
        NEW_BUS,
        ...advanced(DISK_LIMITS),
        SKIP_HOST_CHECK,
    ],
};

/** @type {Action} */
export const attachDisk = {
    command: "disk attach", label: "Attach image",
    fields: [
        { arg: "FILE", label: "File", required: true, help: "An image or a block device on shared storage." },
        { arg: "storage=", ...CEPH_POOL, help: "With a pool, the file is the name of an image in it." },
        { arg: "format=", label: "Format", from: "disk attach", placeholder: "Automatic" },
        { arg: "readonly=", label: "Read-only", from: "disk attach", value: "off" },
        NEW_BUS,
        ...advanced(DISK_LIMITS),
        SKIP_HOST_CHECK,
    ],
};

/** @type {Action} */
export const limitDisk = { command: "disk set", label: "Limit", submit: "Apply", fields: [DISK, ...DISK_LIMITS] };

/** @type {Action} */
export const changeBus = {
    command: "disk set", label: "Change bus", submit: "Apply", when: (vm) => !vm.node, why: ONLY_STOPPED,
    text: "The guest needs a driver for the new bus. The disk may get another name.",
    fields: [DISK, { arg: "bus=", label: "Bus", from: "disk set", placeholder: "Unchanged" }],
};

/** @type {Action} */
export const moveDisk = {
    command: "disk move", label: "Move to storage", submit: "Move",
    text: "The VM may run meanwhile. Snapshots go along, except on Ceph. The old disk is deleted unless something else needs it.",
    fields: [
        { arg: "DISK", label: "Disk", required: true, help: "Or all, for all of the VM's own files." },
        { arg: "STORAGE", label: "Storage", list: "storages", required: true },
        { arg: "--keep-old", label: "Keep the old file", type: "checkbox" },
        { arg: "--bandwidth", label: "Bandwidth", help: "Bytes a second, such as 100M.", advanced: true },
        { arg: "--force", label: "Go on although some hosts lack that storage", type: "checkbox", advanced: true },
    ],
};

/** @type {Action} */
export const compactDisk = {
    command: "disk compact", label: "Compact",
    text: "Frees the room of deleted data on a shared LUN. Run fstrim in the guest first. The VM may run while its disk is copied.",
    fields: [
        DISK,
        { arg: "--bandwidth", label: "Bandwidth", help: "Bytes a second, such as 100M.", advanced: true },
        { arg: "--force", label: "Also a thin clone's disk, which then takes in its template's data", type: "checkbox", advanced: true },
    ],
};

/** @type {Action} */
export const growDisk = {
    command: "disk resize", label: "Grow", text: "A disk cannot shrink again. Afterwards grow the file system in the guest.",
    fields: [DISK, { arg: "SIZE", label: "Size", required: true, help: "To 60G, or by +20G." }],
};

/** @type {Action} */
export const detachDisk = {
    command: "disk remove", options: { yes: true }, label: "Detach", danger: true,
    text: "The guest loses the disk. Unmount it there first.",
    fields: [
        DISK, { arg: "--delete", label: "Delete the file", type: "checkbox" }, { ...PURGE, when: (values) => Boolean(values["--delete"]) },
    ],
    byGrant: {
        options: { delete: true, yes: true }, label: "Delete", fields: [DISK, PURGE],
        text: "The disk and its data are deleted. Unmount it in the guest first.",
    },
};

/** An ISO is not an owner's to delete. @type {Action} */
export const detachDrive = { ...detachDisk, byGrant: false };

/** @type {Action} */
export const insertMedia = {
    command: "media insert", label: "Insert ISO",
    fields: [{ arg: "FILE", label: "File", required: true, list: "isos" }, DRIVE, UNLOCK_DRIVE, SKIP_HOST_CHECK],
};

/** @type {Action} */
export const ejectMedia = { command: "media eject", label: "Eject", fields: [DRIVE, UNLOCK_DRIVE] };

/** @type {Action} */
export const addNic = {
    command: "nic add", label: "Add interface",
    fields: [
        { arg: "BRIDGE", label: "Network", required: true, list: "networks" },
        { arg: "model=", label: "Model", from: "nic add", placeholder: "Automatic" },
        { arg: "mac=", label: "MAC address", placeholder: "Random" },
        ...advanced(LINK),
        ...GUARDS,
        ...SUBNET,
        SKIP_HOST_CHECK,
    ],
};

/** @type {Action} */
export const editNic = {
    command: "nic set", label: "Edit", submit: "Apply",
    fields: [
        NIC,
        { arg: "network=", label: "Network", list: "networks" },
        ...LINK,
        { arg: "model=", label: "Model", from: "nic set", placeholder: "Unchanged", help: "Only of a stopped VM.", advanced: true },
        ...[...GUARDS, ...SUBNET].map((field) => ({ ...field, placeholder: "Unchanged" })),
        SKIP_HOST_CHECK,
    ],
};

/** @type {Action} */
export const removeNic = {
    command: "nic remove", label: "Remove", danger: true, text: "The guest loses the interface and its connections.", fields: [NIC],
};
