// SPDX-License-Identifier: GPL-2.0-or-later
// Actions are data: a command of the CLI, and a form field for each of its words, options and settings.

/** @typedef {import("../../lib/types.js").Vm} Vm */
/**
 * @typedef {Record<string, string>} Values The values of a form, by `Field.arg`.
 *
 * @typedef {object} Field
 * @property {string} arg As in the CLI's help: a word ("NAME"), an option ("--on") or a setting ("iops=").
 * @property {string} label
 * @property {string} [name] In the form, if two fields give the same option.
 * @property {"text" | "number" | "password" | "checkbox" | "textarea" | "host" | "target" | "hidden" | "flag"} [type]
 *   The caller supplies a hidden value. The choices of a flag are options, such as "--uefi".
 * @property {(string | string[])[]} [choices] Values, or values with their labels.
 * @property {string} [list] Choices that the cluster has, by their name in LISTS of choices.js; `placeholder` labels "".
 * @property {string} [from] The command whose help has the choices of `arg`; `placeholder` labels "".
 * @property {Record<string, string>} [labels] For those choices.
 * @property {boolean} [checked]
 * @property {boolean} [needsChoices] The field is hidden while its list is empty.
 * @property {string} [none] The label of a required list's choice that gives no value.
 * @property {(values: Values) => boolean} [when]
 * @property {boolean} [local] The dialog uses the value itself.
 * @property {string} [value]
 * @property {string} [placeholder]
 * @property {string} [help]
 * @property {boolean} [required]
 * @property {boolean} [advanced]
 * @property {RegExp} [separator] Splits the text into several values.
 * @property {string} [inFolder] The name of the field with the folder of this file.
 * @property {string} [ofVm] The initial value, with "*" for the VM's name.
 * @property {boolean} [stdin] The text goes to standard input, and "-" to the command line.
 * @property {string} [permission] An entry of `permitted` that the field needs.
 * @property {false | Partial<Field>} [byGrant] What differs for a user who runs the command through a grant; false: no such field.
 * @property {"networks" | "tags"} [among] The project's list that limits what that user may type.
 * @property {string[][]} [only] In place of all choices of `list`; set by granted.js.
 *
 * @typedef {object} Action
 * @property {string} command "vm start"
 * @property {string} label Of the button or menu item.
 * @property {string} [submit] Label of the dialog's button, if it differs.
 * @property {string} [text] The consequence. An action without text and fields runs at once.
 * @property {Record<string, true>} [options] Options that are always given.
 * @property {Field[]} [fields]
 * @property {string[]} [states] States of the VM in which the action applies; default: all.
 * @property {(vm: Vm) => boolean} [when]
 * @property {string} [why] The action is greyed out with this reason where it does not apply; default: the VM's state.
 * @property {boolean} [rare] Left out where it does not apply.
 * @property {boolean} [unlocked] The cluster refuses the action for a locked VM.
 * @property {string} [permission] An entry of `permitted`; default: the command.
 * @property {boolean} [danger]
 * @property {boolean} [typeName] The user confirms by typing the name of the VM.
 * @property {boolean} [bulk] Offered for several VMs at once.
 * @property {import("../../lib/edit.js").Source<Values>} [source] Of the initial values, for an action that edits them.
 * @property {import("../../lib/dialog.js").Subject} [part] The disk or snapshot that the action is for.
 * @property {boolean} [vmLast] The VM's name follows the other words.
 * @property {false | Partial<Action>} [byGrant] As for a field.
 */

/** Choices of a list that are no values. No path or name begins with a space. */
export const NONE = " none";
export const OTHER = " other";

/** For an action that discards data. The form adds whether that can be undone. @type {Field} */
export const PURGE = { arg: "--purge", label: "Delete at once", type: "checkbox" };

/** @param {Field} field */
export const nameOf = (field) => field.name ?? field.arg;

/** The text field that appears for the choice OTHER. @param {Field} field */
export const otherName = (field) => nameOf(field) + OTHER;

/** @param {Field} field @param {Values} values */
export function valueOf(field, values) {
    const value = values[nameOf(field)];
    if (!field.list && !field.choices) return value;
    return value === OTHER ? values[otherName(field)] : value !== NONE && value;
}

/** @param {Field} field @param {string} text */
function wordsOf(field, text) {
    if (field.stdin) return ["-"];
    return (field.separator ? text.split(field.separator) : [text]).map((part) => part.trim()).filter(Boolean);
}

/** @param {Action} action @param {Field} file @param {Values} values */
function folderOf({ fields = [] }, file, values) {
    const field = fields.find((one) => nameOf(one) === file.inFolder);
    return ((field && valueOf(field, values)) || "").trim().replace(/\/$/, "");
}

/**
 * @param {Action} action
 * @param {Vm | undefined} vm none for a command that makes a VM
 * @param {Values} values
 * @param {Values} [initial] settings that still have these values are left out
 * @returns {import("../../lib/cli.js").Command}
 */
export function commandOf(action, vm, values, initial = {}) {
    /** @type {Record<string, true | string[]>} */
    const options = { ...action.options };
    const args = vm && !action.vmLast ? [vm.name] : [];
    let input = "";
    for (const field of action.fields ?? []) {
        const value = valueOf(field, field.type === "hidden" ? initial : values);
        const option = field.arg.slice(2);
        const earlier = /** @type {string[]} */ (options[option] ?? []);
        if (!value || field.local) continue;
        if (field.inFolder) args.push(`${folderOf(action, field, values)}/${value.trim()}`);
        else if (field.type === "flag") options[value.slice(2)] = true;
        else if (field.arg.startsWith("--") && field.type === "checkbox") options[option] = true;
        else if (field.arg.startsWith("--")) options[option] = [...earlier, ...wordsOf(field, value)];
        else if (!field.arg.endsWith("=")) args.push(...wordsOf(field, value));
        else if (value !== initial[field.arg]) args.push(field.arg + value.trim());
        if (field.stdin) input = value;
    }
    if (vm && action.vmLast) args.push(vm.name);
    return { verb: action.command, args, options, input };
}

/**
 * Only spares the user a pointless command: the cluster decides whether it accepts a command.
 * @param {Action} action
 * @param {Vm} vm
 */
export function appliesTo(action, vm) {
    return (action.states?.includes(vm.state) ?? true) && (action.when?.(vm) ?? true);
}

/** The state as it follows "The VM is". @param {Vm} vm */
export function stateWords({ state }) {
    if (state === "template") return "a template";
    return state === "copy" ? "a replica" : state;
}

/** Empty if the action can be used now. @param {Action} action @param {Vm} vm */
export function reasonAgainst(action, vm) {
    if (!appliesTo(action, vm)) return action.why ?? `The VM is ${stateWords(vm)}`;
    return action.unlocked && vm.lock ? "The VM is locked" : "";
}
