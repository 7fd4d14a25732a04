// SPDX-License-Identifier: GPL-2.0-or-later
// The search in the masthead, a combobox as WAI-ARIA describes it. "/" leads there from every page.
import { h } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { spinner } from "../lib/widgets.js";
import { resultsOf, sourcesAnswered } from "./results.js";

/** @typedef {import("./results.js").Place} Place */
/** @typedef {import("./results.js").Page} Page */

const FIELD_ID = "search";
const LIST_ID = "search-results";

let text = "";
let focused = false;
/** The result that the arrow keys have chosen. It stays chosen when a late answer adds others. */
let chosenKey = "";

document.addEventListener("keydown", (event) => {
    const typing = event.target instanceof Element && event.target.closest("input, textarea, select, dialog, [role=application]");
    if (event.key !== "/" || event.ctrlKey || event.metaKey || event.altKey || typing) return;
    event.preventDefault();
    document.getElementById(FIELD_ID)?.focus();
});

/** @param {Place} place */
function keyOf({ kind, name }) {
    return `${kind} ${name}`;
}

/** @param {Place[]} results */
function chosenIndex(results) {
    return Math.max(0, results.findIndex((place) => keyOf(place) === chosenKey));
}

/** The field is emptied at once, because the next keys may come before the next frame. */
function leave() {
    const field = /** @type {HTMLInputElement} */ (document.getElementById(FIELD_ID));
    field.value = text = chosenKey = "";
    field.blur();
}

/** @param {Place} place */
function visit(place) {
    leave();
    location.hash = place.href;
}

/** The results are computed again, because keys may come faster than frames. @param {KeyboardEvent} event @param {Page[]} pages */
function onKey(event, pages) {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    if (event.key === "Escape") leave();
    const results = step === undefined || event.isComposing ? [] : resultsOf(text, pages);
    if (!results.length) return;
    event.preventDefault();
    const at = (chosenIndex(results) + (step ?? 0) + results.length) % results.length;
    chosenKey = keyOf(results[at]);
    if (step) document.getElementById(`${LIST_ID}-${at}`)?.scrollIntoView({ block: "nearest" });
    else visit(results[at]);
}

/** @param {Place} place @param {number} index @param {boolean} chosen */
function optionView(place, index, chosen) {
    return h("li", { key: keyOf(place), id: `${LIST_ID}-${index}`, role: "option", "aria-selected": chosen, onclick: () => visit(place) },
        h("strong", {}, place.name), h("small.search-note", {}, place.note), h("small", {}, place.kind));
}

/** @param {Place[]} results @param {boolean} complete */
function stateView(results, complete) {
    if (!complete) return [spinner(), " Searching…"];
    return results.length ? count(results.length, "result") : "Nothing matches.";
}

/** Its commands run only while it has the focus. @param {Page[]} pages */
export function searchView(pages) {
    const complete = focused && sourcesAnswered();
    const results = focused ? resultsOf(text, pages) : [];
    const chosen = chosenIndex(results);
    const expanded = results.length > 0;
    const oninput = (/** @type {{target: HTMLInputElement}} */ { target }) => ([text, chosenKey] = [target.value, ""]);
    // A press on a result must not take the focus from the field, which would close the list before the click.
    const onmousedown = (/** @type {Event} */ event) => event.preventDefault();
    return h("div.search", { key: "search", role: "search" },
        h("input", {
            id: FIELD_ID, type: "text", role: "combobox", value: text, placeholder: "Search: name, address, MAC, tag, notes",
            autocomplete: "off", autocapitalize: "off", spellcheck: "false", "aria-label": "Search the cluster", "aria-keyshortcuts": "/",
            "aria-autocomplete": "list", "aria-controls": LIST_ID, "aria-expanded": expanded,
            "aria-activedescendant": expanded ? `${LIST_ID}-${chosen}` : null,
            oninput, onfocus: () => (focused = true), onblur: () => (focused = false),
            onkeydown: (/** @type {KeyboardEvent} */ event) => onKey(event, pages),
        }),
        !focused && !text && h("kbd", { "aria-hidden": true }, "/"),
        h("div.search-popup", { key: "popup", hidden: !focused || !text.trim(), onmousedown },
            h("ul", { id: LIST_ID, role: "listbox", "aria-label": "Results", hidden: !expanded },
                results.map((place, i) => optionView(place, i, i === chosen))),
            h("p.muted", { role: "status" }, stateView(results, complete))));
}
