// SPDX-License-Identifier: GPL-2.0-or-later
// The entries of the trash, and its part in the dialogs that discard data.
import { h } from "../lib/dom.js";
import { checkField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { setting } from "../lib/settings.js";
import { isMember, query } from "../lib/store.js";

/**
 * @typedef {{id: string, kind: string, vm: string, project: string, cause: string, wall_ms: number, expires_wall_ms: number,
 *   bytes: number, disks: string[], snapshots: number, node: string, problem: string, was_running: boolean}} Entry
 * @typedef {{entries: Entry[], unreadable: string[], trash_days: number}} Trash
 */

/** @returns {import("../lib/store.js").Answer<Trash>} */
export function trashList() {
    return query({ verb: "trash list" });
}

/** @param {number} days */
export function keptText(days) {
    return `The trash keeps discarded data for up to ${count(days, "day")}, unless its storage is short of room.`;
}

/** Says whether the data can come back, and offers the field "--purge" if so. @param {import("../lib/dialog.js").Values} values */
export function purgeField(values) {
    // The list waits for all hosts, but a member has no other source.
    const days = Number(isMember() ? trashList().data?.trash_days : setting("trash_days"));
    if (days === 0) return h("p", { key: "no-trash" }, "This cannot be undone, because the trash is off.");
    return days > 0 && checkField("--purge", "Delete at once", { help: values["--purge"] ? "This cannot be undone." : keptText(days) });
}
