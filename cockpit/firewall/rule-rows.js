// SPDX-License-Identifier: GPL-2.0-or-later
// The field that edits rules in rows. Its one value, `rules`, has a line for each row, and the visible controls only change that. So
// lib/edit.js merges rules as the items of any list.
import { h } from "../lib/dom.js";
import { optionViews } from "../lib/form.js";
import { icon } from "../lib/icons.js";
import { button } from "../lib/widgets.js";
import { NAMES, SERVICES } from "./choices.js";
import { ACTIONS } from "./parts.js";
import { WITH_PORTS, rowOf } from "./rule-text.js";

/** @typedef {import("./rule-text.js").Row} Row */
/** @typedef {import("../lib/dom.js").Props} Props */
/** @typedef {Event & {currentTarget: HTMLInputElement}} ControlEvent */
/** @typedef {(key: keyof Row, label: string, changes?: (value: string) => Partial<Row>) => Props} Bind gives a control's props */

const ARGS = ACTIONS.flatMap((action) => [`--${action}`, `--remove-${action}`]).join(" ");
const TITLES = ["Action", "Direction", "Service", "Peer", "Comment"];
const ACTION_CHOICES = [["allow", "Allow"], ["block", "Block"], ["except", "Except"], ["deny", "Deny"]];
const WAYS = [["from", "Incoming"], ["to", "Outgoing"]];
const KINDS = { any: "Anywhere", address: "Address", vm: "VM", nic: "VM on a network", tag: "Tag", project: "Project", group: "Group" };
/** @type {Record<string, string>} */
const MEANINGS = {
    block: "Block forbids new connections whatever any group allows, and spares answers.",
    except: "Except lifts this group's blocks, and allows nothing by itself.",
    deny: "Deny drops packets whatever any group allows, also of open connections.",
};
const TEXT = { type: "text", autocomplete: "off", autocapitalize: "off", spellcheck: "false" };
/** No name has a space. */
const ANOTHER = "another name";
/** Of more names only those are offered that begin as typed. */
const MOST_LISTED = 200;
const SUGGESTIONS = 20;

let lastId = 0;

export function newRow() {
    return rowOf("allow", "", `new ${++lastId}`);
}

/** @param {Row[]} rows */
const linesOf = (rows) => rows.map((row) => JSON.stringify(row)).join("\n");

/** @param {string} lines the field's value @returns {Row[]} */
export function rowsIn(lines) {
    return lines.split("\n").filter(Boolean).map((line) => JSON.parse(line));
}

/** Reads the rows anew, as several events may precede a drawing. @param {ControlEvent} event @param {(rows: Row[]) => Row[]} edit */
function change({ currentTarget }, edit) {
    const store = /** @type {HTMLTextAreaElement} */ (currentTarget.form?.elements.namedItem("rules"));
    store.value = linesOf(edit(rowsIn(store.value)));
    store.dispatchEvent(new Event("input", { bubbles: true }));
}

/** The present value stays a choice, also if it is gone or hidden. @param {string[]} names @param {string} value */
function otherChoices(names, value) {
    return names.includes(value) ? [] : [[value, value ? `${value} (not listed)` : "Choose…"]];
}

/** @param {Row} row @param {Bind} bind */
function serviceCell({ service, ports }, bind) {
    const hasPorts = WITH_PORTS.includes(service);
    const choose = (/** @type {string} */ value) => ({ service: value, ...!(hasPorts && WITH_PORTS.includes(value)) && { ports: "" } });
    return h("div", {},
        h("select", { ...bind("service", "Service", choose), required: true },
            optionViews(otherChoices(Object.values(SERVICES).flat().map(([name]) => name), service)),
            Object.entries(SERVICES).map(([label, choices]) => h("optgroup", { key: label, label }, optionViews(choices)))),
        service === "ip" ? h("input", { ...TEXT, ...bind("ports", "Protocol number"), placeholder: "1 to 255", required: true })
            : (hasPorts || ports) && h("input", { ...TEXT, ...bind("ports", "Ports"), placeholder: "All, or 80,90-99" }));
}

/** A rule may name what comes only later, such as a tag. @param {Row} row @param {Bind} bind @param {string} project @param {number} at */
function nameControl({ kind, peer, typed }, bind, project, at) {
    const list = kind === "nic" ? "vm" : kind;
    const names = NAMES[list](project);
    if (typed || names.length > MOST_LISTED) {
        const id = `rule-names-${at}`;
        return [
            h("input", { ...TEXT, ...bind("peer", KINDS[list]), list: id, placeholder: "Name", required: true }),
            h("datalist", { id }, optionViews(names.filter((name) => name.startsWith(peer)).slice(0, SUGGESTIONS))),
        ];
    }
    const choose = (/** @type {string} */ value) => (value === ANOTHER ? { peer: "", typed: true } : { peer: value });
    return h("select", { ...bind("peer", KINDS[list], choose), required: true },
        optionViews([...otherChoices(names, peer), ...names, [ANOTHER, "Another name…"]]));
}

/** @param {Row} row @param {Bind} bind @param {string} project @param {number} at */
function peerCell(row, bind, project, at) {
    const { kind, network } = row;
    const keepsName = (/** @type {string} */ value) => [kind, value].every((one) => one === "vm" || one === "nic");
    const choose = (/** @type {any} */ value) => ({ kind: value, ...!keepsName(value) && { peer: "", typed: false } });
    const networks = kind === "nic" && NAMES.network(project);
    return h("div", {},
        h("select", bind("kind", "Peer", choose), optionViews(Object.entries(KINDS))),
        kind === "address" ? h("input", { ...TEXT, ...bind("peer", "Address"), placeholder: "IP, IP/PREFIX or IP-IP", required: true })
            : kind !== "any" && nameControl(row, bind, project, at),
        networks && h("select", { ...bind("network", "Network"), required: true },
            optionViews([...otherChoices(networks, network), ...networks])));
}

/** @param {Row} row @param {number} at @param {string} project @param {boolean} single */
function rowView(row, at, project, single) {
    /** @type {Bind} */
    const bind = (key, label, changes = (value) => ({ [key]: value })) => {
        const oninput = (/** @type {ControlEvent} */ event) => {
            const { value } = event.currentTarget;
            change(event, (rows) => rows.map((one) => (one.id === row.id && one[key] !== value ? { ...one, ...changes(value) } : one)));
        };
        return { "aria-label": single ? label : `${label} of rule ${at + 1}`, value: row[key], oninput, onchange: oninput };
    };
    const remove = (/** @type {ControlEvent} */ event) => {
        const add = /** @type {HTMLElement?} */ (event.currentTarget.form?.querySelector(".add-rule"));
        add?.focus({ preventScroll: true });
        change(event, (rows) => rows.filter(({ id }) => id !== row.id));
    };
    // A row that the user has added takes the focus.
    const onmount = !row.stored && ((/** @type {HTMLElement} */ element) => element.querySelector("select")?.focus());
    return h("div.rule-row", { key: row.id, onmount },
        h("select", bind("action", "Action"), optionViews(ACTION_CHOICES)),
        h("select", bind("way", "Direction"), optionViews(WAYS)),
        serviceCell(row, bind),
        peerCell(row, bind, project, at),
        h("input", { ...TEXT, ...bind("comment", "Comment"), placeholder: "Comment" }),
        !single && h("button.button.plain", { type: "button", "aria-label": `Remove rule ${at + 1}`, onclick: remove }, icon("close")));
}

/**
 * A refusal quotes its rule, and stands below all rows.
 * @param {import("../lib/dialog.js").Values} values
 * @param {Row[]} initial
 * @param {string} project the group's
 * @param {boolean} [single] no row can be added or removed
 */
export function rulesField(values, initial, project, single = false) {
    const rows = values.rules === undefined ? initial : rowsIn(values.rules);
    const onclick = (/** @type {ControlEvent} */ event) => change(event, (all) => [...all, newRow()]);
    const meanings = Object.keys(MEANINGS).filter((action) => rows.some((row) => row.action === action)).map((action) => MEANINGS[action]);
    return h("fieldset.field.rule-rows", { key: "rules", "data-arg": ARGS },
        h("legend", { hidden: single }, single ? "Rule" : "Rules"),
        rows.length > 0 && h("div.rule-row.titles.muted", { "aria-hidden": true }, TITLES.map((title) => h("span", {}, title))),
        rows.map((row, at) => rowView(row, at, project, single)),
        !single && h("div", { key: "add" }, button("Add rule", () => {}, "secondary", { class: "add-rule", onclick })),
        h("small", { key: "meanings" }, meanings.join(" ")),
        h("textarea", { key: "value", name: "rules", hidden: true, defaultValue: linesOf(initial) }));
}
