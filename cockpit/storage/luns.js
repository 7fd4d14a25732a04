// SPDX-License-Identifier: GPL-2.0-or-later
// Storages on shared LUNs: the dialogs that add, grow and repair one, and the table of its paths.
import { act } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, selectField, textField } from "../lib/form.js";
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
    return (lunList().data?.luns ?? []).filter(({ state, hosts }) => states.includes(state) && !hosts[0].index)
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

/** @param {Storage} storage */
export const isOnLun = ({ kind }) => kind === "lvm";

/** @param {Storage} storage */
export function lunMenuItems(storage) {
    if (!isOnLun(storage) || !may("storage grow")) return [];
    const { name, hosts } = storage;
    const other = storage.full_size ? "thin" : "full-size";
    const label = `Use ${other} volumes`;
    return [
        { label: "Grow", run: () => grow(name) },
        { label, run: () => act(label, { verb: "storage set", args: [name], options: { [other]: true } }, `New volumes are ${other}`) },
        !hosts.some(({ usable }) => usable) && { label: "Format or take over", run: () => addLun(storage) },
        { label: "Repair", run: () => repair(name) },
    ];
}

/** @param {Storage} storage */
export function lunsCard(storage) {
    return isOnLun(storage) && may("storage luns") && card("LUNs", lunTable(({ wwid }) => storage.source.split(",").includes(wwid)));
}
