// SPDX-License-Identifier: GPL-2.0-or-later
// #/devices has the named devices, the hosts' units and their huge pages.
import { confirmAction } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, textField } from "../lib/form.js";
import { sizeWord } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { may, query, status } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, button, card, loaded } from "../lib/widgets.js";

/** @typedef {{node: string, addresses: string, online: boolean, units: number, free: number}} Place */
/** @typedef {{name: string, model: string, units: number, free: number, vms: number, names: string[], hosts: Place[]}} Device */
/** @typedef {Record<"device" | "node" | "address" | "model" | "kind" | "description" | "state" | "vm" | "problem", string>} Unit */
/** @typedef {{node: string, page_kib: number, total_mib: number, free_mib: number}} Pages */
/** @typedef {{devices: Device[], upgrading: boolean, units: Unit[], others: Unit[], huge_pages: Pages[]}} Devices */

/** @returns {import("../lib/store.js").Answer<Devices>} */
const deviceList = () => query({ verb: "device list" });

/** @param {string} host @param {Device} [device] */
const addressesOn = (host, device) => device?.hosts.find(({ node }) => node === host)?.addresses ?? "";

/** @param {string} host @param {Device} [device] */
function unitsField(host, device) {
    const free = (deviceList().data?.others ?? []).filter(({ node, state }) => node === host && state === "free");
    const help = free.length ? `Free: ${free.map((unit) => `${unit.address} (${unit.description || unit.kind})`).join(", ")}` : undefined;
    return textField(`host:${host}`, `Addresses on ${host}`, { value: addressesOn(host, device), help });
}

/** Only the hosts that change. @param {import("../lib/dialog.js").Values} values @param {Device} [device] */
function changedPlaces(values, device) {
    return status().nodes.flatMap(({ name }) => {
        const typed = (values[`host:${name}`] ?? "").split(/[\s,]+/).filter(Boolean).join();
        return typed === addressesOn(name, device) ? [] : [`${name}=${typed || "none"}`];
    });
}

/** @param {Device} [shown] the one to change */
function editDevice(shown) {
    openEdit({
        title: shown ? `Device ${shown.name}` : "Add device",
        label: shown ? "Save" : "Add",
        of: shown,
        source: listed("device list", "devices", shown?.name),
        body: (_, device) => [
            !device && textField("name", "Name", { required: true }),
            status().nodes.map(({ name }) => unitsField(name, device)),
            checkField("skip", "Go on if units are missing or unusable", { arg: "--skip-host-check" }),
        ],
        ready: (values) => changedPlaces(values, shown).length > 0,
        command: (values, device) => ({
            verb: device ? "device set" : "device add",
            args: [device?.name ?? values.name.trim(), ...changedPlaces(values, device)],
            options: { "skip-host-check": Boolean(values.skip) },
        }),
    });
}

/** @param {Device} device */
function deviceMenu(device) {
    const remove = () => confirmAction({
        title: `Remove device ${device.name}`, text: "No VM may ask for it. The cards stay as they are.", label: "Remove",
        command: { verb: "device remove", args: [device.name] },
    });
    return menu(`Actions for ${device.name}`, [
        may("device set") && { label: "Edit", run: () => editDevice(device) },
        may("device remove") && { label: "Remove", danger: true, run: remove },
    ]);
}

/** @param {Device} device */
function vmsCell({ vms, names }) {
    const links = names.map((name, i) => [i > 0 && ", ", h("a", { href: href(["vms", name]) }, name)]);
    return vms ? [links, vms > names.length && ` and ${vms - names.length} more`] : h("span.muted", {}, "none");
}

/** @param {Unit} unit */
function stateCell({ device, state, vm, problem }) {
    if (problem) return device ? [badge("warning", state), " ", problem] : problem;
    return vm ? `given to ${vm}` : badge("ok", state);
}

/** @type {import("../lib/table.js").Column<Device>[]} */
const DEVICES = [
    { title: "Device", sort: ({ name }) => name, cell: ({ name }) => h("strong", {}, name) },
    { title: "Model", class: "wide-only", cell: ({ model }) => model },
    { title: "Free units", sort: ({ free }) => free, cell: ({ free, units }) => `${free} of ${units}` },
    { title: "VMs", class: "wide-only", sort: ({ vms }) => vms, cell: vmsCell },
    { title: "Actions", class: "actions", cell: deviceMenu },
];

/** @type {import("../lib/table.js").Column<Unit>[]} */
const UNITS = [
    { title: "Host", sort: ({ node }) => node, cell: ({ node }) => node },
    { title: "Address", cell: ({ address }) => address },
    { title: "Device", sort: ({ device }) => device, cell: ({ device }) => device || h("span.muted", {}, "no name") },
    { title: "Model", class: "wide-only", cell: ({ model, description, kind }) => `${model} ${description || kind}` },
    { title: "State", cell: stateCell },
];

/** @type {import("../lib/table.js").Column<Pages>[]} */
const PAGES = [
    { title: "Host", sort: ({ node }) => node, cell: ({ node }) => node },
    { title: "Page", cell: (pages) => sizeWord(pages.page_kib * 2 ** 10, "0") },
    { title: "Free", cell: (pages) => `${sizeWord(pages.free_mib * 2 ** 20, "0")} of ${sizeWord(pages.total_mib * 2 ** 20, "0")}` },
];

/** @param {Devices} answer */
function deviceTable({ devices, upgrading }) {
    const empty = upgrading ? "Devices can be named when the upgrade is finished."
        : "No devices yet. Add the same kind of PCI card of several hosts under one name, so that a VM that uses it can fail over.";
    return table({ label: "Named devices", columns: DEVICES, rows: devices, key: ({ name }) => name, empty });
}

/** Equal USB devices without a serial number have one address. @param {Devices} answer */
function unitTable({ units, others }) {
    const rows = [...units, ...others];
    const empty = "The hosts have no GPUs, adapters or USB devices.";
    return table({ label: "Units", columns: UNITS, rows, key: (unit) => String(rows.indexOf(unit)), empty });
}

/** @param {Devices} answer */
function pagesTable({ huge_pages: rows }) {
    const empty = "No host has huge pages.";
    return table({ label: "Sizes of pages", columns: PAGES, rows, key: (pages) => `${pages.node} ${pages.page_kib}`, empty });
}

export function devicesPage() {
    return [
        card("Devices", loaded(deviceList(), deviceTable), may("device add") && button("Add device", () => editDevice(), "primary")),
        card("In the hosts", loaded(deviceList(), unitTable)),
        card("Huge pages", loaded(deviceList(), pagesTable)),
    ];
}
