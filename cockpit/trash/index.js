// SPDX-License-Identifier: GPL-2.0-or-later
// #/trash: the removed VMs, disks and former states that can be brought back.
import { confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, searchBox, textField } from "../lib/form.js";
import { bytes, count, dateTime, matches } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { changeSetting } from "../lib/settings.js";
import { grantTerms, may } from "../lib/store.js";
import { table } from "../lib/table.js";
import { toast } from "../lib/toasts.js";
import { ago, button, card, iconText, loaded, prose, vmLink } from "../lib/widgets.js";
import { keptText, trashList } from "./parts.js";
import { canUndo, undo } from "./undo.js";

/** @typedef {import("./parts.js").Entry} Entry */

/** The default of trash_days. */
const USUAL_DAYS = 3;

/** @param {Entry} entry */
function contents({ kind, disks, node, snapshots }) {
    const what = { vm: "removed VM", disk: `disk ${disks[0] ?? ""}`, copy: `disks on ${node}` }[kind] ?? `${kind || "unknown"} state`;
    return snapshots ? `${what}, ${count(snapshots, "snapshot")}` : what;
}

/** @param {Entry} entry */
function wayBack({ kind }) {
    if (kind === "vm") return "The VM comes back with its disks, snapshots and settings, and with its place in backup jobs and rules.";
    return kind === "disk" && !grantTerms("trash restore")
        ? "The disk is attached to its VM again. With a new name, or if its VM cannot reach it, it comes back in a new, stopped VM."
        : "The data comes back as a new, stopped VM.";
}

/** @param {Entry} entry */
function restore(entry) {
    const title = `Restore ${entry.vm}: ${contents(entry)}`;
    openDialog({
        title,
        label: "Restore",
        body: () => [
            h("p", {}, wayBack(entry), " Nothing is overwritten."),
            textField("as", "New name", { placeholder: "Automatic" }),
            entry.kind === "vm" && checkField("start", "Start the VM afterwards", { checked: entry.was_running }),
            entry.disks.length > 1 && checkField("force", "Go on if some disks are gone"),
        ],
        command: ({ as, force, start }) =>
            ({ verb: "trash restore", args: [entry.id], options: { as: as.trim(), force: Boolean(force), start: Boolean(start) } }),
        async submit(_, command) {
            const { name } = await submit(title, command);
            toast("ok", "Back from the trash", vmLink(name));
        },
    });
}

/** @param {Entry} entry */
function deleteEntry(entry) {
    confirmAction({
        title: `Delete ${entry.vm}: ${contents(entry)}`,
        text: `The entry (${bytes(entry.bytes)}) is deleted for good. So are entries that need it as their base.`,
        label: "Delete",
        command: { verb: "trash empty", args: [entry.id], options: { yes: true } },
    });
}

function emptyAll() {
    confirmAction({
        title: "Empty the trash",
        text: "All entries are deleted for good, also those that the filter hides.",
        label: "Empty",
        typed: "empty",
        command: { verb: "trash empty", options: { all: true, yes: true } },
    });
}

/** @param {number} days */
function daysButton(days) {
    const title = days ? "Change the time" : "Turn on";
    const help = "0 turns the trash off. Present entries keep their time.";
    const body = (value = String(USUAL_DAYS)) => textField("value", "Days in the trash", { type: "number", min: 0, value, help });
    return button(title, () => changeSetting("trash_days", "Trash", body, days ? String(days) : undefined), days ? "secondary" : "primary");
}

/** @param {Entry} entry */
function entryMenu(entry) {
    return menu(`Actions for entry ${entry.id}`, [
        canUndo(entry) && { label: "Undo", run: () => undo(entry) },
        may("trash restore") && { label: "Restore", run: () => restore(entry) },
        may("trash empty") && { label: "Delete", danger: true, run: () => deleteEntry(entry) },
    ]);
}

/** @type {import("../lib/table.js").Column<Entry>[]} */
const COLUMNS = [
    { title: "VM", sort: ({ vm }) => vm, cell: ({ vm, project }) => [h("strong", {}, vm), project && h("div.muted", {}, project)] },
    { title: "What", cell: (entry) => [contents(entry), entry.problem && h("div", {}, iconText("warning", prose(entry.problem)))] },
    { title: "Size", class: "number", sort: (entry) => entry.bytes, cell: (entry) => bytes(entry.bytes) },
    { title: "Discarded", sort: (entry) => -entry.wall_ms, cell: (entry) => ago(entry.wall_ms) },
    { title: "Until", sort: (entry) => entry.expires_wall_ms, cell: (entry) => dateTime(entry.expires_wall_ms) },
    { title: "Cause", class: "wide-only", cell: ({ cause }) => cause },
    { title: "Entry", class: "wide-only", cell: ({ id }) => id },
    { title: "Actions", class: "actions", cell: entryMenu },
];

/** @param {import("./parts.js").Trash} trash @param {string} [search] */
function trashView({ entries, unreadable, trash_days: days }, search) {
    const rows = entries.filter(({ id, vm, project }) => matches(`${id} ${vm} ${project}`, search));
    const empty = entries.length || unreadable.length ? "No entry was found." : "The trash is empty.";
    return [
        h("p", {}, days ? keptText(days) : iconText("warning", "The trash is off, so discarded data is deleted at once.")),
        unreadable.map((text) => h("p", {}, iconText("warning", `Entries may be missing: ${text}`))),
        table({ label: "Trash", columns: COLUMNS, rows, key: ({ id }) => id, empty }),
    ];
}

/** @param {import("../lib/router.js").Route} route */
export function trashPage({ params }) {
    const answer = trashList();
    return card("Trash", loaded(answer, (trash) => trashView(trash, params.search)), answer.data && [
        answer.data.entries.length > 0 && [searchBox("search", "Filter entries"), may("trash empty") && button("Empty", emptyAll)],
        may("set") && daysButton(answer.data.trash_days),
    ]);
}
