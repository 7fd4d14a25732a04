// SPDX-License-Identifier: GPL-2.0-or-later
// #/snapshots: the snapshots of all VMs, and the deletion of several.
import { showNotices, submit } from "../lib/actions.js";
import { outcome } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h, redraw } from "../lib/dom.js";
import { searchBox } from "../lib/form.js";
import { bytes, count, matches } from "../lib/format.js";
import { memo } from "../lib/memo.js";
import { href } from "../lib/router.js";
import { may, query, vmList } from "../lib/store.js";
import { table } from "../lib/table.js";
import { toast } from "../lib/toasts.js";
import { ago, button, card, errorText, facts, iconText, loaded, meter } from "../lib/widgets.js";
import { sameSnapshots } from "../vms/source.js";

/** @typedef {{vm: string, name: string, description: string, wall_ms: number, consistency: string, bytes: number | null}} Snapshot */
/** @typedef {import("../lib/table.js").Column<Snapshot>} Column */

const DELETE = "vm snapshot-delete";
/** As in vms/bulk.js. */
const PARALLEL = 4;
const NAMES_SHOWN = 20;
const SIZE_TEXT = "A snapshot's size is its saved memory, and what the guest has written until the next snapshot, or now.";

/** With the time, because a name may be used again. @param {Snapshot} snapshot */
const keyOf = (snapshot) => `${snapshot.vm} ${snapshot.name} ${snapshot.wall_ms}`;
/** @param {Snapshot} snapshot */
const titleOf = (snapshot) => `${snapshot.name} of ${snapshot.vm}`;

/** Keys. The set is replaced at each change, for memo(). @type {Set<string>} */
let selection = new Set();

function clearSelection() {
    selection = new Set();
}

/** @param {{vm: string, name: string}} snapshot */
const deletion = ({ vm, name }) => ({ verb: DELETE, args: [vm, name], options: { yes: true, wait: true } });

/**
 * Empties the queue. A VM merges one snapshot at a time, so each command waits.
 * @param {Snapshot[]} queue
 */
async function deleteAll(queue) {
    const total = count(queue.length, "snapshot");
    /** @type {[string, import("../lib/dom.js").Child][]} */
    const failures = [];
    /** @type {import("../lib/actions.js").Notice[]} */
    const notices = [];
    const busy = new Set();
    let deleted = 0;
    const nextPlace = () => queue.findIndex(({ vm }) => !busy.has(vm));
    async function work() {
        for (let place = nextPlace(); place >= 0; place = nextPlace()) {
            const [snapshot] = queue.splice(place, 1);
            const { vm } = snapshot;
            busy.add(vm);
            try {
                await submit(`Delete: ${titleOf(snapshot)}`, deletion(snapshot),
                    (_, own) => notices.push(...own.map((notice) => ({ ...notice, vm }))));
                deleted++;
            } catch (error) {
                failures.push([`${titleOf(snapshot)}: ${outcome(error)}`, errorText(error)]);
            }
            busy.delete(vm);
            redraw();
        }
    }
    await Promise.all(Array.from({ length: PARALLEL }, work));
    const title = `Deleted ${deleted} of ${total}`;
    showNotices("Delete snapshots", notices);
    if (failures.length) toast("error", title, h("div.vm-failures", { tabindex: 0 }, facts(failures)));
    else toast("ok", title);
}

/** @param {Snapshot[]} selected */
function askToDelete(selected) {
    const queue = [...selected];
    const more = selected.length - NAMES_SHOWN;
    openDialog({
        title: `Delete ${count(selected.length, "snapshot")}`,
        label: "Delete",
        danger: true,
        body: () => [
            h("p", {}, h("strong", {}, selected.slice(0, NAMES_SHOWN).map(titleOf).join(", "), more > 0 && ` and ${more} more`)),
            h("p", {}, "The VMs can no longer go back to these snapshots. Their present state and their other snapshots stay."),
            h("p.muted", {}, "Each deletion merges files, which can take minutes. Keep the page open until all have begun."),
            queue.length < selected.length && queue.length > 0 && [
                meter("Snapshots", 1 - queue.length / selected.length, `${queue.length} left`),
                h("div", {}, button("Skip the rest", () => queue.splice(0))),
            ],
        ],
        subjects: [sameSnapshots(selected)],
        check: () => selected.map(deletion),
        submit: () => deleteAll(queue),
    });
}

/** @param {string} label @param {Snapshot[]} snapshots @param {number} selected how many of them */
function checkbox(label, snapshots, selected) {
    const checked = selected === snapshots.length;
    const onchange = (/** @type {{target: HTMLInputElement}} */ { target }) => {
        selection = new Set(selection);
        snapshots.map(keyOf).forEach((key) => (target.checked ? selection.add(key) : selection.delete(key)));
    };
    return h("input", { type: "checkbox", "aria-label": label, checked, indeterminate: selected > 0 && !checked, onchange });
}

/** @type {Column[]} */
const COLUMNS = [
    { title: "VM", sort: ({ vm }) => vm, cell: ({ vm }) => h("a", { href: href(["vms", vm, "snapshots"]) }, vm) },
    { title: "Name", sort: ({ name }) => name, cell: ({ name }) => h("strong", { title: name }, name) },
    { title: "Taken", width: "6.5rem", sort: (snapshot) => snapshot.wall_ms, cell: (snapshot) => ago(snapshot.wall_ms) },
    {
        title: "Size", class: "number wide-only", width: "5.5rem", sort: (snapshot) => snapshot.bytes ?? -1,
        cell: (snapshot) => snapshot.bytes !== null && bytes(snapshot.bytes),
    },
    { title: "Description", class: "wide-only", cell: ({ description }) => h("span", { title: description }, description) },
];

const filtered = memo((/** @type {Snapshot[]} */ all, /** @type {string} */ search) =>
    all.filter(({ vm, name, description }) => matches(`${vm} ${name} ${description}`, search)));

const byName = memo((/** @type {import("../lib/types.js").Vm[] | undefined} */ vms) => new Map(vms?.map((vm) => [vm.name, vm])));

/** A snapshot that the filter hides is never deleted. @param {Snapshot[]} all @param {string} search */
function snapshotTable(all, search) {
    const rows = filtered(all, search);
    const vms = byName(vmList().data?.vms);
    const mayDelete = (/** @type {Snapshot} */ { vm }) => vms.has(vm) && may(DELETE, vms.get(vm));
    const deletable = rows.filter(mayDelete);
    const selected = deletable.filter((snapshot) => selection.has(keyOf(snapshot)));
    /** @type {Column} */
    const select = {
        title: "Selected", width: "2.25rem", header: checkbox("Select all", deletable, selected.length),
        cell: (row) => mayDelete(row) && checkbox(`Select ${titleOf(row)}`, [row], Number(selection.has(keyOf(row)))),
    };
    const size = rows.reduce((sum, snapshot) => sum + (snapshot.bytes ?? 0), 0);
    return [
        all.length > 0 && h("div.toolbar", {},
            searchBox("search", "Filter snapshots"),
            h("span.muted", { role: "status" }, count(rows.length, "snapshot"), size > 0 && `, ${bytes(size)}`),
            deletable.length > 0 && h("div.vm-end", {},
                button("Delete selected", () => askToDelete(selected), "secondary", { disabled: !selected.length }))),
        table({
            label: "Snapshots", columns: deletable.length ? [select, ...COLUMNS] : COLUMNS, rows, key: keyOf, virtual: true,
            empty: all.length ? "No snapshot matches." : "No VM has snapshots.",
        }),
    ];
}

/** @param {import("../lib/router.js").Route} route */
export function snapshotsPage({ params }) {
    const view = (/** @type {{snapshots: Snapshot[], usage_error: string}} */ { snapshots, usage_error: error }) =>
        h("div.stack", { key: "snapshots", onmount: () => clearSelection },
            snapshots.length > 0 && h("p.muted", {}, SIZE_TEXT),
            error && h("p", {}, iconText("warning", `Some sizes are not known: ${error}`)),
            h("div", {}, snapshotTable(snapshots, params.search)));
    return card("Snapshots", loaded(query({ verb: "vm snapshot-list" }), view));
}
