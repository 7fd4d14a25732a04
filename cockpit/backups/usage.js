// SPDX-License-Identifier: GPL-2.0-or-later
// The room that each VM takes on a target, and pruning.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { textField } from "../lib/form.js";
import { bytes, count, matches } from "../lib/format.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, button, card, loaded, prose } from "../lib/widgets.js";

/** @typedef {import("./types.js").Repository} Repository */
/** @typedef {import("./types.js").Waste} Waste */

/** Each answer reads the whole target. */
const RARELY = { everyMs: 600000, onEvents: false };
const MOST_ROWS = 200;

/** @type {import("../lib/table.js").Column<Waste>[]} */
const WASTE_COLUMNS = [
    { title: "VM", cell: ({ vm }) => vm },
    { title: "Frees", class: "number", cell: (waste) => bytes(waste.bytes) },
    { title: "Restore points deleted", class: "number", cell: (waste) => String(waste.expiring_points) },
    { title: "Problem", cell: ({ problem }) => prose(problem) },
];

/** @param {{bytes: number, repositories?: Waste[]}} [answer] of the dry run */
function preview(answer) {
    if (!answer?.repositories) return null;
    const { bytes: total, repositories } = answer;
    return [
        h("p", {}, `This frees ${bytes(total)}.`),
        table({
            label: "What is freed",
            columns: WASTE_COLUMNS,
            rows: repositories.filter((waste) => waste.bytes || waste.expiring_points || waste.problem),
            key: ({ uuid }) => uuid,
            limit: MOST_ROWS,
            empty: "Nothing is to be freed.",
        }),
    ];
}

/** @param {string} target */
export function pruneTarget(target) {
    const help = "Their restore points are deleted for good, unless they are pinned. Empty: none is deleted.";
    openDialog({
        title: `Prune backup target ${target}`,
        label: "Prune",
        danger: true,
        wide: true,
        body: ({ removed = "" }, dryRun) => [
            h("p", {}, "A prune frees the room that no restore point needs, such as what failed backups have left."),
            textField("removed", "Also VMs that were removed at least so many days ago", { type: "number", min: 0, help }),
            h("div.stack", { key: "preview" }, preview(dryRun.latest?.answer)),
            removed && textField("typed", `Type ${target} to confirm`),
        ],
        ready: ({ removed, typed = "" }) => !removed || typed.trim() === target,
        command: ({ removed }) => ({ verb: "backups prune", options: { target, removed, yes: true } }),
    });
}

/** @type {import("../lib/table.js").Column<Repository>[]} */
const COLUMNS = [
    { title: "VM", sort: ({ vm }) => vm, cell: ({ vm, uuid }) => vm || uuid },
    { title: "Used", class: "number", sort: (one) => -one.bytes, cell: (one) => bytes(one.bytes) },
    { title: "Restore points", class: "number", cell: ({ points }) => String(points) },
    { title: "Newest", class: "wide-only", cell: ({ newest_s: s }) => ago(s * 1000) },
    { title: "Remark", cell: ({ remark }) => prose(remark) },
];

/** @param {string} target @param {string} search */
export function usageCard(target, search) {
    /** @type {import("../lib/store.js").Answer<{targets: {repositories: Repository[]}[]}>} */
    const answer = query({ verb: "backups usage", options: { target } }, RARELY);
    return card("Room", loaded(answer, ({ targets: [{ repositories }] }) => {
        const rows = repositories.filter(({ vm, uuid, remark }) => matches(`${vm} ${uuid} ${remark}`, search));
        return [
            table({ label: "Room by VM", columns: COLUMNS, rows, key: ({ uuid }) => uuid, limit: MOST_ROWS, empty: "No VM takes room." }),
            rows.length > MOST_ROWS && h("p.muted", {}, `And ${count(rows.length - MOST_ROWS, "smaller VM")}; the search finds them.`),
        ];
    }), may("backups prune") && button("Prune", () => pruneTarget(target)));
}
