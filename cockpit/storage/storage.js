// SPDX-License-Identifier: GPL-2.0-or-later
// The page of one storage.
import { h } from "../lib/dom.js";
import { filterSelect } from "../lib/form.js";
import { bytes, count } from "../lib/format.js";
import { loadCard } from "../lib/load.js";
import { href, route } from "../lib/router.js";
import { query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { tiles } from "../lib/tiles.js";
import { ago, alertBox, badge, card, facts, hostLink, loaded, pageHeader, prose, vmLink } from "../lib/widgets.js";
import { storageMenu } from "./actions.js";
import { imagesCard } from "./images.js";
import { isOnLun, lunsCard } from "./luns.js";
import { hasSpace, storageBadges, usageError } from "./parts.js";

/** @typedef {import("./types.js").Storage} Storage */

/** @type {import("../lib/table.js").Column<import("./types.js").StorageHost>[]} */
const HOST_COLUMNS = [
    { title: "Host", cell: (host) => hostLink(host.node) },
    { title: "State", cell: (host) => badge(host.usable ? "ok" : host.state === "excluded" ? "neutral" : "error", host.state) },
    { title: "Why", cell: (host) => prose(host.text) },
];

/** @param {{used_bytes: number | null, spare_bytes: number}} usage */
const written = ({ used_bytes: used, spare_bytes: spare }) => spare > 0 && h("div.muted", {}, `${bytes((used ?? 0) - spare)} written`);

/** @type {import("../lib/table.js").Column<import("./types.js").DiskUsage>[]} */
const DISK_COLUMNS = [
    { title: "VM", width: "35%", sort: (disk) => disk.vm, cell: (disk) => vmLink(disk.vm) },
    { title: "Disk", cell: (disk) => disk.target },
    { title: "Size", class: "number", sort: (disk) => disk.size_bytes ?? 0, cell: (disk) => bytes(disk.size_bytes) },
    { title: "Used", class: "number", sort: (disk) => disk.used_bytes ?? 0, cell: (disk) => [bytes(disk.used_bytes), written(disk)] },
    { title: "Layers", class: "number wide-only", sort: (disk) => disk.layers, cell: (disk) => disk.layers },
];

/** @type {import("../lib/table.js").Column<import("./types.js").UnneededFile>[]} */
const FILE_COLUMNS = [
    {
        title: "Path",
        sort: (file) => file.path,
        cell: (file) => [file.path, file.backing_file && h("div.muted", {}, `an overlay of ${file.backing_file}`)],
    },
    { title: "Kind", sort: (file) => file.kind, cell: (file) => file.kind },
    { title: "Used", class: "number", sort: (file) => file.used_bytes, cell: (file) => bytes(file.used_bytes) },
    { title: "Modified", sort: (file) => -file.modified_wall_ms, cell: (file) => ago(file.modified_wall_ms) },
];

/** @param {Storage} storage @param {string} error */
function spaceCard(storage, error) {
    const { usage } = storage;
    /** @type {import("../lib/tiles.js").Tile[]} */
    const figures = [];
    if (hasSpace(storage)) {
        figures.push(["Free", bytes(storage.free_bytes), { total: bytes(storage.size_bytes) }]);
    }
    if (usage) {
        figures.push(
            ["Used by VMs", bytes(usage.used_bytes), { note: "a shared base counts once" }],
            ["Provisioned", bytes(usage.provisioned_bytes), { note: "the sizes of the disks" }],
            ["Overcommit", usage.overcommit_bytes ? bytes(usage.overcommit_bytes) : "none", { note: "lacking if all disks fill up" }]);
    }
    return card("Space", [usageError(error), tiles(figures)]);
}

/** @param {import("./types.js").UnneededFiles} unneeded */
function unneededCard({ files, count: total, used_bytes: used, doubt }) {
    return card("Files that no VM needs", [
        total > 0 && h("p", {}, `${count(total, "item")}, ${bytes(used)}${total > files.length ? "; the largest are listed" : ""}. `,
            "The cluster never deletes them. VMs outside of the cluster may use them."),
        total > 0 && doubt && alertBox("warning", "Some of them may be needed", doubt),
        table({ label: "Files that no VM needs", columns: FILE_COLUMNS, rows: files, key: (file) => file.path, empty: "None." }),
    ]);
}

/** Each host has a local storage of its own. @param {import("./types.js").Storages["storages"][number]} storage */
function useCard({ name, kind, hosts }) {
    const names = kind === "local" ? hosts.map(({ node }) => node) : [];
    const host = names.find((node) => node === route().params.host) ?? names[0];
    const above = host && h("div.toolbar", {}, filterSelect("host", "Host", [["", names[0]], ...names.slice(1)]));
    return loadCard({ kind: "storage", name, host, above });
}

/** @param {import("./types.js").Storages} answer */
function details({ storages: [storage], disks, usage_error: error }) {
    return [
        pageHeader(h("a", { href: href(["storage"]) }, "Storage"), storage.name, storageBadges(storage), storageMenu(storage)),
        spaceCard(storage, error),
        storage.kind !== "device" && useCard(storage),
        h("div.columns", { key: "summary" },
            card("Details", facts([
                ["Kind", storage.kind],
                ["Place", storage.place],
                ["Source", storage.source],
                ["New volumes", isOnLun(storage) && (storage.full_size ? "full size" : "thin")],
                ["Made", storage.automatic ? "automatically; it goes with its last VM" : "by an administrator"],
                ["Needed by", count(storage.vms, "VM")],
            ])),
            card("Hosts", table({ label: "Hosts", columns: HOST_COLUMNS, rows: storage.hosts, key: (host) => host.node, empty: "" }))),
        lunsCard(storage),
        storage.kind !== "device" && imagesCard(storage.name),
        storage.usage?.unneeded && unneededCard(storage.usage.unneeded),
        storage.usage && card("Disks", table({
            label: "Disks", columns: DISK_COLUMNS, rows: disks, key: (disk) => `${disk.vm} ${disk.target}`, empty: "None.", virtual: true,
        })),
    ];
}

/** @param {string} name */
export function storagePage(name) {
    return loaded(query({ verb: "storage show", args: [name] }), details);
}
