// SPDX-License-Identifier: GPL-2.0-or-later
// #/storage is the list of storages and images, and #/storage/NAME the page of one.
import { showIfLost } from "../backups/if_lost.js";
import { h } from "../lib/dom.js";
import { bytes } from "../lib/format.js";
import { href } from "../lib/router.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { button, card, loaded } from "../lib/widgets.js";
import { addCephPool, addStorage, storageMenu } from "./actions.js";
import { arraysCard, connectArray } from "./arrays.js";
import { imagesCard } from "./images.js";
import { addLun } from "./luns.js";
import { spaceMeter, storageBadges, usageError } from "./parts.js";
import { storagePage } from "./storage.js";

/** @typedef {import("./types.js").Storage} Storage */

const EVERY_MS = 10000;

/**
 * @param {string} title
 * @param {"used_bytes" | "provisioned_bytes" | "overcommit_bytes"} key
 * @returns {import("../lib/table.js").Column<Storage>}
 */
function usageColumn(title, key) {
    return { title, class: "number wide-only", sort: ({ usage }) => usage?.[key] ?? 0, cell: ({ usage }) => usage && bytes(usage[key]) };
}

/** @type {import("../lib/table.js").Column<Storage>[]} */
const COLUMNS = [
    {
        title: "Storage",
        sort: ({ name }) => name,
        cell: ({ name }) => h("strong", {}, h("a", { href: href(["storage", name]) }, name)),
    },
    { title: "State", cell: (storage) => h("div.row", {}, storageBadges(storage)) },
    { title: "Place", sort: ({ place }) => place, cell: ({ place, source }) => [place, source && h("div.muted", {}, source)] },
    { title: "Space", width: "20%", sort: (storage) => storage.used_percent, cell: spaceMeter },
    { title: "VMs", class: "number", sort: ({ vms }) => vms, cell: ({ vms }) => vms },
    usageColumn("Used by VMs", "used_bytes"),
    usageColumn("Provisioned", "provisioned_bytes"),
    usageColumn("Overcommit", "overcommit_bytes"),
    { title: "Actions", class: "actions", cell: storageMenu },
];

/** @param {import("./types.js").Storages} answer */
function storageTable({ storages, upgrading, usage_error: error }) {
    const empty = upgrading ? "Storages get names when the upgrade is finished." : "No storages. The folders of VMs appear by themselves.";
    return [usageError(error), table({ label: "Storages", columns: COLUMNS, rows: storages, key: ({ name }) => name, empty })];
}

/** @param {import("../lib/router.js").Route} route */
export function storagesPage({ path: [, name] }) {
    if (name) return storagePage(name);
    return [
        card("Storage", loaded(query({ verb: "storage list" }, { everyMs: EVERY_MS }), storageTable),
            may("storage add") && [
                button("If the hosts were lost", () => showIfLost()),
                button("Connect iSCSI array", () => connectArray()),
                button("Add LUN", () => addLun()),
                button("Add Ceph pool", () => addCephPool()),
                button("Add storage", () => addStorage(), "primary"),
            ]),
        arraysCard(),
        imagesCard(),
    ];
}
