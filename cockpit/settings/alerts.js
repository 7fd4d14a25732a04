// SPDX-License-Identifier: GPL-2.0-or-later
// The card Alerts: `hvcluster alert list`, `add`, `set`, `remove` and `test`.
import { act, confirmAction } from "../lib/actions.js";
import { h, redraw } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, selectField, textArea, textField } from "../lib/form.js";
import { fixedChoices } from "../lib/help.js";
import { menu } from "../lib/menu.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { button, card, iconText, loaded, spinner } from "../lib/widgets.js";

/**
 * @typedef {{name: string, kind: string, nodes: string[], waiting: number, delivered: number, dropped: number, problem: string,
 *     min_severity: string, server: string, tls: string, own_ca: boolean, to: string[], from: string, user: string,
 *     has_headers: boolean, format: string, incidents: boolean}} Receiver
 */
/** @typedef {import("../lib/dialog.js").Values} Values */

const SECRET = { type: "password", autocomplete: "new-password" };
const ENCRYPTIONS = { starttls: "STARTTLS (port 587)", implicit: "TLS (port 465)", none: "None (port 25)" };
const KEPT = "Unchanged";
const FORMATS = { json: "JSON", teams: "Microsoft Teams", slack: "Slack", discord: "Discord", ntfy: "ntfy" };
const INCIDENTS = { on: "One message at the start, and a summary", off: "One message for each host and VM" };
/** @type {Set<string>} */
const testing = new Set();

/** @returns {import("../lib/store.js").Answer<{programs: Receiver[]}>} */
function receiverList() {
    return query({ verb: "alert list" });
}

/** @param {Values} values */
function nameOf({ name = "", kind = "mail" }) {
    return name.trim() || kind;
}

/** Secrets and certificates go through standard input. @param {Values} values @param {Receiver} [old] */
function commandOf(values, old) {
    const { to = "", server = "", tls, from = "", user = "", password, url = "", headers = "", ca = "" } = values;
    const mail = (old?.kind ?? values.kind) === "mail";
    const parts = [mail ? password : url.trim(), headers.trim(), ca.trim()];
    const options = {
        ...(mail && { server: server.trim(), tls, from: from.trim() || "none", user: user.trim() || "none" }),
        "min-severity": values.severity,
        format: values.format,
        incidents: values.incidents,
        [mail ? "password-file" : "url-file"]: parts[0] && "-",
        "headers-file": parts[1] ? "-" : values.noHeaders && "none",
        "ca-file": parts[2] ? "-" : values.noCa && "none",
    };
    const input = `${parts.filter(Boolean).join("\n")}\n`;
    if (old) return { verb: "alert set", args: [old.name], options: { ...options, to }, input };
    return { verb: "alert add", args: mail ? ["mail", to] : ["webhook"], options: { ...options, name: nameOf(values) }, input };
}

/** @param {Values} values @param {Receiver} [old] */
function mailFields(values, old) {
    return h("div.fields", { key: "mail" },
        textField("to", "Recipients", { required: true, value: old?.to.join(", "), placeholder: "ops@example.org" }),
        textField("server", "SMTP server", { required: true, value: old?.server, placeholder: "mail.example.org" }),
        selectField("tls", "Encryption", fixedChoices("alert add", "--tls", ENCRYPTIONS), { value: old?.tls }),
        textField("from", "Sender", { value: old?.from, placeholder: "The user, or the first recipient" }),
        textField("user", "User", { value: old?.user, placeholder: "No login" }),
        (values.user ?? old?.user) &&
            textField("password", "Password", { ...SECRET, required: !old?.user, placeholder: old?.user && KEPT }));
}

/**
 * @param {string} option
 * @param {Record<string, string>} labels
 * @param {string} unset the label of a first choice that leaves the option out; "": there is none
 */
function choicesOf(option, labels, unset) {
    const choices = fixedChoices("alert add", option, labels);
    return unset ? [["", unset], ...choices] : choices;
}

/** @param {Receiver} [old] */
function webhookFields(old) {
    return h("div.fields", { key: "webhook" },
        textField("url", "URL", { ...SECRET, required: !old, placeholder: old ? KEPT : "https://" }),
        selectField("format", "Format", choicesOf("--format", FORMATS, old ? "" : "Recognize it by the URL"), { value: old?.format }),
        textArea("headers", "Headers", { placeholder: old?.has_headers ? KEPT : "Authorization: Bearer …" }),
        old?.has_headers && checkField("noHeaders", "Remove the headers"));
}

/** @param {Receiver} [shown] */
function edit(shown) {
    const isTaken = (/** @type {Values} */ values) =>
        !shown && receiverList().data?.programs.some(({ name }) => name === nameOf(values));
    openEdit({
        title: shown ? `Change receiver ${shown.name}` : "Add receiver",
        label: shown ? "Save" : "Add",
        of: shown,
        source: listed("alert list", "programs", shown?.name),
        lists: { to: ", " },
        body: (values, old) => [
            !old && selectField("kind", "Kind", [["mail", "Mail"], ["webhook", "Chat or webhook"]]),
            !old && textField("name", "Name", { placeholder: nameOf(values), help: isTaken(values) ? "This name is taken." : undefined }),
            (old?.kind ?? values.kind) === "webhook" ? webhookFields(old) : mailFields(values, old),
            selectField("severity", "Minimum severity", fixedChoices("alert add", "--min-severity"), { value: old?.min_severity }),
            selectField("incidents", "When a host fails", choicesOf("--incidents", INCIDENTS, old ? "" : "The cluster's default"),
                { value: old && (old.incidents ? "on" : "off") }),
            textArea("ca", "Own CA", { placeholder: old?.own_ca ? KEPT : "PEM, if the hosts do not trust the server's certificate" }),
            old?.own_ca && checkField("noCa", "Trust the hosts' CAs again"),
        ],
        ready: (values) => !isTaken(values),
        command: commandOf,
    });
}

/** @param {Receiver} receiver */
async function test({ name }) {
    testing.add(name);
    redraw();
    await act(`Test of ${name}`, { verb: "alert test", args: [name] }, `The test alert was delivered to ${name}.`);
    testing.delete(name);
    redraw();
}

/** @param {Receiver} receiver */
function remove({ name }) {
    confirmAction({
        title: `Remove receiver ${name}`,
        text: "It gets no more alerts, and the cluster forgets its settings.",
        label: "Remove",
        command: { verb: "alert remove", args: [name] },
    });
}

/** @type {import("../lib/table.js").Column<Receiver>[]} */
const COLUMNS = [
    { title: "Receiver", cell: ({ name }) => [h("strong", {}, name), testing.has(name) && [" ", spinner()]] },
    {
        title: "Sends to",
        cell: ({ to, server, nodes, problem }) => [
            to.join(", ") || server || `a program on ${nodes.join(", ")}`,
            problem && h("div", {}, iconText("error", problem)),
        ],
    },
    { title: "Minimum severity", class: "wide-only", cell: (receiver) => receiver.min_severity },
    { title: "Delivered", class: "number", cell: ({ delivered }) => String(delivered) },
    { title: "Waiting", class: "number wide-only", cell: ({ waiting }) => String(waiting) },
    { title: "Dropped", class: "number wide-only", cell: ({ dropped }) => String(dropped) },
    {
        title: "Actions",
        class: "actions",
        cell: (receiver) => menu(`Actions for receiver ${receiver.name}`, [
            may("alert test") && { label: "Send a test", run: () => test(receiver) },
            receiver.kind !== "program" && may("alert set") && { label: "Change", run: () => edit(receiver) },
            receiver.kind !== "program" && may("alert remove") && { label: "Remove", danger: true, run: () => remove(receiver) },
        ]),
    },
];

export function alertsCard() {
    const empty = "Nobody would be told of a failure.";
    return card("Alerts",
        loaded(receiverList(), ({ programs: rows }) =>
            table({ label: "Receivers", columns: COLUMNS, rows, key: ({ name }) => name, empty })),
        may("alert add") && button("Add receiver", () => edit(), "primary"));
}
