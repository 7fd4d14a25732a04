// SPDX-License-Identifier: GPL-2.0-or-later
// The cards Single sign-on and Logins: `hvcluster access provider` and `access login`. proto/login.proto explains the keys.
import { SECRET } from "../backups/safety.js";
import { confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { textArea, textField } from "../lib/form.js";
import { count, dateTime, duration } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, button, card, facts, iconText, loaded } from "../lib/widgets.js";

/**
 * @typedef {{
 *   issuer: string, client_id: string, ca: string, user_claim: string, groups_claim: string, scopes: string, valid_s: number, title: string
 * }} Provider
 */
/** @typedef {{provider: Provider, grants: number, redirect_uris: string[]}} Shown */
/** @typedef {{id: string, user: string, groups: string[], created_wall_ms: number, expires_wall_ms: number}} Login */

const MOST_ROWS = 200;

/** The names are those of the options. An empty field keeps the present value, or gives the default. @param {Provider} old */
function fields(old) {
    const known = Boolean(old.issuer);
    const present = (/** @type {string} */ value, /** @type {string} */ preset) => (known ? { value } : { placeholder: preset });
    return [
        known && h("p", {}, "Another issuer, client or claim ends all logins."),
        h("div.vm-form", {},
            textField("issuer", "Issuer", { required: true, ...present(old.issuer, "https://id.example.org") }),
            textField("title", "Name on the login screen", present(old.title, "single sign-on")),
            textField("client-id", "Client ID", { required: true, value: old.client_id }),
            textField("secret", "Client secret", { ...SECRET, required: !known, placeholder: known ? "Unchanged" : null }),
            textField("user-claim", "Claim of the user's name", present(old.user_claim, "email")),
            textField("groups-claim", "Claim of the groups", present(old.groups_claim || "none", "groups")),
            textField("scopes", "Scopes", present(old.scopes.replaceAll(" ", ",") || "auto", "auto")),
            textField("valid", "A login lasts", present(old.valid_s % 3600 ? `${old.valid_s}s` : `${old.valid_s / 3600}h`, "8h")),
            textArea("ca", "The provider's CA", { value: old.ca, help: "As PEM. Empty: the CAs that the hosts trust." })),
    ];
}

/** @param {Provider} old */
function edit(old) {
    const title = old.issuer ? "Change single sign-on" : "Set up single sign-on";
    openDialog({
        title,
        label: "Save",
        wide: true,
        body: () => fields(old),
        submit: ({ secret, ca, ...texts }) => submit(title, {
            verb: "access provider set",
            options: {
                ...Object.fromEntries(Object.entries(texts).map(([option, text]) => [option, text.trim()])),
                "client-secret-file": secret && "-",
                "ca-file": ca !== old.ca && (ca.trim() ? "-" : "none"),
            },
            input: (secret && `${secret}\n`) + (ca === old.ca ? "" : ca),
        }),
    });
}

function remove() {
    confirmAction({
        title: "Remove single sign-on",
        text: "All logins through the provider end at once. Tokens go on working, and the grants of users and groups are kept.",
        label: "Remove",
        command: { verb: "access provider remove" },
    });
}

/** @param {Shown} shown */
function providerFacts({ provider, grants, redirect_uris: uris }) {
    const { issuer } = provider;
    const grantsLink = h("a", { href: href(["projects"]) }, grants ? `${grants} of users and groups` : "None, so nobody can log in");
    return facts([
        ["Provider", issuer ? `${provider.title}, ${issuer}` : "None. With OpenID Connect, users log in to this page without a token."],
        ["Client ID", provider.client_id],
        ["Claims", [provider.user_claim, provider.groups_claim].filter(Boolean).join(", ")],
        ["A login lasts", issuer && duration(provider.valid_s * 1000)],
        ["Grants", issuer && (grants ? grantsLink : iconText("warning", grantsLink))],
        ["Redirect URIs", [
            h("div.row", {}, uris.map((uri) => h("code", {}, uri))),
            h("small", {}, "Register at the provider those at which users open the page."),
        ]],
    ]);
}

/** @param {string} label @param {string} name a login's id, or a user */
function endItem(label, name) {
    const text = "The user can log in again, unless the provider or the lack of a grant prevents it.";
    const run = () => confirmAction({ title: label, text, label: "End", command: { verb: "access login remove", args: [name] } });
    return may("access login remove") && { label, danger: true, run };
}

/** @type {import("../lib/table.js").Column<Login>[]} */
const COLUMNS = [
    { title: "User", sort: ({ user }) => user, cell: ({ user }) => h("strong", {}, user) },
    { title: "Groups", cell: ({ groups }) => groups.join(", ") },
    { title: "Began", sort: (login) => -login.created_wall_ms, cell: (login) => ago(login.created_wall_ms) },
    { title: "Expires", class: "wide-only", cell: (login) => dateTime(login.expires_wall_ms) },
    {
        title: "Actions",
        class: "actions",
        cell: ({ id, user }) =>
            menu(`Actions for login ${id}`, [endItem("End this login", id), endItem(`End all logins of ${user}`, user)]),
    },
];

function loginsCard() {
    return card("Logins", loaded(query({ verb: "access login list" }), ({ logins: rows }) => [
        table({ label: "Logins", columns: COLUMNS, rows, key: ({ id }) => id, limit: MOST_ROWS, empty: "Nobody is logged in." }),
        rows.length > MOST_ROWS && h("p.muted", {}, `And ${count(rows.length - MOST_ROWS, "more login")}.`),
    ]));
}

export function providerCards() {
    /** @type {import("../lib/store.js").Answer<Shown>} */
    const answer = query({ verb: "access provider show" });
    const provider = answer.data?.provider;
    const actions = provider && may("access provider set") && (provider.issuer
        ? [button("Change", () => edit(provider)), button("Remove", remove)]
        : button("Set up", () => edit(provider)));
    return [card("Single sign-on", loaded(answer, providerFacts), actions), provider?.issuer && may("access login list") && loginsCard()];
}
