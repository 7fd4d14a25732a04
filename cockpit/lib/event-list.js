// SPDX-License-Identifier: GPL-2.0-or-later
// Events as a list, in the words of `hvcluster events`.
import { h } from "./dom.js";
import { dateTime, moment } from "./format.js";
import { empty, hostLink, iconText, prose, vmLink } from "./widgets.js";

/** @typedef {import("./types.js").ClusterEvent} ClusterEvent */

/** @param {string} object as "vm web1" */
function objectView(object) {
    const [kind, name, ...rest] = object.split(" ");
    if (!name || rest.length) return object;
    const link = { vm: vmLink, node: hostLink }[kind];
    return [h("span.muted", {}, kind, " "), link ? link(name) : name];
}

/** @param {ClusterEvent} event */
function eventView({ id, wall_ms: wallMs, object, from, to, cause, severity }) {
    const change = [from, to].filter(Boolean).join(" → ");
    return h("li", { key: id },
        h("time.muted", { title: dateTime(wallMs) }, moment(wallMs)),
        h("span", {}, objectView(object)),
        h("span.event-change", { title: severity }, severity === "error" || severity === "warning" ? iconText(severity, change) : change),
        h("span.event-cause.muted", {}, prose(cause)));
}

/** @param {ClusterEvent[]} events in the order to show @param {string} [emptyText] */
export function eventList(events, emptyText = "No events.") {
    return events.length ? h("ol.events", {}, events.map(eventView)) : empty(emptyText);
}
