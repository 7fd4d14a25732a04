// SPDX-License-Identifier: GPL-2.0-or-later
// Where users change their own password and second factor. A change replaces the login, and so ends the page's
// queries. That is why this is a screen of its own and no dialog: the recovery codes must stay until the user has them.
import { h, redraw } from "../lib/dom.js";
import { textField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { alertBox, button, facts } from "../lib/widgets.js";
import { CODE, FOCUSED, PASSWORD, failureBox, submitted } from "./credentials.js";

/**
 * @typedef {object} Account
 * @property {RemoteSession} session
 * @property {Pick<RemoteUser, "user" | "source" | "second_factor" | "factor_required" | "recovery_codes">} user
 * @property {string} [password] of a user who cannot log in without setting a second factor up
 * @property {keyof TASKS | null} task
 * @property {PasswordAnswer} offer of a secret
 * @property {PasswordAnswer} answer to the task's form
 * @property {boolean} busy
 */

const QR_MARGIN = 4;
const NEW_PASSWORD = { ...PASSWORD, autocomplete: "new-password" };
const TASKS = {
    password: { title: "Change password", done: "Your password is changed" },
    on: { title: "Set up second factor", done: "Your second factor is set up" },
    off: { title: "Remove second factor", done: "Your second factor is removed" },
};

/** @type {Account | null} */
let current = null;

/** @param {RemoteSession} session */
export function accountButton(session) {
    const { user } = session;
    const open = () => user && (current = { session, user, task: null, offer: {}, answer: {}, busy: false });
    return (user?.source === "local" || user?.source === "ldap") && button("Account", open, "link");
}

/**
 * For a user whose password was right, and whose role requires a second factor.
 * @param {RemoteSession} session @param {Record<string, string>} form
 */
export function setUpFactor(session, { user: name, source, password }) {
    const user = { user: name, source, second_factor: false, factor_required: true, recovery_codes: 0 };
    current = { session, user, password, task: null, offer: {}, answer: {}, busy: false };
    begin(current, "on");
}

/** @param {Account} account @param {Account["task"]} task */
async function begin(account, task) {
    Object.assign(account, { task, answer: {} });
    if (task !== "on" || account.offer.secret) return;
    const { user, source } = account.user;
    account.offer = await account.session.sendPassword({ user, source, second_factor: "offer" });
    account.answer = { error: account.offer.error };
    redraw();
}

/** @param {Account} account @param {Record<string, string>} values */
async function send(account, { again, ...form }) {
    if (account.busy) return;
    if (again !== form.new_password) {
        account.answer = { error: { code: "BAD_INPUT", text: "The two new passwords differ.", hint: "" } };
        return;
    }
    if (account.task === "on") form.secret = account.offer.secret ?? "";
    if (account.task !== "password") form.second_factor = account.task ?? "";
    account.busy = true;
    const { user, source } = account.user;
    account.answer = await account.session.sendPassword({ user, source, password: account.password ?? "", ...form });
    if (account.answer.needs_setup) location.reload();
    if (account.answer.needs_code) account.user = { ...account.user, second_factor: true };
    account.busy = false;
    redraw();
}

/** Black on white also in the dark theme, since some apps read nothing else. @param {string[]} rows */
function qrView(rows) {
    const size = rows.length + 2 * QR_MARGIN;
    const square = (/** @type {number} */ x, /** @type {number} */ y) => `M${x + QR_MARGIN} ${y + QR_MARGIN}h1v1h-1z`;
    const d = rows.flatMap((row, y) => [...row].map((bit, x) => (bit === "1" ? square(x, y) : ""))).join("");
    return h("svg.qr", { viewBox: `0 0 ${size} ${size}`, role: "img", "aria-label": "QR code of the key", "shape-rendering": "crispEdges" },
        h("rect", { width: size, height: size, fill: "#fff" }), h("path", { d, fill: "#000" }));
}

/** @param {Account} account */
function taskFields({ task, user, offer, password }) {
    const help = password ? "An administrator gives you this one-time code." : "Only if an administrator has given you one.";
    return [
        Boolean(password) && alertBox("info", "Your role requires a second factor", "Set it up now to log in."),
        task === "on" && offer.secret && h("div.stack", { key: "offer" },
            h("p", {}, "Scan this with an authenticator app, or type the key into it."),
            qrView(offer.qr ?? []),
            textField("key", "Key", { value: offer.secret, readonly: true, name: null })),
        !password && textField("password", "Current password", { ...PASSWORD, ...task !== "on" && FOCUSED }),
        task === "on" && textField("setup_code", "Setup code", { required: Boolean(password), autocomplete: "off", help }),
        task === "password" && [
            textField("new_password", "New password", NEW_PASSWORD),
            textField("again", "New password again", NEW_PASSWORD),
        ],
        task === "on" ? textField("code", "Code", { ...CODE, help: "The six digits that the app shows now." })
            : user.second_factor && textField("code", "Code", CODE),
    ];
}

/** @param {Account} account */
function overview(account) {
    const { second_factor: has, recovery_codes: left, factor_required: required, source } = account.user;
    const start = (/** @type {keyof TASKS} */ task) => button(TASKS[task].title, () => begin(account, task));
    return [
        facts([["Second factor", has ? `On, with ${count(left, "recovery code")} left` : "Off"]]),
        has && h("p.muted", {}, required
            ? "Your role requires it. For a new device or new recovery codes, ask an administrator for a reset."
            : "For a new device or new recovery codes, remove the second factor and set it up again."),
        source === "local" && start("password"),
        !(has && required) && start(has ? "off" : "on"),
        button("Back", () => (current = null), "link"),
    ];
}

/** @param {Account} account @param {keyof TASKS} task */
function taskView(account, task) {
    const { user, error, recovery_codes: codes } = account.answer;
    if (user) {
        return [
            alertBox("ok", TASKS[task].done, "Your other logins have ended."),
            codes && h("p", {}, "Keep these recovery codes in a safe place; they are not shown again. Each replaces the app's code once."),
            codes && h("ul.recovery-codes", { "aria-label": "Recovery codes" }, codes.map((code) => h("li", {}, h("code", {}, code)))),
            button("Continue", () => location.reload(), "primary", { key: "continue" }),
        ];
    }
    return [
        error && failureBox("Not changed", error),
        taskFields(account),
        h("button.button.primary", { key: "submit", type: "submit", disabled: account.busy }, TASKS[task].title),
        button("Cancel", () => (account.password ? (current = null) : begin(account, null)), "link",
            { key: "cancel", disabled: account.busy }),
    ];
}

/** Null unless the user has opened it. */
export function accountView() {
    const account = current;
    return account && h("main.login", { key: "account" },
        h("form.card.stack", { key: account.task ?? "", onsubmit: (/** @type {SubmitEvent} */ event) => send(account, submitted(event)) },
            h("h1", {}, `Account of ${account.user.user}`),
            account.task ? taskView(account, account.task) : overview(account)));
}
