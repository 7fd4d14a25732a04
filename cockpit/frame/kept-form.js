// SPDX-License-Identifier: GPL-2.0-or-later
// Stands in place of the page when the login has ended while a form was being filled in. The form is kept only in this window's memory.
// So the new login has a window of its own: a login provider would lead this one away.
import { closeDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { button } from "../lib/widgets.js";
import { brandView } from "./sidebar.js";

/** @param {RemoteSession} session */
export function keptFormView(session) {
    return h("main.login", { key: "kept" },
        h("form.card.stack", {},
            brandView(location.host),
            h("h1", {}, "You were logged out"),
            h("p", { role: "alert" }, "Your form is kept. Log in as the same user to go on with it."),
            button("Log in again", session.openLoginWindow, "primary", { onmount: (/** @type {HTMLElement} */ own) => own.focus() }),
            button("Discard the form", closeDialog, "link")));
}
