// SPDX-License-Identifier: GPL-2.0-or-later
// Fields of dialogs, and filters of lists. A field keeps its own value; a filter's value is a parameter of the URL.
import { h } from "./dom.js";
import { route, setParams } from "./router.js";

/** @typedef {{value?: string, help?: import("./dom.js").Child, [attribute: string]: any}} FieldOptions `value` is the initial one */
/** @typedef {string | string[]} Choice a value, or a value and its label */

/**
 * @param {string} tag
 * @param {string} name
 * @param {string} label
 * @param {FieldOptions} options
 * @param {import("./dom.js").Child} [children]
 */
function field(tag, name, label, { help, ...props }, children = []) {
    const id = `field-${name}`;
    return h("div.field", { key: name },
        h("label", { for: id }, label),
        h(tag, { id, name, autocomplete: "off", spellcheck: "false", "aria-describedby": help ? `${id}-help` : null, ...props }, children),
        help && h("small", { id: `${id}-help` }, help));
}

/** @param {Choice[]} choices @param {string} [initial] */
function optionViews(choices, initial) {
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

/** @param {string} name @param {string} label @param {{checked?: boolean, help?: string}} [options] */
export function checkField(name, label, { checked = false, help } = {}) {
    return h("div.field.check", { key: name },
        h("label", {}, h("input", { type: "checkbox", name, defaultChecked: checked }), label),
        help && h("small", {}, help));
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
