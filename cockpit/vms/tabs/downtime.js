// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's outages: `report availability` and `vm history`.
import { h } from "../../lib/dom.js";
import { count, dateTime, duration, moment } from "../../lib/format.js";
import { query } from "../../lib/store.js";
import { table } from "../../lib/table.js";
import { tiles } from "../../lib/tiles.js";
import { badge, card, empty, hostLink, loaded, prose } from "../../lib/widgets.js";

/** @typedef {import("../types.js").History} History */
/** @typedef {import("../types.js").Outage} Outage */

/** @param {number | null} ppm */
function share(ppm) {
    return ppm === null ? "–" : `${ppm / 10000}%`;
}

/** @param {import("../types.js").Availability} report */
function totalsView(report) {
    return tiles([
        ["Availability", share(report.availability_ppm), { note: "counts unplanned outages" }],
        ["Uptime", share(report.uptime_ppm), { note: "counts all outages" }],
        ["Unplanned", duration(report.unplanned_ms), { note: count(report.unplanned_outages, "outage") }],
        ["Planned", duration(report.planned_ms), { note: count(report.planned_outages, "outage") }],
    ]);
}

/** @param {Outage} outage */
function toneOf(outage) {
    return outage.planned ? "info" : "error";
}

/** @param {History} history @param {number} until the cluster's present time */
function timeline({ since_wall_ms: since, outages }, until) {
    const scaled = (/** @type {number} */ ms) => `${(100 * ms) / (until - since)}%`;
    const marks = outages.map((outage) => h(`span.tone-${toneOf(outage)}`, {
        title: `${dateTime(outage.began_wall_ms)}, ${duration(outage.duration_ms)}: ${outage.cause}`,
        style: { left: scaled(outage.began_wall_ms - since), width: outage.ongoing ? "100%" : scaled(outage.duration_ms) },
    }));
    return [
        h("div.vm-timeline.tone-ok", { role: "img", "aria-label": `${count(outages.length, "outage")} since ${dateTime(since)}` }, marks),
        h("small.row.muted", {}, dateTime(since),
            h("span.row.vm-end", {}, badge("ok", "up"), badge("info", "planned"), badge("error", "unplanned"), "now")),
    ];
}

/** @param {Outage} outage */
function phasesText({ phases, unobserved_ms: unobserved }) {
    const all = unobserved ? [{ name: "unobserved", duration_ms: unobserved }, ...phases] : phases;
    return all.map((phase) => `${phase.name} ${duration(phase.duration_ms)}`).join(", ");
}

/** @type {import("../../lib/table.js").Column<Outage>[]} */
const COLUMNS = [
    { title: "Began", cell: (outage) => moment(outage.began_wall_ms), sort: (outage) => outage.began_wall_ms },
    { title: "Lasted", cell: (outage) => [duration(outage.duration_ms), outage.ongoing && " so far"], sort: (row) => row.duration_ms },
    { title: "Kind", cell: (outage) => badge(toneOf(outage), outage.planned ? "planned" : "unplanned") },
    { title: "Host", cell: (outage) => hostLink(outage.node) },
    { title: "Cause", cell: (outage) => prose(outage.cause) },
    { title: "Phases", cell: (outage) => h("span.muted", {}, phasesText(outage)) },
];

/** @param {import("../types.js").Details} details */
export function downtimeTab({ vm }) {
    const report = query({ verb: "report availability", args: [vm.name] });
    return loaded(query({ verb: "vm history", args: [vm.name] }), (/** @type {History} */ history) => {
        if (!history.since_wall_ms) return card("Availability", empty("The VM has not run yet."));
        const key = (/** @type {Outage} */ outage) => `${outage.began_wall_ms} ${outage.planned}`;
        return [
            card("Availability", loaded(report, (data) => [data.vms.map(totalsView), timeline(history, data.until_wall_ms)])),
            card("Outages", table({ label: "Outages", columns: COLUMNS, rows: history.outages, key, empty: "The VM has had no outage." }),
                history.dropped > 0 && h("span.muted", {}, `${count(history.dropped, "older outage")} no longer kept`)),
        ];
    });
}
