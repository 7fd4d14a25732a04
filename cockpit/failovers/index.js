// SPDX-License-Identifier: GPL-2.0-or-later
// The page Failovers: one report with its phases, and the list of the reports that the cluster keeps.
import { h } from "../lib/dom.js";
import { dateTime } from "../lib/format.js";
import { href } from "../lib/router.js";
import { query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { tiles } from "../lib/tiles.js";
import { badge, card, empty, hostLink, loaded } from "../lib/widgets.js";
import { elapsed, timeline } from "./timeline.js";

/** @typedef {import("../lib/types.js").Failover} Failover */

/** @param {Failover} report */
function runningTimes({ vms }) {
    return vms.flatMap((vm) => vm.running_us ?? []);
}

/** The host has come back, or nothing depended on it any more. @param {Failover} report */
function endedUnfenced({ done, fenced_us: fencedUs }) {
    return done && fencedUs === null;
}

/** @param {Failover} report */
function vmsBack(report) {
    return endedUnfenced(report) ? "none had to move" : `${runningTimes(report).length} of ${report.vms.length}`;
}

/** @param {Failover} report */
function lastRunning(report) {
    const times = runningTimes(report);
    return elapsed(times.length ? Math.max(...times) : null);
}

/** @param {Failover} report */
function progressBadge({ done }) {
    return done ? badge("neutral", "over") : badge("warning", "not over yet");
}

/** @type {import("../lib/table.js").Column<Failover>[]} */
const REPORT_COLUMNS = [
    { title: "Report", cell: ({ id }) => h("a", { href: href(["failovers", String(id)]) }, `Failover ${id}`) },
    { title: "Lost host", cell: (report) => hostLink(report.victim) },
    { title: "Time", cell: (report) => dateTime(report.wall_ms) },
    { title: "VMs back", cell: vmsBack },
    { title: "Last VM after", cell: lastRunning },
    { title: "State", cell: progressBadge },
];

/** @param {Failover} report */
function reportView(report) {
    const { phases } = report;
    return [
        card(`Failover ${report.id}: ${report.victim} was lost`, [
            tiles([
                ["VMs running again", vmsBack(report)],
                ["Host proven off after", elapsed(report.fenced_us)],
                ["Last VM running after", lastRunning(report)],
                ["hvcluster's own share", elapsed(report.vms.length ? report.own_last_us : null)],
            ]),
            timeline(report),
        ], [h("span.muted", {}, dateTime(report.wall_ms)), progressBadge(report)]),
        card("Phases", [
            h("ol.phases", {}, phases.map((phase) => h("li", {}, h("strong", {}, elapsed(phase.at_us)), h("span", {}, phase.text)))),
            report.proof && h("p.muted", {}, `${endedUnfenced(report) ? "Not fenced" : "Proof that it was off"}: ${report.proof}`),
        ]),
    ];
}

/** @param {import("../lib/router.js").Route} route */
export function failoversPage({ path: [, id] }) {
    return loaded(query({ verb: "report failover", options: { all: true } }), (/** @type {{reports: Failover[]}} */ { reports }) => {
        if (!reports.length) return card("Failovers", empty("No failover so far. When a host is lost, its report appears here."));
        const chosen = id ? reports.find((report) => String(report.id) === id) : reports[0];
        return [
            chosen ? reportView(chosen) : empty(`The cluster keeps no report of failover ${id}.`),
            card("All failovers", table({ label: "Failovers", columns: REPORT_COLUMNS, rows: reports, key: (report) => report.id })),
        ];
    });
}
