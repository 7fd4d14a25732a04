// SPDX-License-Identifier: GPL-2.0-or-later
// Fields of dialogs, and filters of lists. A field keeps its own value; a filter's value is a parameter of the URL.
import { h, redraw } from "./dom.js";
import { route, setParams } from "./router.js";

/**
 * `value` is the initial one. `arg` is the command's option, key or word that the field gives, if the field's name does not say so:
 * errors about it are shown at the field (problems.js).
 * @typedef {{value?: string, help?: import("./dom.js").Child, arg?: string, [attribute: string]: any}} FieldOptions
 */
/** @typedef {string | string[]} Choice a value, or a value and its label */
/** @typedef {import("./dom.js").View} View */

const SEARCH_FROM = 12;

/**
 * @param {string} tag
 * @param {string} name
 * @param {string} label
 * @param {FieldOptions} options
 * @param {import("./dom.js").Child} [children]
 */
function field(tag, name, label, { help, arg, ...props }, children = []) {
    const id = `field-${name}`;
    return h("div.field", { key: name, "data-arg": arg },
        h("label", { for: id }, label),
        h(tag, { id, name, autocomplete: "off", spellcheck: "false", "aria-describedby": help ? `${id}-help` : null, ...props }, children),
        help && h("small", { id: `${id}-help` }, help));
}

/** @param {Choice[]} choices @param {string} [initial] */
export function optionViews(choices, initial) {
    return choices.map((choice) => {
        const [value, label = value] = [choice].flat();
        return h("option", { key: value, value, defaultSelected: value === initial }, label);
    });
}

/** @param {string} name @param {string} label @param {FieldOptions} [options] */
export function textField(name, label, { value = "", ...options } = {}) {
    return field("input", name, label, { type: "text", defaultValue: value, ...options });
}

/** @param {string} name @param {string} label @param {FieldOptions} [options] */
export function textArea(name, label, { value = "", ...options } = {}) {
    return field("textarea", name, label, { rows: 4, defaultValue: value, ...options });
}

/** @param {string} name @param {string} label @param {Choice[]} choices @param {FieldOptions} [options] */
export function selectField(name, label, choices, { value, ...options } = {}) {
    return field("select", name, label, options, optionViews(choices, value));
}

/** @param {string} name @param {string} label @param {{checked?: boolean, help?: string, arg?: string}} [options] */
export function checkField(name, label, { checked = false, help, arg } = {}) {
    return h("div.field.check", { key: name, "data-arg": arg },
        h("label", {}, h("input", { type: "checkbox", name, defaultChecked: checked }), label),
        help && h("small", {}, help));
}

/**
 * Boxes to tick among many. A search only hides boxes, so those that are ticked stay so.
 * @param {string} name each box is named "NAME ITEM"
 * @param {string} legend
 * @param {string[]} items
 * @param {Record<string, string>} values
 * @param {{ticked?: string[], arg?: string}} [options] `ticked` are the initial ones, and stay while `items` lacks them
 */
export function pickField(name, legend, items, values, { ticked = [], arg } = {}) {
    const all = [...new Set([...ticked, ...items])];
    const search = (values[`${name}?`] ?? "").trim().toLowerCase();
    const box = (/** @type {string} */ item) => h("label", { key: item, hidden: !item.toLowerCase().includes(search) },
        h("input", { type: "checkbox", name: `${name} ${item}`, defaultChecked: ticked.includes(item) }), item);
    return h("fieldset.field", { key: name, "data-arg": arg, onmount: redraw },
        h("legend", {}, legend),
        all.length > SEARCH_FROM && h("input", { type: "search", name: `${name}?`, "aria-label": `Search: ${legend}`,
            placeholder: `Search; ${picked(values, name).length} of ${all.length} chosen` }),
        h("div.picks", {}, all.length ? all.map(box) : h("span.muted", {}, "None to choose")));
}

/** The ticked items of a pickField(). @param {Record<string, string>} values @param {string} name */
export function picked(values, name) {
    return Object.keys(values).filter((key) => key.startsWith(`${name} `)).map((key) => key.slice(name.length + 1));
}

/**
 * @param {string} name
 * @param {string} legend
 * @param {string[][]} choices each a value, its label, and perhaps a help
 * @param {string} [initial] default: the first
 */
export function radioField(name, legend, choices, initial = choices[0][0]) {
    return h("fieldset.radios", { key: name }, h("legend", {}, legend), choices.map(([value, label, help]) =>
        h("div.field.check", { key: value },
            h("label", {}, h("input", { type: "radio", name, value, defaultChecked: value === initial }), label),
            help && h("small", {}, help))));
}

/** Those that have a name. @param {View} view @returns {View[]} */
export function controlsOf(view) {
    return ["input", "select", "textarea"].includes(view.tag) && view.props.name ? [view] : view.children.flatMap(controlsOf);
}

/** The values that a form with this view has before anybody touches it. @param {View} view @returns {Record<string, string>} */
export function initialValues(view) {
    return Object.fromEntries(controlsOf(view).filter(({ props }) => !props.disabled).flatMap(({ tag, props, children }) => {
        if (["checkbox", "radio"].includes(props.type)) return props.defaultChecked ? [[props.name, props.value ?? "on"]] : [];
        if (tag !== "select") return [[props.name, props.defaultValue ?? ""]];
        const chosen = children.findLast((option) => option.props.defaultSelected) ?? children[0];
        return chosen ? [[props.name, chosen.props.value]] : [];
    }));
}

/**
 * The props that tie a control to a parameter of the URL.
 * @param {string} param
 * @param {string} label
 */
export function filterProps(param, label) {
    const oninput = (/** @type {{target: HTMLInputElement}} */ event) => setParams({ [param]: event.target.value });
    return { "aria-label": label, value: route().params[param] ?? "", oninput, onchange: oninput };
}

/** @param {string} param @param {string} label */
export function searchBox(param, label) {
    return h("input", { type: "search", placeholder: label, ...filterProps(param, label) });
}

/** @param {string} param @param {string} label @param {Choice[]} choices the value "" stands for no filter */
export function filterSelect(param, label, choices) {
    const props = filterProps(param, label);
    const listed = choices.some((choice) => [choice].flat()[0] === props.value);
    return h("select", props, optionViews(listed ? choices : [...choices, props.value]));
}
