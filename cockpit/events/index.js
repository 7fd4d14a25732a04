// SPDX-License-Identifier: GPL-2.0-or-later
// The page Events: the cluster's journal, filtered by text, object, severity and time.
import { h } from "../lib/dom.js";
import { eventList, objectTitle } from "../lib/event-list.js";
import { KEPT_EVENTS, events } from "../lib/events.js";
import { filterProps, filterSelect, searchBox } from "../lib/form.js";
import { count, matches } from "../lib/format.js";
import { memo } from "../lib/memo.js";
import { href } from "../lib/router.js";
import { isMember } from "../lib/store.js";
import { button, card } from "../lib/widgets.js";

/** @typedef {import("../lib/types.js").ClusterEvent} ClusterEvent */

const PAGE_LENGTH = 100;
const MINUTE_MS = 60000;
const SEVERITIES = [["", "Any severity"], ["warning", "Warnings and errors"], ["error", "Errors"]];
/** In minutes. */
const PERIODS = [["", "Any time"], ["5", "Last 5 minutes"], ["60", "Last hour"], ["1440", "Last 24 hours"], ["range", "From … until …"]];

let shownLength = PAGE_LENGTH;

/** The kinds of objects, then each object. */
const objectChoices = memo((/** @type {ClusterEvent[]} */ all) => {
    const objects = [...new Set(all.map((event) => event.object))].sort();
    const kinds = new Set(all.map((event) => event.kind).sort());
    return [["", "Any object"], ...[...kinds].map((kind) => [kind, `Any ${objectTitle(kind)}`]),
        ...objects.filter((object) => !kinds.has(object)).map((object) => [object, objectTitle(object)])];
});

/** The minute `until` is included. @param {Record<string, string>} filter */
function timeRange({ time, from, until }) {
    if (time === "range") return [Date.parse(from) || 0, Date.parse(until) + MINUTE_MS || Infinity];
    return [Number(time) ? Date.now() - Number(time) * MINUTE_MS : 0, Infinity];
}

/** @param {Record<string, string>} filter */
function filteredEvents(filter) {
    const { object, severity, search } = filter;
    const [begin, end] = timeRange(filter);
    return events().filter((event) => event.wall_ms >= begin && event.wall_ms < end &&
        (!object || event.object === object || event.kind === object) &&
        (!severity || event.severity === severity || event.severity === "error") &&
        matches(`${objectTitle(event.object)} ${event.from} ${event.to} ${event.cause}`, search));
}

/** @param {string} param @param {string} label */
function timeFilter(param, label) {
    return h("label.row", {}, label, h("input", { type: "datetime-local", ...filterProps(param, label) }));
}

/** @param {import("../lib/router.js").Route} route */
export function eventsPage({ params }) {
    const found = filteredEvents(params);
    const filtered = Object.keys(params).length > 0;
    return card("Events", [
        h("div.toolbar", {},
            searchBox("search", "Search events"),
            filterSelect("object", "Object", objectChoices(events())),
            filterSelect("severity", "Severity", SEVERITIES),
            filterSelect("time", "Time", PERIODS),
            params.time === "range" && [timeFilter("from", "From"), timeFilter("until", "Until")],
            filtered && h("a", { href: href(["events"]) }, "Clear filters")),
        eventList(found.slice(0, shownLength), filtered ? "No event matches." : "No events."),
        h("p.list-end.muted", {}, found.length > shownLength
            ? button("Show older events", () => (shownLength += PAGE_LENGTH), "link")
            : [`The cluster keeps its latest ${count(KEPT_EVENTS, "event")}.`,
                !isMember() && " Older ones are in each host's systemd journal."]),
    ], h("span.muted", {}, filtered && `${found.length} of `, count(events().length, "event")));
}
