// SPDX-License-Identifier: GPL-2.0-or-later
// The card Users: `hvcluster access user`. proto/login.proto explains the keys.
import { SECRET } from "../backups/safety.js";
import { confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { textField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, badge, button, card, loaded } from "../lib/widgets.js";
import { scopeFields, scopeOf } from "../projects/scope.js";
import { RESET_TEXT } from "./factors.js";
import { validField } from "./logins.js";

/**
 * @typedef {{
 *   name: string, note: string, disabled: boolean, second_factor: boolean, recovery_codes: number, valid_s: number, grants: number,
 *   role: string, login_wall_ms: number
 * }} User
 */

/** @param {string} name @param {string} password */
function showPassword(name, password) {
    const help = "Copy it now: it is not shown again. The user can change it under Account.";
    openDialog({ title: `Password of ${name}`, body: () => textField("made", "Password", { value: password, readonly: true, help }) });
}

function add() {
    const title = "Add user";
    openDialog({
        title,
        label: "Add",
        body: (values) => [
            textField("name", "Name", { required: true }),
            textField("note", "Note", { placeholder: "Such as the full name" }),
            textField("password", "Password", { ...SECRET, required: false, help: "Empty: the cluster makes one, and shows it once." }),
            scopeFields(values, "cluster", [["none", "Nothing, until the user gets grants"]]),
        ],
        command(values) {
            const { name, note, password, role } = values;
            const options = { role, ...scopeOf(values), note: note.trim(), "password-file": password && "-" };
            return { verb: "access user add", args: [name.trim()], options, input: password };
        },
        async submit(_, command) {
            const added = await submit(title, command);
            if (added.password) showPassword(added.name, added.password);
        },
    });
}

/** @param {User} user */
function edit(user) {
    const { name } = user;
    openEdit({
        title: `Change user ${name}`,
        label: "Save",
        of: user,
        source: listed("access user list", "users", name),
        body: (_, { note, valid_s: validS }) => [textField("note", "Note", { value: note }), validField(validS)],
        command: (values) => ({
            verb: "access user set", args: [name], options: { note: values.note.trim() || "none", valid: values.valid.trim() },
        }),
    });
}

/** @param {User} user */
function resetPassword({ name }) {
    openDialog({
        title: `Reset password of ${name}`,
        label: "Reset",
        body: () => [h("p", {}, "The user's logins end."), textField("password", "New password", SECRET)],
        command: ({ password }) => ({ verb: "access user set", args: [name], options: { "password-file": "-" }, input: password }),
    });
}

/** @param {User} user */
function actions(user) {
    const { name, disabled } = user;
    /** @param {string} label @param {string} text @param {string} [flag] of `set`; default: the user is removed */
    const ask = (label, text, flag) => {
        const command = { verb: `access user ${flag ? "set" : "remove"}`, args: [name], options: flag ? { [flag]: true } : {} };
        return { label, danger: !flag, run: () => confirmAction({ title: `${label}: ${name}`, text, label, command }) };
    };
    return may("access user set") && menu(`Actions for user ${name}`, [
        { label: "Change", run: () => edit(user) },
        { label: "Reset password", run: () => resetPassword(user) },
        user.second_factor && ask("Remove second factor", RESET_TEXT, "no-second-factor"),
        disabled ? ask("Enable", "The user can log in again.", "enable")
            : ask("Disable", "The user's logins end, and new ones are refused. The grants are kept.", "disable"),
        ask("Remove", "The user's logins end, and the user's grants are removed."),
    ]);
}

/** @param {User} user */
function roleCell({ name, role, grants }) {
    const link = h("a", { href: href(["projects"], { search: `local:${name}` }) }, grants ? count(grants, "grant") : "no grant");
    return role === "none" ? link : role;
}

/** @type {import("../lib/table.js").Column<User>[]} */
const COLUMNS = [
    {
        title: "User",
        sort: ({ name }) => name,
        cell: ({ name, disabled }) => [h("strong", {}, name), " ", disabled && badge("warning", "disabled")],
    },
    { title: "Role", cell: roleCell },
    { title: "Second factor", cell: (user) => (user.second_factor ? `yes, ${count(user.recovery_codes, "recovery code")}` : "no") },
    { title: "Last login", class: "wide-only", cell: ({ login_wall_ms: ms }) => (ms ? ago(ms) : "never") },
    { title: "Note", class: "wide-only", cell: ({ note }) => note },
    { title: "Actions", class: "actions", cell: actions },
];

export function usersCard() {
    /** @type {import("../lib/store.js").Answer<{users: User[]}>} */
    const answer = query({ verb: "access user list" });
    const empty = "No users. A user logs in to this page with a password, and may add a second factor.";
    return card("Users",
        loaded(answer, ({ users: rows }) => table({ label: "Users", columns: COLUMNS, rows, key: ({ name }) => name, empty })),
        may("access user add") && button("Add user", add, "primary"));
}
