// SPDX-License-Identifier: GPL-2.0-or-later
// Cockpit's session: administrative access, visibility, and the connection to the host.
import { redraw } from "../lib/dom.js";
import { refresh, statusAnswer } from "../lib/store.js";

/** A change of administrative access also ends commands, so only a channel that stays open shows a lost connection. */
let disconnected = false;

export function isDisconnected() {
    return disconnected;
}

export function watchSession() {
    const bus = cockpit.dbus(null, { bus: "internal" });
    bus.proxy("cockpit.Superuser", "/superuser").addEventListener("changed", () => statusAnswer().askedAt || refresh());
    bus.addEventListener("close", () => {
        disconnected = true;
        redraw();
    });
    cockpit.addEventListener("visibilitychange", redraw);
}
