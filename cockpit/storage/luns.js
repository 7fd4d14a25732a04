// SPDX-License-Identifier: GPL-2.0-or-later
// Storages on shared LUNs: the dialogs that add, grow and repair one, and the table of its paths.
import { act } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, picked, pickField, selectField, textField } from "../lib/form.js";
import { bytes } from "../lib/format.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { alertBox, badge, card, loaded } from "../lib/widgets.js";

/** @typedef {import("./types.js").Storage} Storage */
/** @typedef {import("./types.js").Lun} Lun */
/** @typedef {import("../lib/dialog.js").Values} Values */

/** Each host reads each LUN for this. @returns {import("../lib/store.js").Answer<{luns: Lun[]}>} */
const lunList = () => query({ verb: "storage luns" }, { everyMs: 60000, onEvents: false });

/** @param {Lun} lun */
function pathBadges({ hosts, missing_on: missing }) {
    const seen = hosts.map(({ node, paths }) => {
        const working = paths.filter(({ works }) => works).length;
        return badge(!working ? "error" : working < paths.length ? "warning" : "ok", `${node} ${working}/${paths.length}`);
    });
    return h("div.row", {}, seen, missing.map((node) => badge("neutral", `not on ${node}`)));
}

/** @type {import("../lib/table.js").Column<Lun>[]} */
const COLUMNS = [
    { title: "WWID", width: "40%", cell: ({ wwid, model }) => [wwid, model && h("div.muted", {}, model)] },
    { title: "Size", class: "number", cell: (lun) => bytes(lun.bytes) },
    { title: "Paths", cell: pathBadges },
    { title: "State", cell: ({ state, text }) => [state, h("div.muted", {}, text)] },
];

/** @param {(lun: Lun) => boolean} shown */
function lunTable(shown) {
    return loaded(lunList(), ({ luns }) =>
        table({ label: "LUNs", columns: COLUMNS, rows: luns.filter(shown), key: ({ wwid }) => wwid, empty: "No host sees such a LUN." }));
}

/** @param {string[]} states */
function choices(...states) {
    return (lunList().data?.luns ?? []).filter(({ state, copy, hosts }) => states.includes(state) && !copy && !hosts[0].index)
        .map((lun) => [lun.wwid, `${lun.wwid} (${bytes(lun.bytes)}${lun.storage && `, has storage ${lun.storage}`})`]);
}

const takeOverFields = () => [
    alertBox("warning", "The cluster that had this storage must be off", "If one of its hosts still writes, all disks can be destroyed."),
    textField("typed", "Type off to confirm"),
];

/** @param {Storage} [storage] one that the cluster has recorded, and no host can use */
export function addLun(storage) {
    const chosen = (/** @type {Values} */ values) =>
        lunList().data?.luns.find(({ wwid }) => wwid === (storage?.source.split(",")[0] ?? values.lun));
    const takes = (/** @type {Values} */ values) => Boolean(chosen(values)?.storage) && !chosen(values)?.hosts[0].unfinished;
    const command = (/** @type {Values} */ values) => ({
        verb: "storage add",
        args: [storage?.name ?? (chosen(values)?.storage || (values.name ?? "").trim())],
        options: { lun: chosen(values)?.wwid, "full-size": Boolean(values.full), "take-over": takes(values), yes: takes(values) },
    });
    openDialog({
        title: storage ? `Format or take over ${storage.name}` : "Add LUN",
        label: "Add",
        wide: true,
        body: (values) => [
            lunTable((lun) => !storage || lun === chosen(values)),
            !storage && selectField("lun", "LUN", [["", "Choose…"], ...choices("free", "foreign")], { required: true }),
            takes(values) ? takeOverFields() : !storage && textField("name", "Name", { required: true }),
            !storage && checkField("full", "Full-size volumes", { arg: "--full-size", help: "Thin volumes do not grow without quorum." }),
        ],
        ready: (values) => Boolean(chosen(values)) && (!takes(values) || values.typed?.trim() === "off"),
        command: (values) => Boolean(chosen(values)) && command(values),
    });
}

/** @param {string} name */
function grow(name) {
    openDialog({
        title: `Grow storage ${name}`,
        label: "Grow",
        body: () => [
            h("p", {}, "The storage takes what its LUNs have grown by on the array. Its VMs keep running."),
            selectField("lun", "Further LUN", [["", "None"], ...choices("free")], { help: "It cannot be taken out again." }),
        ],
        command: ({ lun }) => ({ verb: "storage grow", args: [name], options: { lun } }),
    });
}

/** @param {string} name */
function repair(name) {
    openDialog({
        title: `Repair storage ${name}`,
        label: "Repair",
        danger: true,
        body: () => [
            h("p", {}, "Damaged metadata of LVM is restored. If the array has rolled the LUN back, that older state is accepted."),
            checkField("copy", "Also restore a damaged catalog from this host's copy",
                { arg: "--from-copy", help: "The storage's VMs must be stopped. Changes that the copy lacks are lost." }),
        ],
        command: ({ copy }) => ({ verb: "storage repair", args: [name], options: { "from-copy": Boolean(copy), yes: true } }),
    });
}

/** @param {string} wwids @returns {import("../lib/store.js").Answer<{vms: {name: string, uuid: string, text: string}[]}>} */
const copiedVms = (wwids) => query({ verb: "storage browse", args: [wwids] }, { everyMs: 60000, onEvents: false });

/** @param {string} name */
function fetchVm(name) {
    const copies = () => (lunList().data?.luns ?? []).filter(({ copy, storage }) => copy && storage === name).map(({ wwid }) => wwid);
    const wwids = (/** @type {Values} */ values) => picked(values, "luns").join();
    openDialog({
        title: `Fetch a VM from a snapshot of ${name}`,
        label: "Fetch",
        body: (values) => [
            h("p", {}, "Map the array's snapshot or clone to a host first. It is only read, and the VM arrives as a new, stopped one."),
            pickField("luns", "The snapshot's LUNs", copies(), values),
            wwids(values) && loaded(copiedVms(wwids(values)), ({ vms }) => selectField("vm", "VM",
                [["", "Choose…"], ...vms.map((vm) => [vm.uuid, `${vm.name}${vm.text && ` (${vm.text})`}`])], { required: true })),
            textField("name", "New name", { required: true }),
        ],
        ready: (values) => Boolean(wwids(values) && values.vm),
        command: (values) => Boolean(wwids(values) && values.vm) &&
            { verb: "storage fetch", args: [wwids(values), values.vm, values.name.trim()], options: { storage: name } },
    });
}

/** @param {Storage} storage */
export const isOnLun = ({ kind }) => kind === "lvm";

/** @param {Storage} storage */
export function lunMenuItems(storage) {
    if (!isOnLun(storage) || !may("storage grow")) return [];
    const { name, hosts } = storage;
    const other = storage.full_size ? "thin" : "full-size";
    const label = `Use ${other} volumes`;
    const [unmap, unmapLabel] = storage.unmap ? ["no-unmap", "Do not unmap freed room"] : ["unmap", "Unmap freed room"];
    return [
        { label: "Grow", run: () => grow(name) },
        { label, run: () => act(label, { verb: "storage set", args: [name], options: { [other]: true } }, `New volumes are ${other}`) },
        { label: unmapLabel, run: () => act(unmapLabel, { verb: "storage set", args: [name], options: { [unmap]: true } }, "Changed") },
        { label: "Recount paths", run: () => act("Recount paths", { verb: "storage recount", args: [name] }, "The paths are recounted") },
        { label: "Fetch VM from array snapshot", run: () => fetchVm(name) },
        !hosts.some(({ usable }) => usable) && { label: "Format or take over", run: () => addLun(storage) },
        { label: "Repair", run: () => repair(name) },
    ];
}

/** @param {Storage} storage */
export function lunsCard(storage) {
    return isOnLun(storage) && may("storage luns") && card("LUNs", lunTable(({ wwid }) => storage.source.split(",").includes(wwid)));
}
