// SPDX-License-Identifier: GPL-2.0-or-later
// Who did what, as `hvcluster op history`: the table, and a card with the latest lines of a VM or host.
import { h } from "../lib/dom.js";
import { dateTime, duration, userText } from "../lib/format.js";
import { href } from "../lib/router.js";
import { query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, card, hostLink, iconText, loaded, prose, vmLink } from "../lib/widgets.js";

/** @typedef {import("../lib/types.js").Action} Action */
/** @typedef {import("../lib/types.js").Actions} Actions */

const LATEST = 5;
/** @type {Record<string, import("../lib/widgets.js").Tone>} */
const TONES = { done: "ok", running: "info", "switched-off": "warning", failed: "error", refused: "error" };

/** @param {Action} action */
function hostsCell({ node, target }) {
    return node && target && node !== target ? [hostLink(node), " → ", hostLink(target)] : hostLink(node || target);
}

/** @param {Action} action */
function detailsCell({ details, text, effects }) {
    return [
        (details || text) && h("span.muted", {}, details, details && text && ": ", prose(text)),
        effects && h("div", {}, h("strong", {}, "Effects: "), prose(effects)),
    ];
}

/** @type {import("../lib/table.js").Column<Action>[]} */
const COLUMNS = [
    { title: "Time", cell: ({ wall_ms: wallMs }) => h("time", {}, dateTime(wallMs)) },
    { title: "User", cell: ({ user }) => userText(user) || h("span.muted", {}, "not known") },
    { title: "Action", cell: ({ action }) => h("strong", {}, action) },
    { title: "VM", cell: ({ vm }) => vm && vmLink(vm) },
    { title: "Host", cell: hostsCell },
    { title: "Result", cell: ({ result }) => badge(TONES[result] ?? "neutral", result.replace("-", " ")) },
    { title: "Took", class: "wide-only", cell: ({ took_ms: ms }) => ms > 0 && h("time", {}, duration(ms)) },
    { title: "Details", width: "30%", cell: detailsCell },
];

/** @param {string} label @param {Actions} answer @param {string} empty @param {string} [without] a column's title */
export function actionsTable(label, { actions, notices }, empty, without) {
    const columns = COLUMNS.filter(({ title }) => title !== without);
    return [
        notices.map(({ text }) => h("p", {}, iconText("warning", text))),
        table({ label, columns, rows: actions, key: ({ wall_ms: wallMs, id }) => `${wallMs}.${id}`, empty }),
    ];
}

/** @param {{vm?: string, host?: string}} filter */
export function actionsCard(filter) {
    /** @type {import("../lib/store.js").Answer<Actions>} */
    const answer = query({ verb: "op history", options: { ...filter, lines: LATEST } });
    return card("Latest actions", loaded(answer, (data) => actionsTable("Latest actions", data, "None is recorded.", filter.vm && "VM")),
        h("a", { href: href(["tasks"], filter) }, "All actions"));
}
