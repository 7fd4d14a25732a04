// SPDX-License-Identifier: GPL-2.0-or-later
// The fields of "Create VM", by the parts of its dialog.
import { BUSES, CEPH_POOL, MODELS } from "./hardware.js";
import { ADDRESSES, FORCE, LIST, NETWORK_CONFIG, PRIORITY, STOPPED } from "./lifecycle.js";

/** @typedef {import("./action.js").Field} Field */

const AS_THE_SYSTEM = ["", "As the system needs"];

/** @param {import("./action.js").Values} values */
const withoutUserData = (values) => !values["--cloud-init"];

/** @type {Record<string, Field[]>} */
export const PARTS = {
    system: [
        { arg: "NAME", label: "Name", required: true },
        { arg: "--os", label: "Operating system", list: "systems" },
        { arg: "--cdrom", label: "Installation ISO", list: "isos", placeholder: "None" },
        { arg: "--image", label: "Disk image", list: "images", placeholder: "None" },
    ],
    size: [
        { arg: "--memory", label: "Memory" },
        { arg: "--vcpus", label: "vCPUs", type: "number" },
        { arg: "--disk", label: "Disks", separator: LIST, help: "A size for each disk: 20G, 1.5T" },
        { arg: "--folder", label: "Storage", list: "folders" },
        { arg: "--storage", ...CEPH_POOL, help: "Keeps the VM in place of the storage above." },
        { arg: "--net", label: "Network", list: "networks", required: true, none: "No network" },
        { arg: "--tag", label: "Tags", separator: LIST, placeholder: "web, production" },
    ],
    login: [
        { arg: "--user", label: "User", placeholder: "The image's own", when: withoutUserData },
        { arg: "--password-file", label: "Password", type: "password", stdin: true, when: withoutUserData },
        {
            arg: "--ssh-key", label: "Public SSH keys", type: "textarea", separator: /\n/, help: "A key on each line.",
            when: withoutUserData,
        },
        ...ADDRESSES,
    ],
    more: [
        { arg: "--net", name: "second-net", label: "Second network", list: "networks", placeholder: "None" },
        { arg: "host", label: "First host", type: "host", local: true, help: "Keep the page open until the disks are made." },
        { arg: "firmware", label: "Firmware", type: "flag", choices: [AS_THE_SYSTEM, ["--uefi", "UEFI"], ["--bios", "BIOS"]] },
        {
            arg: "secure-boot", label: "Secure Boot", type: "flag",
            choices: [AS_THE_SYSTEM, ["--secure-boot", "On"], ["--no-secure-boot", "Off"]],
        },
        { arg: "tpm", label: "TPM", type: "flag", choices: [AS_THE_SYSTEM, ["--tpm", "On"], ["--no-tpm", "Off"]] },
        { arg: "--boot", label: "Boot order", placeholder: "Automatic", help: "For example: cdrom,disk,network" },
        { arg: "--disk-bus", label: "Disk bus", choices: [AS_THE_SYSTEM, ...BUSES] },
        { arg: "--nic-model", label: "Network adapter", choices: [AS_THE_SYSTEM, ...MODELS] },
        { arg: "--max-memory", label: "Maximum memory", help: "The limit of growth without a restart." },
        { arg: "--max-vcpus", label: "Maximum vCPUs", type: "number", placeholder: "Twice the vCPUs" },
        PRIORITY,
        NETWORK_CONFIG,
        {
            arg: "--cloud-init", label: "cloud-init user data", type: "textarea", stdin: true, placeholder: "#cloud-config",
            help: "Instead of user, password and keys.",
        },
        { arg: "--notes", label: "Notes", type: "textarea" },
        FORCE,
        STOPPED,
    ],
};

/** Shown for a system with a second drive. @type {Field} */
export const DRIVERS = { arg: "--cdrom", name: "drivers", label: "Drivers ISO", list: "isos", placeholder: "None" };

/** @type {import("./action.js").Action} */
export const create = { command: "vm create", label: "Create VM", dryRun: true, fields: [...Object.values(PARTS).flat(), DRIVERS] };
