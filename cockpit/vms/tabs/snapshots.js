// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's snapshots as a tree, with the present state as a leaf.
import { h } from "../../lib/dom.js";
import { query } from "../../lib/store.js";
import { ago, alertBox, badge, card, empty, loaded } from "../../lib/widgets.js";
import { cloneSnapshot } from "../actions/clone.js";
import { deleteAll, deleteOne, merge, revert, take } from "../actions/snapshots.js";
import { actionButton } from "../perform.js";
import { sameSnapshots } from "../source.js";

/** @typedef {import("../../lib/types.js").Vm} Vm */
/** @typedef {import("../types.js").SnapshotTree} SnapshotTree */

/** @type {Record<string, string>} */
const CONSISTENCY = { memory: "with memory", frozen: "file systems frozen", crash: "crash-consistent", stopped: "VM stopped" };

/** @param {Vm} vm @param {import("../types.js").Snapshot} snapshot */
function snapshotView(vm, { name, description, consistency, wall_ms: wallMs }) {
    const part = sameSnapshots([{ name, wall_ms: wallMs }], vm.name);
    return h("div.row", { role: "group", "aria-label": name },
        h("strong", {}, name),
        badge(consistency === "memory" ? "info" : "neutral", CONSISTENCY[consistency] ?? consistency),
        h("span.muted", {}, ago(wallMs)),
        h("span", {}, description),
        h("span.row.vm-end", {}, actionButton({ ...cloneSnapshot, part }, vm, { "--snapshot": name }, "link"),
            [revert, deleteOne].map((action) => actionButton({ ...action, part }, vm, { SNAPSHOT: name }, "link"))));
}

/** @param {Vm} vm @param {SnapshotTree} tree @param {string} parent @returns {import("../../lib/dom.js").Child} */
function branches(vm, tree, parent) {
    const items = tree.snapshots.filter((snapshot) => snapshot.parent === parent)
        .map((snapshot) => h("li", { key: snapshot.name }, snapshotView(vm, snapshot), branches(vm, tree, snapshot.name)));
    if (tree.current === parent) items.push(h("li.vm-now", {}, h("div.row", {}, "Present state")));
    return items.length > 0 && h("ul", {}, items);
}

/** @param {import("../types.js").Details} details */
export function snapshotsTab({ vm }) {
    return loaded(query({ verb: "vm snapshot-list", args: [vm.name] }), (/** @type {SnapshotTree} */ tree) => {
        const some = tree.snapshots.length > 0;
        return [
            tree.merge_due && !vm.task && alertBox("warning", "Files of a deleted snapshot are not merged", "", actionButton(merge, vm)),
            card("Snapshots", some ? h("div.vm-tree", {}, branches(vm, tree, "")) : empty("The VM has no snapshots."),
                [some && actionButton(deleteAll, vm), actionButton(take, vm, {}, "primary")]),
        ];
    });
}
