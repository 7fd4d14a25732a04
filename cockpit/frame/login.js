// SPDX-License-Identifier: GPL-2.0-or-later
// Logging in and out where hvcluster-api serves the page. Under Cockpit there is no cockpit.session.
import { CliError } from "../lib/cli.js";
import { h, redraw } from "../lib/dom.js";
import { toast } from "../lib/toasts.js";
import { alertBox, button, errorBox, prose } from "../lib/widgets.js";

/** The ways of logging in that wait for an answer. A provider that hangs must not hold up a token. */
const busy = { token: false, provider: false };

/** @param {RemoteSession} session @param {keyof busy} way @param {() => Promise<RemoteError | void>} logIn */
async function attempt(session, way, logIn) {
    if (busy[way]) return;
    busy[way] = true;
    session.failure = null;
    redraw();
    session.failure = await logIn() ?? null;
    // The browser's Back button may bring this page back from the provider's.
    busy[way] = way === "token" && !session.failure;
    redraw();
}

/** @param {RemoteSession} session @param {SubmitEvent} event */
function submitToken(session, event) {
    const token = String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("token")).trim();
    event.preventDefault();
    // The hints of a bad token are for programs, and the form has its own.
    attempt(session, "token", () => session.logIn(token).then((error) => (error?.code === "BAD_TOKEN" ? { ...error, hint: "" } : error)));
}

/** @param {RemoteSession} session */
export function loginView(session) {
    const { failure, provider } = session;
    if (session.isReturning) return h("main.login", { key: "returning" }, h("div.empty", { role: "status" }, "Logging in…"));
    return h("main.login", { key: "login" },
        h("form.card.stack", { onsubmit: (/** @type {SubmitEvent} */ event) => submitToken(session, event) },
            h("div", {}, h("h1", {}, "Log in to the cluster"), h("p.muted", {}, "hvcluster at ", location.host)),
            failure ? errorBox("Not logged in", new CliError(failure.code, failure.text, failure.hint))
                : session.hasEnded && alertBox("warning", "You were logged out",
                    `Your ${provider && "login or "}access token has expired or was revoked.`),
            Boolean(provider) && button(`Log in with ${provider}`, () => attempt(session, "provider", session.logInAtProvider), "primary",
                { key: "provider", disabled: busy.provider }),
            h("div.field", { key: "token" },
                h("label", { for: "token" }, "Access token"),
                h("input", {
                    id: "token", name: "token", type: "password", required: true, autocomplete: "current-password",
                    "aria-describedby": "token-help", onmount: (/** @type {HTMLElement} */ input) => input.focus(),
                }),
                h("small", { id: "token-help" }, prose("An administrator makes one with 'hvcluster access token add NAME --role ROLE'."))),
            h(`button.button.${provider ? "secondary" : "primary"}`, { type: "submit", disabled: busy.token }, "Log in")));
}

/** @param {RemoteSession} session */
export function logoutButton(session) {
    const logOut = () => session.logOut().then((error) => error && toast("error", `You are still logged in. ${error.text}`));
    return button("Log out", logOut, "link");
}
