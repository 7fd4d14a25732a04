// SPDX-License-Identifier: GPL-2.0-or-later
// The card Directory: `hvcluster access directory`. proto/login.proto explains the keys.
import { SECRET } from "../backups/safety.js";
import { confirmAction } from "../lib/actions.js";
import { run } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { selectField, textArea, textField } from "../lib/form.js";
import { duration } from "../lib/format.js";
import { may, query } from "../lib/store.js";
import { button, card, facts, loaded } from "../lib/widgets.js";
import { grantsFact, secretAndCa, validField } from "./logins.js";

/**
 * @typedef {{
 *   urls: string[], kind: string, ca: string, base_dn: string, group_base: string, bind_dn: string, user_attribute: string,
 *   user_filter: string, valid_s: number, title: string, primary_group: boolean, timeout_s: number
 * }} Directory
 */

const KINDS = [["ad", "Active Directory"], ["ldap", "Another LDAP server"]];
const PRIMARY_GROUP = [["off", "Does not count"], ["on", "Counts for grants"]];

/** The names are those of the options. @param {Directory} old */
function fields(old) {
    return h("div.vm-form", {},
        selectField("kind", "Kind", KINDS, { value: old.kind }),
        textField("title", "Name on the login screen", { value: old.title }),
        textField("url", "Servers", {
            required: true, value: old.urls.join(" "), placeholder: "ldaps://dc1.example.org",
            help: "Separated by spaces. ldap:// uses StartTLS.",
        }),
        textField("base", "Base DN", { required: true, value: old.base_dn, placeholder: "dc=example,dc=org" }),
        textField("bind-dn", "Bind DN", { value: old.bind_dn, placeholder: "Anonymous" }),
        textField("secret", "Bind password", { ...SECRET, required: false, placeholder: old.bind_dn ? "Unchanged" : null }),
        textField("group-base", "Base DN of groups", { value: old.group_base, placeholder: "The base DN" }),
        textField("user-attribute", "User name attribute", { value: old.user_attribute, placeholder: "sAMAccountName, or uid" }),
        textField("user-filter", "User filter", { value: old.user_filter, placeholder: "None" }),
        selectField("primary-group", "Primary group", PRIMARY_GROUP, {
            value: old.primary_group ? "on" : "off", help: "Only in Active Directory, where it is usually Domain Users.",
        }),
        textField("server-timeout", "Time limit of a request", { value: old.timeout_s ? `${old.timeout_s}s` : "", placeholder: "3s" }),
        validField(old.valid_s),
        textArea("ca", "The directory's CA", { value: old.ca, help: "As PEM. Empty: the CAs that the hosts trust." }));
}

/** The options' words for an empty field. @type {Record<string, string>} */
const IF_EMPTY = { "bind-dn": "none", "group-base": "auto", "user-attribute": "auto", "user-filter": "none", "server-timeout": "3s" };

/** @param {Directory} shown */
function edit(shown) {
    openEdit({
        title: shown.urls.length ? "Change the directory" : "Set up a directory",
        label: "Save",
        wide: true,
        of: shown,
        source: shown.urls.length ? { read: { verb: "access directory show" }, find: ({ directory }) => directory } : undefined,
        body: (_, old) => fields(old),
        command({ secret, ca, url, ...texts }, old) {
            const { options, input } = secretAndCa("bind-password-file", secret, ca, old.ca);
            const given = Object.entries(texts).map(([option, text]) => [option, text.trim() || IF_EMPTY[option]]);
            return {
                verb: "access directory set", options: { ...Object.fromEntries(given), url: url.trim().split(/[\s,]+/), ...options }, input,
            };
        },
    });
}

function lookUp() {
    openDialog({
        title: "Look up a user",
        label: "Look up",
        body: () => textField("name", "User name", { required: true }),
        async submit({ name }) {
            /** @type {{user: string, aliases: string[], groups: string[], notices?: {text: string}[]}} */
            const { user, aliases, groups, notices = [] } = await run({ verb: "access directory lookup", args: [name.trim()] }, true);
            const rows = groups.length ? groups.map((group) => h("div", {}, group)) : "none";
            const warnings = notices.length ? notices.map(({ text }) => h("div", {}, text)) : "";
            const names = [user, ...aliases].join(", ");
            openDialog({ title: "Found in the directory", body: () => facts([["User", names], ["Warnings", warnings], ["Groups", rows]]) });
        },
    });
}

function remove() {
    confirmAction({
        title: "Remove the directory",
        text: "The logins of its users end at once. The grants of its users and groups are kept.",
        label: "Remove",
        command: { verb: "access directory remove" },
    });
}

/** @param {{directory: Directory, grants: number}} shown */
function directoryFacts({ directory: d, grants }) {
    if (!d.urls.length) return facts([["Directory", "None. With Active Directory or LDAP, users keep their usual passwords."]]);
    return facts([
        ["Directory", `${d.title}, ${d.urls.join(", ")}`],
        ["Base DN", d.base_dn],
        ["Base DN of groups", d.group_base],
        ["Searches as", d.bind_dn || "anonymous"],
        ["A login lasts", duration(d.valid_s * 1000)],
        ["Grants", grantsFact(grants)],
    ]);
}

export function directoryCard() {
    /** @type {import("../lib/store.js").Answer<{directory: Directory, grants: number}>} */
    const answer = query({ verb: "access directory show" });
    const directory = answer.data?.directory;
    const actions = directory && may("access directory set") && (directory.urls.length
        ? [button("Look up user", lookUp), button("Change directory", () => edit(directory)), button("Remove directory", remove)]
        : button("Set up directory", () => edit(directory)));
    return card("Directory", loaded(answer, directoryFacts), actions);
}
