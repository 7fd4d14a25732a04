// SPDX-License-Identifier: GPL-2.0-or-later
// The fields of "Create VM", by the parts of its dialog.
import { CEPH_POOL } from "./hardware.js";
import { ADDRESSES, FORCE, LIST, NETWORK_CONFIG, PRIORITY, SIZES, STOPPED } from "./lifecycle.js";
import { PROJECT } from "./projects.js";

/** @typedef {import("./action.js").Field} Field */

const AS_THE_SYSTEM = ["", "As the system needs"];

/** @param {import("./action.js").Values} values */
const withoutUserData = (values) => !values["--cloud-init"];

/** @type {Field} */
export const NAME = { arg: "NAME", label: "Name", required: true };
/** @type {Field} */
const SYSTEM = { arg: "--os", label: "Operating system", list: "systems" };

/** What a new VM is made from, by the choice "Source". @type {Record<string, Field[]>} */
export const SOURCES = {
    iso: [{ arg: "--cdrom", label: "Installation ISO", list: "isos", placeholder: "None" }, SYSTEM],
    image: [{ arg: "--image", label: "Disk image", list: "images", required: true }, SYSTEM],
    template: [
        { arg: "VM", label: "Template", list: "templates", required: true },
        {
            arg: "--full", label: "Copy the disks, so that it does not need the template", type: "checkbox",
            help: "Otherwise the VM is a thin clone, which stores only its own changes.",
        },
    ],
};

/** @type {Record<string, Field[]>} */
export const PARTS = {
    size: [
        { arg: "--memory", label: "Memory" },
        { arg: "--vcpus", label: "vCPUs", type: "number" },
        { arg: "--disk", label: "Disks", separator: SIZES, help: "A size for each disk: 20G, 1.5T" },
        { arg: "--folder", label: "Storage", list: "folders" },
        {
            arg: "--storage", ...CEPH_POOL, help: "Keeps the VM in place of the storage above.",
            byGrant: { label: "Storage", list: "namedStorages", placeholder: "Default", help: "" },
        },
        { arg: "--net", label: "Network", list: "networks", required: true, none: "No network" },
        { arg: "--tag", label: "Tags", separator: LIST, placeholder: "web, production", among: "tags", byGrant: { placeholder: "" } },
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
        { arg: "--disk-bus", label: "Disk bus", from: "vm create", placeholder: AS_THE_SYSTEM[1] },
        { arg: "--nic-model", label: "Network adapter", from: "vm create", placeholder: AS_THE_SYSTEM[1] },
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

const AS_THE_TEMPLATE = ["--memory", "--vcpus", "--disk", "--net", "--tag", "--max-memory", "--max-vcpus", "--notes"];
const NOT_FOR_CLONES = ["firmware", "secure-boot", "tpm", "--boot", "--disk-bus", "--nic-model", "--priority"];

/** The fields that `vm clone` has too. Left empty, most keep the template's value. @param {Field[]} fields @returns {Field[]} */
export function forTemplate(fields) {
    return fields.filter(({ arg }) => !NOT_FOR_CLONES.includes(arg)).map((field) => ({
        ...field,
        ...AS_THE_TEMPLATE.includes(field.arg) && { placeholder: "As the template", required: false, none: undefined },
        ...field.name === "second-net" && { when: (/** @type {import("./action.js").Values} */ values) => Boolean(values["--net"]) },
        ...field === STOPPED && { local: true, name: STOPPED.arg, arg: "stopped" },
    }));
}

const COMMON = [PROJECT, ...Object.values(PARTS).flat()];

/** @type {import("./action.js").Action} */
export const create = {
    command: "vm create", label: "Create VM", fields: [NAME, ...SOURCES.iso, SOURCES.image[0], ...COMMON, DRIVERS],
};

/** @type {import("./action.js").Action} */
export const createFromTemplate = { ...create, command: "vm clone", fields: [...SOURCES.template, NAME, ...forTemplate(COMMON)] };
