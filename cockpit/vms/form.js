// SPDX-License-Identifier: GPL-2.0-or-later
// The fields of an action as a form.
import { targetNames } from "../backups/parts.js";
import { h } from "../lib/dom.js";
import { checkField, selectField, textArea, textField } from "../lib/form.js";
import { status } from "../lib/store.js";

/** @typedef {import("./actions/action.js").Field} Field */
/** @typedef {import("./actions/action.js").Values} Values */

/** @param {string} command as in `permitted` of the status */
export function permitted(command) {
    return status().permitted.includes(command);
}

/** @param {Field} field @param {Values} initial */
function fieldView({ arg, label, type = "text", choices, value, placeholder, help, required, stdin }, initial) {
    const options = { value: initial[arg] ?? value, placeholder, help, required };
    if (choices) return selectField(arg, label, choices.map((choice) => [choice, choice || "Automatic"]), options);
    if (type === "host") return selectField(arg, label, [["", "Automatic"], ...status().nodes.map((host) => host.name)], options);
    if (type === "target") return selectField(arg, label, targetNames(), options);
    if (type === "checkbox") return checkField(arg, label, { help });
    if (type === "textarea") return textArea(arg, label, { ...options, rows: stdin && required ? 16 : 3 });
    return textField(arg, label, { ...options, type, autocapitalize: "off" });
}

/** @param {Field[]} fields @param {Values} initial */
export function formView(fields, initial) {
    const shown = fields.filter((field) => field.type !== "hidden" && (!field.permission || permitted(field.permission)));
    const group = (/** @type {Field[]} */ some) => some.length > 0 && h("div.vm-form", {}, some.map((field) => fieldView(field, initial)));
    const advanced = group(shown.filter((field) => field.advanced));
    return [
        group(shown.filter((field) => !field.advanced)),
        advanced && h("details", {}, h("summary", {}, "More options"), advanced),
    ];
}
