// SPDX-License-Identifier: GPL-2.0-or-later
// The cards Remote API and Access tokens: `hvcluster api` and `hvcluster access token`.
import { confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { checkField, textField } from "../lib/form.js";
import { dateTime } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, button, card, facts, iconText, loaded } from "../lib/widgets.js";
import { scopeFields, scopeOf } from "../projects/scope.js";
import { directoryCard } from "./directory.js";
import { factorsCard } from "./factors.js";
import { loginsCard } from "./logins.js";
import { providerCard } from "./provider.js";
import { usersCard } from "./users.js";

/**
 * @typedef {object} Api
 * @property {{enabled: boolean, port: number, address: string, names: string[], proxies: string[], certificate_file: string}} settings
 * @property {{name: string, problem: string}[]} hosts
 * @property {string} holder
 * @property {string[]} urls
 * @property {string} ca_fingerprint
 */
/**
 * @typedef {object} Token
 * @property {string} name
 * @property {string} role
 * @property {boolean} guest_admin
 * @property {boolean} redfish_list
 * @property {number} expires_wall_ms
 * @property {number} grace_wall_ms
 * @property {boolean} expired
 * @property {boolean} expiring
 * @property {string} created_by
 */

const VALID_HELP = "A time such as 12h or 30d, or unlimited.";

/** @param {string} typed */
function listOf(typed) {
    return (typed.trim() || "none").split(/[\s,]+/);
}

/** @param {Api["settings"]} shown */
function edit(shown) {
    openEdit({
        title: shown.enabled ? "Change the remote API" : "Enable the remote API",
        label: shown.enabled ? "Save" : "Enable",
        of: shown,
        source: shown.enabled ? { read: { verb: "api show" }, find: (api) => api } : undefined,
        lists: { names: ", ", proxies: ", " },
        body: (_, old) => [
            textField("address", "Address of the cluster", {
                value: old.address, placeholder: "192.0.2.10/24", help: "Optional. A free address, which one healthy host has at a time.",
            }),
            textField("names", "Further DNS names", { value: old.names.join(" "), placeholder: "cluster.example.org" }),
            textField("proxies", "Trusted proxies", {
                value: old.proxies.join(" "), placeholder: "192.0.2.5", help: "Optional. Addresses or subnets of nginx or HAProxy.",
            }),
            textField("port", "Port", { required: true, value: String(old.port) }),
        ],
        command: ({ address, names, proxies, port }, old) => ({
            verb: shown.enabled ? "api set" : "api enable",
            options: {
                address: address.trim() || "none", name: listOf(names), port: port.trim(),
                // Only if it has changed: the cluster refuses the option during an upgrade.
                ...(proxies.trim() !== old.proxies.join(" ") && { "trusted-proxy": listOf(proxies) }),
            },
        }),
    });
}

function disable() {
    confirmAction({
        title: "Disable the remote API",
        text: "Every remote client loses its connection, and so does this page unless it runs in Cockpit. The tokens are kept.",
        label: "Disable",
        command: { verb: "api disable" },
    });
}

/** @param {Api} api */
function apiFacts({ settings, hosts, holder, urls, ca_fingerprint: fingerprint }) {
    if (!settings.enabled) return facts([["State", "Disabled"]]);
    const problems = hosts.filter(({ problem }) => problem);
    return facts([
        ["State", badge("ok", "enabled")],
        ["URLs", urls.map((url) => h("div", {}, h("a", { href: url, target: "_blank", rel: "noopener" }, url)))],
        ["Address", settings.address && `${settings.address}, ${holder ? `now on ${holder}` : "which no host can hold"}`],
        ["Trusted proxies", settings.proxies.join(", ")],
        ["Certificate", settings.certificate_file],
        ["SHA-256 of the CA", !settings.certificate_file && h("code", {}, fingerprint.replaceAll(":", " "))],
        ["Problems", problems.length > 0 && problems.map(({ name, problem }) => h("div", {}, iconText("warning", `${name}: ${problem}`)))],
    ]);
}

/** @param {string} name @param {string} token */
function showToken(name, token) {
    openDialog({
        title: `Token ${name}`,
        wide: true,
        body: () => textField("token", "Token", { value: token, readonly: true, help: "Copy it now: it is not shown again." }),
    });
}

function addToken() {
    const title = "Add access token";
    openDialog({
        title,
        label: "Add",
        body: (values) => [
            textField("name", "Name", { required: true }),
            scopeFields(values, "cluster", [["none", "Nothing, until it gets grants"]]),
            textField("valid", "Valid for", { required: true, value: "90d", help: VALID_HELP }),
            values.scope === "cluster" && checkField("guests", "May use consoles and run programs in guests"),
            checkField("lists", "Redfish lists all of its VMs (for Ansible and sushy, never for fence_redfish)"),
        ],
        command(values) {
            const { name, role = "none", valid, guests, lists } = values;
            const options = {
                role, ...scopeOf(values), valid: valid.trim(), "guest-admin": Boolean(guests), ...(lists && { "redfish-list": "on" }),
            };
            return { verb: "access token add", args: [name.trim()], options };
        },
        submit: async ({ name }, command) => showToken(name.trim(), (await submit(title, command)).token),
    });
}

/** @param {Token} token */
function extend({ name }) {
    openDialog({
        title: `Extend token ${name}`,
        label: "Extend",
        body: () => textField("valid", "Valid from now for", { required: true, value: "90d", help: `${VALID_HELP} The secret stays.` }),
        command: ({ valid }) => ({ verb: "access token set", args: [name], options: { valid: valid.trim() } }),
    });
}

/** @param {Token} token */
function rotate({ name }) {
    const title = `Rotate token ${name}`;
    openDialog({
        title,
        label: "Rotate",
        body: () => [
            h("p", {}, "The token gets a new secret, and keeps its role and grants."),
            textField("grace", "The former secret works for another", {
                required: true, value: "1h", help: "Time to hand out the new secret. With 0 the former one expires at once.",
            }),
            textField("valid", "Valid from now for", { help: `${VALID_HELP} Empty: as long as before.` }),
        ],
        command({ grace, valid }) {
            const options = { ...(grace.trim() !== "0" && { grace: grace.trim() }), ...(valid.trim() && { valid: valid.trim() }) };
            return { verb: "access token rotate", args: [name], options };
        },
        submit: async (_, command) => showToken(name, (await submit(title, command)).token),
    });
}

/** @param {Token} token */
function switchRedfishList({ name, redfish_list: lists }) {
    confirmAction({
        title: `Redfish for token ${name}`,
        text: lists
            ? "Ansible and sushy will no longer find the token's VMs, if it has several."
            : "Ansible and sushy will find the token's VMs. Do not give the token to fence_redfish, which could then switch the wrong VM.",
        label: lists ? "Stop listing" : "List all VMs",
        command: { verb: "access token set", args: [name], options: { "redfish-list": lists ? "off" : "on" } },
    });
}

/** @param {Token} token */
function revoke({ name }) {
    confirmAction({
        title: `Revoke token ${name}`,
        text: "Its requests are refused at once. Operations that it has begun go on.",
        label: "Revoke",
        command: { verb: "access token remove", args: [name] },
    });
}

/** @param {number} wallMs */
function endText(wallMs) {
    return wallMs ? dateTime(wallMs) : "never";
}

/** @param {Token} token */
function expiryCell({ expired, expiring, expires_wall_ms: ms, grace_wall_ms: graceMs }) {
    if (expired) return badge("warning", "expired");
    return [
        h("div", {}, expiring ? iconText("warning", `soon: ${endText(ms)}`) : endText(ms)),
        graceMs > 0 && h("div", { class: "muted" }, `former secret: ${dateTime(graceMs)}`),
    ];
}

/** @param {Token} token */
function roleCell({ name, role, guest_admin: guests }) {
    if (role === "none") return h("a", { href: href(["projects"], { search: `token:${name}` }) }, "by its grants");
    return `${role}${guests ? ", guests" : ""}`;
}

/** @type {import("../lib/table.js").Column<Token>[]} */
const COLUMNS = [
    { title: "Token", cell: ({ name }) => h("strong", {}, name) },
    { title: "Role", cell: roleCell },
    { title: "Expires", cell: expiryCell },
    { title: "Made by", class: "wide-only", cell: (token) => token.created_by },
    {
        title: "Actions",
        class: "actions",
        cell: (token) => menu(`Actions for token ${token.name}`, [
            may("access token set") && { label: "Extend", run: () => extend(token) },
            may("access token rotate") && { label: "Rotate", run: () => rotate(token) },
            may("access token set") && {
                label: token.redfish_list ? "Stop listing VMs in Redfish" : "List all VMs in Redfish", run: () => switchRedfishList(token),
            },
            may("access token remove") && { label: "Revoke", danger: true, run: () => revoke(token) },
        ]),
    },
];

function tokensCard() {
    /** @type {import("../lib/store.js").Answer<{tokens: Token[]}>} */
    const answer = query({ verb: "access token list" });
    const empty = "No tokens. Programs log in with them.";
    return card("Access tokens",
        loaded(answer, ({ tokens: rows }) => table({ label: "Access tokens", columns: COLUMNS, rows, key: ({ name }) => name, empty })),
        may("access token add") && button("Add token", addToken, "primary"));
}

export function apiCards() {
    /** @type {import("../lib/store.js").Answer<Api>} */
    const answer = query({ verb: "api show" });
    const settings = answer.data?.settings;
    const actions = settings && may("api set") && (settings.enabled
        ? [button("Change", () => edit(settings)), button("Disable", disable)]
        : button("Enable", () => edit(settings)));
    return [
        card("Remote API", loaded(answer, apiFacts), actions),
        settings?.enabled && may("access token list") && tokensCard(),
        settings?.enabled && may("access login list") && [usersCard(), factorsCard(), directoryCard(), providerCard(), loginsCard()],
    ];
}
