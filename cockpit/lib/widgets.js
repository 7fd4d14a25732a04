// SPDX-License-Identifier: GPL-2.0-or-later
// Small parts that all pages use.
import { CliError } from "./cli.js";
import { h } from "./dom.js";
import { age, dateTime } from "./format.js";
import { linksView, partsView, waysOf, waysView } from "./hints.js";
import { icon } from "./icons.js";
import { href, reachable } from "./router.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {"ok" | "warning" | "error" | "info" | "neutral"} Tone */

/** Other states are transitions. @type {Record<string, Tone>} */
const STATE_TONES = {
    running: "ok", online: "ok", done: "ok",
    stopped: "neutral", saved: "neutral", template: "neutral", offline: "neutral",
    lost: "error", fencing: "error", failed: "error", blocked: "error",
    recovering: "warning", paused: "warning", frozen: "warning", apart: "warning",
};

/** A state for people, who call manager-down "apart". @param {string} state */
export function stateWord(state) {
    return state === "manager-down" ? "apart" : state;
}

/** A host without VMs is apart, too, although its state is offline. @param {import("./types.js").Host} host */
export function hostState({ apart, state }) {
    return apart ? "apart" : stateWord(state);
}

/** @param {string} state of a host or VM */
export function stateTone(state) {
    return STATE_TONES[state] ?? "info";
}

/** @param {Tone} tone @param {Child} text */
export function badge(tone, text) {
    return h(`span.badge.tone-${tone}`, {}, text);
}

/** @param {string} state */
export function stateBadge(state) {
    return badge(stateTone(state), state);
}

/** @param {Tone} tone @param {...Child} text */
export function iconText(tone, ...text) {
    return h(`span.icon-text.tone-${tone}`, {}, icon(tone), h("span", {}, text));
}

/**
 * @param {Child} label
 * @param {() => unknown} onclick
 * @param {"primary" | "secondary" | "danger" | "link" | "plain"} [kind]
 * @param {import("./dom.js").Props} [props]
 */
export function button(label, onclick, kind = "secondary", props = {}) {
    return h(`button.button.${kind}`, { type: "button", onclick: () => onclick(), ...props }, label);
}

/** @param {string} title @param {Child} body @param {Child} [actions] */
export function card(title, body, actions) {
    return h("section.card", { "aria-label": title, key: title },
        h("header", {}, h("h2", {}, title), h("div.row", {}, actions)),
        h("div.card-body", {}, body));
}

/**
 * The heading of one object's page.
 * @param {Child} parent a link
 * @param {string} title
 * @param {Child} badges
 * @param {Child} [actions]
 */
export function pageHeader(parent, title, badges, actions) {
    return h("div.page-header", {},
        h("div.row", {}, parent, h("span.muted", { "aria-hidden": true }, "›"), h("h2", {}, title), badges),
        h("div.row", {}, actions));
}

/** @param {string} label @param {number} share 0 to 1 @param {string} text */
export function meter(label, share, text) {
    const value = Math.round(100 * Math.min(1, share || 0));
    return h("div.meter", { role: "meter", "aria-label": label, "aria-valuenow": value, "aria-valuetext": text },
        h("span.meter-label", {}, label),
        h("span", {}, text),
        h(`div.bar.tone-${value >= 90 ? "warning" : "info"}`, {}, h("div", { style: { width: `${value}%` } })));
}

/** Names with values; a row without a value is left out. @param {[string, Child][]} rows */
export function facts(rows) {
    const given = rows.filter(([, value]) => value || value === 0);
    return h("dl.facts", {}, given.map(([name, value]) => h("div", { key: name }, h("dt", {}, name), h("dd", {}, value))));
}

/** A sentence of hvcluster, with the commands that it quotes set as code. @param {string} text */
export function prose(text) {
    return text.split(/'(hvcluster [^']+)'/).map((part, i) => (i % 2 ? h("code", {}, part) : part));
}

/**
 * A cause or a notice. Only its declared parts become links, because its text may quote guests and other users.
 * @param {{text: string, parts?: import("./hints.js").Part[]}} sentence
 * @param {import("./hints.js").FieldOf} [fieldOf]
 */
export function sentenceView({ text, parts }, fieldOf) {
    return parts ? [partsView(parts, fieldOf), linksView(parts)] : prose(text);
}

/** @param {Tone} tone @param {string} title @param {Child} [body] @param {Child} [actions] */
export function alertBox(tone, title, body, actions) {
    return h(`div.alert.tone-${tone}`, { role: tone === "error" || tone === "warning" ? "alert" : "status" },
        icon(tone), h("div.alert-text", {}, h("strong", {}, title), h("div", {}, body)), actions);
}

/** The cause of an error, and the next step. @param {unknown} error */
export function errorText(error) {
    const text = error instanceof Error ? error.message : String(error);
    return [
        h("p.lines", {}, sentenceView({ text, parts: error instanceof CliError ? error.parts : undefined })),
        error instanceof CliError && waysView(waysOf(error)),
        error instanceof CliError && error.adviceView(),
    ];
}

/** @param {string} title @param {unknown} error */
export function errorBox(title, error) {
    return alertBox("error", title, errorText(error));
}

/** @param {...Child} text */
export function empty(...text) {
    return h("div.empty", {}, text);
}

export function spinner() {
    return h("span.spinner", { "aria-hidden": true });
}

/**
 * Draws an answer once it is there.
 * @template T
 * @param {import("./store.js").Answer<T>} answer
 * @param {(data: T) => Child} view
 * @returns {Child}
 */
export function loaded({ data, error, answeredAt }, view) {
    const oldNote = error && h("div.old-answer", {}, iconText("warning", "Last read ", ago(answeredAt), errorText(error)));
    if (data) return [oldNote, view(data)];
    return error ? empty(errorText(error)) : empty(spinner(), " Loading…");
}

/** @param {number | null} wallMs */
export function ago(wallMs) {
    return wallMs ? h("time", { title: dateTime(wallMs) }, `${age(Date.now() - wallMs)} ago`) : "";
}

/** @param {string} name */
export function vmLink(name) {
    return h("a", { href: href(["vms", name]) }, name);
}

/** Plain text for a user who does not have the page. @param {string} page @param {string} name */
function objectLink(page, name) {
    return name && reachable(page) ? h("a", { href: href([page, name]) }, name) : name;
}

/** @param {string} name */
export function hostLink(name) {
    return objectLink("hosts", name);
}

/** @param {string} name */
export function projectLink(name) {
    return objectLink("projects", name);
}

/** @param {Child[]} items */
export function commaList(items) {
    return items.map((item, i) => [i > 0 && ", ", item]);
}
