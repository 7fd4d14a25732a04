// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's resources, firmware, disks and network interfaces.
import { act } from "../../lib/actions.js";
import { h } from "../../lib/dom.js";
import { bytes, count, mib, sizeWord } from "../../lib/format.js";
import { menu } from "../../lib/menu.js";
import { query } from "../../lib/store.js";
import { table } from "../../lib/table.js";
import { tiles } from "../../lib/tiles.js";
import { alertBox, badge, button, card, facts, iconText, loaded } from "../../lib/widgets.js";
import { missingCertificates } from "../../settings/secure-boot.js";
import * as actions from "../actions/hardware.js";
import { restart } from "../actions/power.js";
import { actionButton, actionItem, offered, perform } from "../perform.js";
import { fromDetails, sameDisk } from "../source.js";
import { cloudInitCard } from "./cloud-init.js";

/** @typedef {import("../../lib/types.js").Vm} Vm */
/** @typedef {import("../actions/action.js").Action} Action */
/** @typedef {import("../types.js").Disk} Disk */
/** @typedef {import("../types.js").Nic} Nic */

/** As `vm set boot=` takes it; libvirt calls a disk "hd". @param {string[]} order */
export function bootWords(order) {
    return order.map((word) => (word === "hd" ? "disk" : word)).join(", ");
}

/** @param {Vm} vm */
async function editXml(vm) {
    const shown = await act(`Edit XML: ${vm.name}`, { verb: "vm show", args: [vm.name], options: { xml: true } });
    if (shown) perform(actions.editXml, vm, { FILE: shown.xml + shown.edit_mark });
}

/** Only an action that sets values needs to know where they come from. @param {Action} action @param {Action["source"]} source */
const editing = (action, source) => (action.command.endsWith(" set") ? { ...action, source } : action);

/** @param {import("../types.js").Resources} resources */
function resourceValues(resources) {
    return {
        "memory=": sizeWord(resources.memory_mib * 2 ** 20),
        "max_memory=": sizeWord(resources.max_memory_mib * 2 ** 20),
        "vcpus=": String(resources.vcpus),
        "max_vcpus=": String(resources.max_vcpus),
        "cpu_weight=": String(resources.cpu_weight || "default"),
        "cpu_limit=": String(resources.cpu_limit || "unlimited"),
        "io_weight=": String(resources.io_weight || "default"),
    };
}

/** @param {import("../types.js").Details} details @param {import("../types.js").Resources} resources */
function resourcesCard({ vm, cpu, cpu_loss: cpuLoss, hugepages, next_mem_mib: nextMib }, resources) {
    const memoryNow = nextMib && nextMib !== vm.mem_mib ? `${mib(vm.mem_mib)}, then ` : "";
    const vcpusNow = nextMib && resources.vcpus !== vm.vcpus ? `${vm.vcpus}, then ` : "";
    const values = resourceValues(resources);
    const source = fromDetails(vm, (now) => (now.resources ? resourceValues(now.resources) : undefined));
    const pages = hugepages && hugepages !== "off" ? `, huge pages: ${hugepages}` : "";
    return card("Resources", tiles([
        ["Memory", memoryNow + mib(resources.memory_mib), { note: `at most ${mib(resources.max_memory_mib)}${pages}` }],
        ["vCPUs", vcpusNow + values["vcpus="], { note: `at most ${resources.max_vcpus}` }],
        ["CPU model", cpu || "QEMU's default", cpuLoss ? { note: `Outdated: ${cpuLoss}` } : {}],
        ["CPU limit", resources.cpu_limit ? `${resources.cpu_limit}%` : "none"],
        ["CPU weight", values["cpu_weight="]],
        ["I/O weight", values["io_weight="]],
    ]), [
        actionButton(editing(actions.resources, source), vm, values),
        actionButton(actions.editCpu, vm),
        offered(actions.editXml, vm) && button(actions.editXml.label, () => editXml(vm)),
    ]);
}

/** @param {import("../types.js").Details} details */
function firmwareValues({ os, firmware, secure_boot: secureBoot, tpm, boot_order: bootOrder, drives }) {
    return {
        "os=": os,
        "firmware=": firmware,
        "secure_boot=": secureBoot ? "on" : "off",
        "tpm=": tpm ? "on" : "off",
        "boot=": bootWords(bootOrder),
        "drives=": String(drives.filter(({ device, source }) => device === "cdrom" && !source.endsWith("/seed.iso")).length),
    };
}

/** @param {import("../types.js").Details} details */
function firmwareCard(details) {
    const { vm, os, firmware, secure_boot: secureBoot, tpm } = details;
    const values = firmwareValues(details);
    return card("Firmware and boot order", facts([
        ["Firmware", firmware.toUpperCase()],
        ["Secure Boot", firmware === "uefi" && values["secure_boot="]],
        ["Missing certificates", secureBoot && missingCertificates(vm.name)],
        ["TPM", tpm ? `version ${tpm}` : "none"],
        ["Boot order", values["boot="]],
        ["CD drives", values["drives="]],
        ["Made for", os],
    ]), [actions.editBoot, actions.editFirmware, ...secureBoot ? [actions.enrol] : []]
        .map((action) => actionButton(editing(action, fromDetails(vm, firmwareValues)), vm, values)));
}

/** @param {Disk} disk */
function diskValues({ target, iops, throughput }) {
    return { DISK: target, DRIVE: target, "iops=": String(iops || "unlimited"), "throughput=": sizeWord(throughput) };
}

/** @param {Vm} vm @param {Disk} disk */
function diskMenu(vm, disk) {
    const { target, device, source } = disk;
    const find = (/** @type {{disks: Disk[]}} */ { disks }) => disks.filter((one) => one.target === target).map(diskValues)[0];
    const present = { read: { verb: "disk list", args: [vm.name] }, find };
    const eject = { ...actions.ejectMedia, when: () => Boolean(source), why: "The drive is empty" };
    const ofKind = device === "cdrom" ? [actions.insertMedia, eject, actions.detachDrive]
        : [actions.growDisk, actions.moveDisk, actions.compactDisk, actions.limitDisk, actions.changeBus, actions.detachDisk];
    const part = device === "cdrom" ? undefined : sameDisk(vm.name, disk);
    return menu(`Actions for ${target}`, ofKind.map((action) => actionItem({ ...editing(action, present), part }, vm, diskValues(disk))));
}

/** @param {Disk} disk */
function usedCell({ usage }) {
    if (!usage) return null;
    const layers = usage.layers > 1 && h("small", {}, ` in ${usage.layers} layers`);
    return h("div", {}, bytes(usage.used_bytes), layers, usage.error && h("div", {}, iconText("warning", usage.error)));
}

/** @param {Vm} vm @param {Disk[]} disks */
function diskTable(vm, disks) {
    return table({
        label: "Disks",
        rows: disks,
        key: (disk) => disk.target,
        empty: "The VM has no disk.",
        columns: [
            { title: "Disk", cell: (disk) => h("strong", {}, disk.target) },
            { title: "Kind", cell: (disk) => disk.device },
            { title: "Bus", cell: (disk) => disk.bus },
            { title: "Format", cell: (disk) => disk.format },
            { title: "Size", class: "number", cell: ({ usage }) => usage && bytes(usage.size_bytes) },
            { title: "Used", class: "number", cell: usedCell },
            { title: "Source", cell: (disk) => disk.source || h("span.muted", {}, "empty") },
            { title: "Limits", cell: (disk) => disk.limits },
            { title: "Actions", class: "actions", cell: (disk) => diskMenu(vm, disk) },
        ],
    });
}

/** @param {Nic} nic */
function nicValues({ mac, type, source, network, link, inbound, outbound }) {
    const bridge = type === "network" ? `network:${source}` : network || source;
    return { NIC: mac, "network=": bridge, "link=": link, "inbound=": sizeWord(inbound), "outbound=": sizeWord(outbound) };
}

/** @param {Vm} vm @param {Nic} nic */
function nicMenu(vm, nic) {
    const find = (/** @type {{nics: Nic[]}} */ { nics }) => nics.filter(({ mac }) => mac === nic.mac).map(nicValues)[0];
    const edit = editing(actions.editNic, { read: { verb: "nic list", args: [vm.name] }, find });
    return menu(`Actions for ${nic.mac}`, [edit, actions.removeNic].map((action) => actionItem(action, vm, nicValues(nic))));
}

/** @param {Vm} vm @param {Nic[]} nics */
function nicTable(vm, nics) {
    return table({
        label: "Network interfaces",
        rows: nics,
        key: (nic) => nic.mac,
        empty: "The VM has no network interface.",
        columns: [
            { title: "MAC address", cell: (nic) => h("strong", {}, nic.mac) },
            { title: "Source", cell: (nic) => (nic.network ? `${nic.network} (${nic.source})` : `${nic.type} ${nic.source}`) },
            { title: "Given addresses", cell: (nic) => [nic.ips.join(", "), nic.gateway && [" ", badge("info", "gateway")]] },
            { title: "Model", cell: (nic) => nic.model },
            { title: "Link", cell: (nic) => badge(nic.link === "up" ? "ok" : "warning", nic.link) },
            { title: "Limits", cell: (nic) => nic.limits },
            { title: "Actions", class: "actions", cell: (nic) => nicMenu(vm, nic) },
        ],
    });
}

/** @param {import("../types.js").Details} details */
export function hardwareTab(details) {
    const { vm, resources, changed, next_mem_mib: nextMib, next_vcpus: nextVcpus } = details;
    return [
        nextMib > 0 && alertBox("info", `From the next start: ${count(nextVcpus, "vCPU")}, ${mib(nextMib)}`, null,
            actionButton(restart, vm)),
        changed.length > 0 && alertBox("info", "Changed while the VM ran", changed.map((sentence) => h("p", {}, sentence))),
        resources && resourcesCard(details, resources),
        details.firmware && firmwareCard(details),
        card("Disks", loaded(query({ verb: "disk list", args: [vm.name] }), ({ disks, usage_error: error }) =>
            [error && iconText("warning", `Sizes are not known: ${error}`), diskTable(vm, disks)]),
        [actions.addDisk, actions.attachDisk, actions.insertMedia].map((action) => actionButton(action, vm))),
        card("Network interfaces", loaded(query({ verb: "nic list", args: [vm.name] }), ({ nics }) => nicTable(vm, nics)),
            actionButton(actions.addNic, vm)),
        cloudInitCard(details),
    ];
}
