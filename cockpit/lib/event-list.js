// SPDX-License-Identifier: GPL-2.0-or-later
// Events as a list, in the words of `hvcluster events`.
import { h } from "./dom.js";
import { dateTime, moment } from "./format.js";
import { empty, hostLink, iconText, prose, stateWord, vmLink } from "./widgets.js";

/** @typedef {import("./types.js").ClusterEvent} ClusterEvent */

/** An event's object or kind as people read it. @param {string} object */
export function objectTitle(object) {
    return object.replace(/^node(?=( \S+)?$)/, "host");
}

/** @param {ClusterEvent} event */
function objectView({ object, kind, vm, node }) {
    const link = (kind === "vm" && vmLink(vm)) || (kind === "node" && hostLink(node));
    return link ? [h("span.muted", {}, objectTitle(kind), " "), link] : objectTitle(object);
}

/** @param {ClusterEvent} event */
function eventView(event) {
    const { id, wall_ms: wallMs, kind, from, to, cause, severity } = event;
    // "started" is only ever a desired state.
    const goal = kind === "vm" && [from, to].includes("started") ? "desired state: " : "";
    const change = goal + [from, to].filter(Boolean).map(stateWord).join(" → ");
    return h("li", { key: id },
        h("time.muted", { title: dateTime(wallMs) }, moment(wallMs)),
        h("span", {}, objectView(event)),
        h("span.event-change", { title: severity }, severity === "error" || severity === "warning" ? iconText(severity, change) : change),
        h("span.event-cause.muted", {}, prose(cause)));
}

/** @param {ClusterEvent[]} events in the order to show @param {string} [emptyText] */
export function eventList(events, emptyText = "No events.") {
    return events.length ? h("ol.events", {}, events.map(eventView)) : empty(emptyText);
}
