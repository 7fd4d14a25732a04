// SPDX-License-Identifier: GPL-2.0-or-later
// Follows the cluster's events. Each event makes the store ask again.
import { followLines } from "./cli.js";
import { redraw } from "./dom.js";
import { refresh } from "./store.js";

/** @typedef {import("./types.js").ClusterEvent} ClusterEvent */

/** HV_MAX_JOURNAL */
export const KEPT_EVENTS = 1024;
const RESTART_MS = 2000;

/** @type {ClusterEvent[]} */
let newestFirst = [];

/** The latest events, newest first. The array is replaced when an event arrives. */
export function events() {
    return newestFirst;
}

export function followEvents() {
    let first = true;
    followLines({ verb: "events", options: { follow: true, lines: KEPT_EVENTS } }, (event) => {
        if (event.error) return;
        // A restarted command repeats the earlier events.
        newestFirst = first ? [event] : [event].concat(newestFirst.slice(0, KEPT_EVENTS - 1));
        first = false;
        refresh();
        redraw();
    }).always(() => setTimeout(followEvents, RESTART_MS));
}
