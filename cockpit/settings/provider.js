// SPDX-License-Identifier: GPL-2.0-or-later
// The card Single sign-on: `hvcluster access provider`. proto/login.proto explains the keys.
import { SECRET } from "../backups/safety.js";
import { confirmAction } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { textArea, textField } from "../lib/form.js";
import { duration } from "../lib/format.js";
import { may, query } from "../lib/store.js";
import { button, card, facts, loaded } from "../lib/widgets.js";
import { grantsFact, secretAndCa, validField } from "./logins.js";

/**
 * @typedef {{
 *   issuer: string, client_id: string, ca: string, user_claim: string, groups_claim: string, scopes: string, valid_s: number, title: string
 * }} Provider
 */
/** @typedef {{provider: Provider, grants: number, redirect_uris: string[]}} Shown */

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
            validField(old.valid_s),
            textArea("ca", "The provider's CA", { value: old.ca, help: "As PEM. Empty: the CAs that the hosts trust." })),
    ];
}

/** @param {Provider} shown */
function edit(shown) {
    openEdit({
        title: shown.issuer ? "Change single sign-on" : "Set up single sign-on",
        label: "Save",
        wide: true,
        of: shown,
        source: shown.issuer ? { read: { verb: "access provider show" }, find: ({ provider }) => provider } : undefined,
        body: (_, old) => fields(old),
        command({ secret, ca, ...texts }, old) {
            const { options, input } = secretAndCa("client-secret-file", secret, ca, old.ca);
            const given = Object.entries(texts).map(([option, text]) => [option, text.trim()]);
            return { verb: "access provider set", options: { ...Object.fromEntries(given), ...options }, input };
        },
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
    return facts([
        ["Provider", issuer ? `${provider.title}, ${issuer}` : "None. With OpenID Connect, users log in to this page without a token."],
        ["Client ID", provider.client_id],
        ["Claims", [provider.user_claim, provider.groups_claim].filter(Boolean).join(", ")],
        ["A login lasts", issuer && duration(provider.valid_s * 1000)],
        ["Grants", issuer && grantsFact(grants)],
        ["Redirect URIs", [
            h("div.row", {}, uris.map((uri) => h("code", {}, uri))),
            h("small", {}, "Register at the provider those at which users open the page."),
        ]],
    ]);
}

export function providerCard() {
    /** @type {import("../lib/store.js").Answer<Shown>} */
    const answer = query({ verb: "access provider show" });
    const provider = answer.data?.provider;
    const actions = provider && may("access provider set") && (provider.issuer
        ? [button("Change", () => edit(provider)), button("Remove", remove)]
        : button("Set up", () => edit(provider)));
    return card("Single sign-on", loaded(answer, providerFacts), actions);
}
