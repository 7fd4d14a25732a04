// SPDX-License-Identifier: GPL-2.0-or-later
// Logging in and out where hvcluster-api serves the page. Under Cockpit there is no cockpit.session.
import { h, redraw } from "../lib/dom.js";
import { selectField, textField } from "../lib/form.js";
import { toast } from "../lib/toasts.js";
import { alertBox, button, prose } from "../lib/widgets.js";
import { setUpFactor } from "./account.js";
import { CODE, FOCUSED, PASSWORD, failureBox, submitted } from "./credentials.js";
import { brandView } from "./sidebar.js";

/** The ways of logging in that wait for an answer. A provider or directory that hangs must not hold up a token. */
const busy = { token: false, provider: false, password: false };
let wantsToken = false;
/** A form whose password was right, while the user looks up the code. @type {Record<string, string> | null} */
let awaitsCode = null;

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

/** @param {RemoteSession} session @param {Record<string, string>} values */
function submitToken(session, { token }) {
    // The hints of a bad token are for programs, and the form has its own.
    attempt(session, "token", () =>
        session.logIn(token.trim()).then((error) => (error?.code === "BAD_TOKEN" ? { ...error, hint: "" } : error)));
}

/** @param {RemoteSession} session @param {Record<string, string>} values */
function submitPassword(session, values) {
    const form = { source: session.hasUsers ? "local" : "ldap", ...awaitsCode, ...values };
    attempt(session, "password", async () => {
        const answer = await session.sendPassword(form);
        if (answer.needs_code) awaitsCode = form;
        if (answer.needs_setup) setUpFactor(session, form);
        return answer.user ? location.reload() : answer.error;
    });
}

function tokenFields() {
    const help = prose("An administrator makes one with 'hvcluster access token add NAME --role ROLE'.");
    return textField("token", "Access token", { ...PASSWORD, ...FOCUSED, help });
}

/** @param {RemoteSession} session */
function passwordFields({ hasUsers, directory }) {
    if (awaitsCode) return textField("code", "Code", { ...CODE, ...FOCUSED });
    return [
        textField("user", "User name", { required: true, autocomplete: "username", autocapitalize: "none", ...FOCUSED }),
        textField("password", "Password", PASSWORD),
        hasUsers && directory && selectField("source", "Account of", [["ldap", directory], ["local", "This cluster"]]),
    ];
}

/** @param {RemoteSession} session */
function otherWay(session) {
    const label = awaitsCode ? "Back" : wantsToken ? "Use a password" : "Use an access token";
    return button(label, () => {
        wantsToken = !awaitsCode && !wantsToken;
        awaitsCode = session.failure = null;
    }, "link", { key: "other" });
}

/** @param {RemoteSession} session */
export function loginView(session) {
    const { failure, provider } = session;
    const hasPasswords = Boolean(session.hasUsers || session.directory), byPassword = hasPasswords && !wantsToken;
    const onsubmit = (/** @type {SubmitEvent} */ event) => (byPassword ? submitPassword : submitToken)(session, submitted(event));
    if (session.isReturning) return h("main.login", { key: "returning" }, h("div.empty", { role: "status" }, "Logging in…"));
    return h("main.login", { key: "login" },
        h("form.card.stack", { onsubmit },
            brandView(location.host),
            h("h1", {}, "Log in to the cluster"),
            failure ? failureBox("Not logged in", failure)
                : session.hasEnded && alertBox("warning", "You were logged out",
                    `Your ${provider || hasPasswords ? "login or " : ""}access token has expired or was revoked.`),
            Boolean(provider) && !awaitsCode && button(`Log in with ${provider}`,
                () => attempt(session, "provider", session.logInAtProvider), "primary", { key: "provider", disabled: busy.provider }),
            byPassword ? passwordFields(session) : tokenFields(),
            h(`button.button.${provider && !awaitsCode ? "secondary" : "primary"}`,
                { key: "submit", type: "submit", disabled: byPassword ? busy.password : busy.token }, "Log in"),
            hasPasswords && otherWay(session)));
}

/** @param {RemoteSession} session */
export function logoutButton(session) {
    const logOut = () => session.logOut().then((error) => error && toast("error", `You are still logged in. ${error.text}`));
    return button("Log out", logOut, "link");
}
