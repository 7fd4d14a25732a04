// SPDX-License-Identifier: GPL-2.0-or-later
// The card Second factors: `hvcluster access factor`, and the setting second_factor. proto/login.proto explains the keys.
import { confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { selectField, textField } from "../lib/form.js";
import { count, dateTime } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { button, card, facts, loaded } from "../lib/widgets.js";

/**
 * @typedef {{
 *   id: string, who: string, second_factor: boolean, recovery_codes: number, by_setup_code: boolean, code_expires_wall_ms: number
 * }} Factor
 */

export const RESET_TEXT = "The user's logins end. If a second factor is required, the user then needs a setup code to log in.";
const MOST_ROWS = 200;
const ROLES = [
    ["off", "Nobody"],
    ["administrator", "Administrators"],
    ["owner", "Administrators and owners"],
    ["operator", "Administrators, owners and operators"],
    ["viewer", "Every role"],
];

/** @param {string} value */
function editRequirement(value) {
    openDialog({
        title: "Require a second factor",
        label: "Save",
        body: () => [
            selectField("role", "Required of", ROLES, { value }),
            h("p", {}, "Logins with these roles end unless they have a second factor, also your own. " +
                "Their users then need a setup code. Access tokens, single sign-on and Cockpit are exempt."),
        ],
        command: ({ role }) => ({ verb: "set", args: ["second_factor", role] }),
    });
}

/** @param {string} who */
function makeCode(who) {
    const title = "Make a setup code";
    openDialog({
        title,
        label: "Make code",
        body: () => [
            textField("who", "User", { required: true, value: who, placeholder: "ldap-user:alice, or local:alice" }),
            textField("valid", "Valid for", { placeholder: "3d" }),
        ],
        command: (values) => ({ verb: "access factor setup-code", args: [values.who.trim()], options: { valid: values.valid.trim() } }),
        async submit(_, command) {
            const made = await submit(title, command);
            const help = "Copy it now: it is not shown again. Give it to the user by another way than the password.";
            openDialog({
                title: `Setup code of ${made.who}`,
                body: () => textField("made", "Setup code", { value: made.setup_code, readonly: true, help }),
            });
        },
    });
}

/** @param {Factor} user */
function actions({ id, who, second_factor: has, code_expires_wall_ms: expires }) {
    const label = has ? "Reset second factor" : "Withdraw setup code";
    const text = has ? RESET_TEXT : "The code no longer works.";
    const reset = () => confirmAction({ title: `${label}: ${who}`, text, label, command: { verb: "access factor reset", args: [id] } });
    return may("access factor reset") && menu(`Actions for second factor of ${who}`, [
        !has && { label: "Make setup code", run: () => makeCode(who) },
        (has || expires > 0) && { label, danger: true, run: reset },
    ]);
}

/** @param {Factor} user */
function state({ second_factor: has, recovery_codes: left, code_expires_wall_ms: expires }) {
    if (has) return `yes, ${count(left, "recovery code")}`;
    return expires ? `no; has a setup code until ${dateTime(expires)}` : "no";
}

/** @type {import("../lib/table.js").Column<Factor>[]} */
const COLUMNS = [
    { title: "User", sort: ({ who }) => who, cell: ({ who }) => h("strong", {}, who) },
    { title: "Second factor", cell: state },
    { title: "Set up with", class: "wide-only", cell: (user) => user.second_factor && (user.by_setup_code ? "setup code" : "password") },
    { title: "Actions", class: "actions", cell: actions },
];

export function factorsCard() {
    /** @type {import("../lib/store.js").Answer<{users: Factor[], required: string}>} */
    const answer = query({ verb: "access factor list" });
    const required = answer.data?.required;
    return card("Second factors",
        loaded(answer, ({ users: rows }) => [
            facts([["Required of", ROLES.find(([role]) => role === required)?.[1] ?? required]]),
            table({ label: "Second factors", columns: COLUMNS, rows, key: ({ id }) => id, limit: MOST_ROWS, empty: "Nobody has one." }),
            rows.length > MOST_ROWS && h("p.muted", {}, `And ${count(rows.length - MOST_ROWS, "more user")}.`),
        ]),
        required && may("access factor setup-code") &&
            [button("Change requirement", () => editRequirement(required)), button("Make setup code", () => makeCode(""))]);
}
