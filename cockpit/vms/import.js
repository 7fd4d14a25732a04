// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog "Import VM". A dry run follows the form, and tells which disks and interfaces the file has.
import { submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h, redraw } from "../lib/dom.js";
import { bytes, count, mib } from "../lib/format.js";
import { alertBox, prose, spinner } from "../lib/widgets.js";
import { uploadField } from "../storage/images.js";
import { transfers } from "../storage/transfers.js";
import { NONE, commandOf, nameOf, valueOf } from "./actions/action.js";
import { DISK, FILE, NIC, PARTS, PROFILE, WHICH_VM, importVm } from "./actions/import.js";
import { fieldsView, formView } from "./form.js";
import { chosenVms, folderFields, folderOptions, folderView, throwFailures } from "./import-folder.js";

/** @typedef {import("./actions/action.js").Field} Field */
/** @typedef {import("./actions/action.js").Values} Values */
/** @typedef {import("../lib/cli.js").Command} Command */
/** @typedef {{key: string, source: string, source_bus: string, size_bytes: number, file: string}} Disk */
/** @typedef {{source_network: string, source_vlan: string, network: string, mac: string}} Nic */
/**
 * @typedef {{
 *   origin: "ovf" | "proxmox" | "vmx" | "image", vms: string[], name: string, os: string, memory_mib: number, vcpus: number,
 *   firmware: string, secure_boot: boolean, tpm: boolean, disks: Disk[], nics: Nic[]
 * }} Definition
 */
/** @typedef {{option: string, text: string}} Need */
/** @typedef {import("./import-folder.js").Folder} Folder */
/**
 * An export has no `definition`, and neither has a folder.
 * @typedef {{definition?: Definition, dropped?: string[], needs?: Need[], warnings?: string[]} & Partial<Folder>} Report
 */

/** The dialog has a field for each disk and NIC, and a need does not say for which. @param {Need} need */
const isOfDevice = ({ option }) => /^--(disk|net) /.test(option);

/** @param {Disk} disk @returns {Field} */
function diskField({ key, source, source_bus: bus, size_bytes: size, file }) {
    const isFirmware = bus === "nvram";
    const label = isFirmware ? `UEFI settings (${key})` : `Disk ${key}${size ? ` (${bytes(size)})` : ""}`;
    const found = file.split("/").pop() || (source ? "" : "A blank disk");
    const placeholder = found || (isFirmware ? "None" : undefined);
    return { ...DISK, name: key, label, placeholder, required: !placeholder, help: found ? "" : `Was ${source}` };
}

/** @param {Nic} nic @param {number} i @returns {Field} */
function nicField({ source_network: former, source_vlan: vlan, network }, i) {
    const help = `Was on ${former || "no network"}${vlan && `, VLAN ${vlan}`}`;
    return { ...NIC, name: `nic${i}`, label: `Network of NIC ${i + 1}`, value: network, help };
}

/** @param {Report} report */
function reportView({ definition: vm, dropped = [], needs = [], warnings = [] }) {
    const list = (/** @type {string[]} */ lines) => h("ul", {}, lines.map((line) => h("li", {}, prose(line))));
    return vm && [
        h("p", {}, h("strong", {}, vm.name), vm.name && ": ", [
            vm.os, mib(vm.memory_mib), count(vm.vcpus, "vCPU"), vm.firmware.toUpperCase(), vm.secure_boot && "Secure Boot", vm.tpm && "TPM",
        ].filter(Boolean).join(", ")),
        needs.some(isOfDevice) && alertBox("warning", "Still needed", list(needs.filter(isOfDevice).map(({ text }) => text))),
        warnings.length > 0 && alertBox("warning", "Conflicts with another VM", list(warnings)),
        dropped.length > 0 && alertBox("info", "Not imported", list(dropped)),
    ];
}

/** @param {Report} [report] @returns {Folder | undefined} */
const folderOf = (report) => report?.vms && { vms: report.vms, networks: report.networks ?? [] };

class Import {
    /** @type {Values} */
    uploaded = {};
    /** The first reading of each file, and of each choice of its VM and profile. Null: an export. @type {Map<string, Definition | null>} */
    definitions = new Map();
    /** The first reading of each folder. @type {Map<string, Folder>} */
    folders = new Map();
    /** The answer of the latest dry run, if that was about the present file. @type {Report | undefined} */
    report;

    /** @param {Values} values */
    static keys(values) {
        const file = (valueOf(FILE, values) || "").trim();
        return { file, choice: JSON.stringify([file, values["--vm"] ?? "", values["--profile"]?.trim() ?? ""]) };
    }

    /** All but the file. @param {Values} values @returns {Field[]} */
    fields(values) {
        const { file, choice } = Import.keys(values);
        const first = this.definitions.get(file);
        const folder = this.folders.get(file);
        if (folder) return [...folderFields(folder), ...PARTS.instant, ...PARTS.common];
        if (!first) return first === null ? [...PARTS.exported, ...PARTS.common] : [];
        const { disks = [], nics = [] } = this.definitions.get(choice) ?? {};
        const [name, ...machine] = PARTS.foreign;
        if (first.origin === "image") {
            const others = machine.filter(({ arg }) => !PARTS.image.some((field) => field.arg === arg));
            return [name, ...PARTS.image, ...others, ...PARTS.instant, ...PARTS.common];
        }
        return [
            ...first.vms.length > 1 ? [{ ...WHICH_VM, choices: first.vms }] : [],
            name, ...disks.map(diskField), ...nics.map(nicField), ...machine, ...first.origin === "ovf" ? [PROFILE] : PARTS.instant,
            ...PARTS.common,
        ];
    }

    /** @param {Values} values @returns {Command} */
    command(values) {
        const fields = this.fields(values);
        const devices = (/** @type {Field} */ { list }) => fields.filter((field) => field.list === list)
            .map((field) => [nameOf(field), values[nameOf(field)] === NONE ? "none" : valueOf(field, values) || ""]);
        const command = commandOf({ ...importVm, fields: [FILE, ...fields] }, undefined, values);
        const folder = this.folders.get(Import.keys(values).file);
        if (folder) return { ...command, options: { ...command.options, ...folderOptions(folder, values) } };
        if (fields.includes(PARTS.image[0])) {
            const further = (values.further ?? "").split("\n").map((line) => line.trim()).filter(Boolean);
            return { ...command, options: { ...command.options, disk: further.map((file, i) => `disk${i + 2}=${file}`) } };
        }
        const disk = devices(DISK).filter(([, file]) => file).map(([key, file]) => `${key}=${file}`);
        const nets = [...devices(NIC).map(([, network]) => network), ""];
        // --net goes by position, so the list ends at the first interface without a choice.
        const net = nets.length > 1 ? nets.slice(0, nets.indexOf("")) : command.options?.net;
        return { ...command, options: { ...command.options, disk, net } };
    }

    /** @param {import("../lib/dry-run.js").DryRun} dryRun @param {Values} values */
    take({ latest }, values) {
        const { args: [file] = [], options = {} } = latest?.command ?? {};
        this.report = file === Import.keys(values).file ? latest?.answer : undefined;
        if (!this.report) return;
        const folder = folderOf(this.report);
        if (folder && !this.folders.has(file)) this.folders.set(file, folder);
        const asked = { FILE: file, "--vm": String(options.vm ?? ""), "--profile": String(options.profile ?? "") };
        for (const key of Object.values(Import.keys(asked))) {
            if (!this.definitions.get(key)) this.definitions.set(key, this.report.definition ?? null);
        }
    }

    /** @param {Values} values */
    checkView(values) {
        if (!this.report) return Import.keys(values).file && spinner();
        // The values of the new fields are known only at the next drawing.
        const folder = folderOf(this.report);
        const key = this.fields(values).map(nameOf).join();
        return h("div.stack", {}, h("span", { key, hidden: true, onmount: redraw }),
            folder ? folderView(folder, values) : reportView(this.report));
    }

    obstacles() {
        return (this.report?.needs ?? []).filter((need) => !isOfDevice(need))
            .map(({ option, text }) => ({ text, about: option.split(" ")[0] }));
    }

    /** A folder's VMs are those that are ticked. Undefined: the path is a file. @param {Values} values */
    chosen(values) {
        const folder = this.folders.has(Import.keys(values).file) && folderOf(this.report);
        return folder ? chosenVms(folder, values) : undefined;
    }

    /** @param {Values} values @returns {Command} */
    order(values) {
        const command = this.command(values);
        const chosen = this.chosen(values);
        return chosen ? { ...command, options: { ...command.options, vm: [chosen.join(",")] } } : command;
    }

    /** @param {Values} values @param {import("../lib/dry-run.js").DryRun} dryRun */
    view(values, dryRun) {
        this.take(dryRun, values);
        return [
            fieldsView([FILE], this.uploaded, values),
            uploadField("archive", ({ id }) => (this.uploaded.FILE = id)),
            h("div.stack", { key: `fields ${Import.keys(values).file}` }, formView(this.fields(values), {}, values)),
            h("div.stack", { key: "check", "aria-live": "polite" }, this.checkView(values)),
        ];
    }
}

export function importDialog() {
    const form = new Import();
    openDialog({
        title: importVm.label,
        label: "Import",
        wide: true,
        check: (values) => Boolean(Import.keys(values).file) && form.command(values),
        body: (values, dryRun) => form.view(values, dryRun),
        ownWarnings: true,
        obstacles: () => form.obstacles(),
        ready: (values) => transfers.size === 0 && form.fields(values).length > 0 && form.chosen(values)?.length !== 0,
        submit: (values) => submit(importVm.label, form.order(values)).then((answer) => throwFailures(folderOf(answer))),
    });
}
