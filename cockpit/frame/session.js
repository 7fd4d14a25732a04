// SPDX-License-Identifier: GPL-2.0-or-later
// Cockpit's session: administrative access, visibility, and the connection to the host.
import { connection } from "../lib/cli.js";
import { redraw } from "../lib/dom.js";
import { refresh } from "../lib/store.js";
import { watchLogin } from "./kept-form.js";

const PROBE_MS = 2000;

/** Cockpit cannot open its WebSocket again, so the window is reloaded when the web server answers and this page is in view. */
async function reloadWhenReachable() {
    const response = await fetch("manifest.json", { cache: "no-store", signal: AbortSignal.timeout(2 * PROBE_MS) }).catch(() => null);
    if (response && response.status < 500 && !cockpit.hidden) window.top?.location.reload();
    else setTimeout(reloadWhenReachable, PROBE_MS);
}

export function watchSession() {
    cockpit.addEventListener("visibilitychange", redraw);
    // The stand-in for Cockpit connects again by itself.
    if (cockpit.session) {
        watchLogin(cockpit.session);
        return;
    }
    cockpit.dbus(null, { bus: "internal" }).proxy("cockpit.Superuser", "/superuser").addEventListener("changed", refresh);
    // Cockpit's shell owns the WebSocket, and does not tell its frames when it closes.
    /** @type {typeof cockpit} */
    const shell = Reflect.get(window.parent, "cockpit") ?? cockpit;
    shell.channel({ payload: "null" }).addEventListener("close", () => {
        connection.lost = true;
        redraw();
        setTimeout(reloadWhenReachable, PROBE_MS);
    });
}
