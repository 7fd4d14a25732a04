// SPDX-License-Identifier: GPL-2.0-or-later
// Logging in and out where hvcluster-api serves the page. Under Cockpit there is no cockpit.session.
import { CliError } from "../lib/cli.js";
import { h, redraw } from "../lib/dom.js";
import { toast } from "../lib/toasts.js";
import { alertBox, button, errorBox, prose } from "../lib/widgets.js";

/** @type {CliError | null} */
let refusal = null;
let busy = false;

/** @param {RemoteSession} session @param {SubmitEvent} event */
async function logIn(session, event) {
    event.preventDefault();
    if (busy) return;
    busy = true;
    refusal = null;
    redraw();
    const error = await session.logIn(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("token")).trim());
    // The hints of a bad token are for programs, and the form has its own.
    if (error) refusal = new CliError(error.code, error.text, error.code === "BAD_TOKEN" ? "" : error.hint);
    busy = !error;
    redraw();
}

/** @param {RemoteSession} session */
export function loginView(session) {
    return h("main.login", { key: "login" },
        h("form.card.stack", { onsubmit: (/** @type {SubmitEvent} */ event) => logIn(session, event) },
            h("div", {}, h("h1", {}, "Log in to the cluster"), h("p.muted", {}, "hvcluster at ", location.host)),
            refusal ? errorBox("Not logged in", refusal)
                : session.hasEnded && alertBox("warning", "You were logged out", "Your access token has expired or was revoked."),
            h("div.field", {},
                h("label", { for: "token" }, "Access token"),
                h("input", {
                    id: "token", name: "token", type: "password", required: true, autocomplete: "current-password",
                    "aria-describedby": "token-help", onmount: (/** @type {HTMLElement} */ input) => input.focus(),
                }),
                h("small", { id: "token-help" }, prose("An administrator makes one with 'hvcluster access token add NAME --role ROLE'."))),
            h("button.button.primary", { type: "submit", disabled: busy }, "Log in")));
}

/** @param {RemoteSession} session */
export function logoutButton(session) {
    const logOut = () => session.logOut().then((error) => error && toast("error", `You are still logged in. ${error.text}`));
    return button("Log out", logOut, "link");
}
