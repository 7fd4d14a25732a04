// SPDX-License-Identifier: GPL-2.0-or-later
// Actions are data: a command of the CLI, and a form field for each of its words, options and settings.

/** @typedef {import("../../lib/types.js").Vm} Vm */
/**
 * @typedef {Record<string, string>} Values The values of a form, by `Field.arg`.
 *
 * @typedef {object} Field
 * @property {string} arg As in the CLI's help: a word ("NAME"), an option ("--on") or a setting ("iops=").
 * @property {string} label
 * @property {"text" | "number" | "checkbox" | "textarea" | "host" | "target" | "hidden"} [type] The caller supplies a hidden value.
 * @property {string[]} [choices]
 * @property {string} [value]
 * @property {string} [placeholder]
 * @property {string} [help]
 * @property {boolean} [required]
 * @property {boolean} [advanced]
 * @property {RegExp} [separator] Splits the text into several values.
 * @property {boolean} [stdin] The text goes to standard input, and "-" to the command line.
 * @property {string} [permission] An entry of `permitted` that the field needs.
 *
 * @typedef {object} Action
 * @property {string} command "vm start"
 * @property {string} label Of the button or menu item.
 * @property {string} [submit] Label of the dialog's button, if it differs.
 * @property {string} [text] The consequence. An action without text and fields runs at once.
 * @property {Record<string, true>} [options] Options that are always given.
 * @property {Field[]} [fields]
 * @property {string[]} [states] States of the VM in which the action is offered; default: all.
 * @property {(vm: Vm) => boolean} [when]
 * @property {string} [permission] An entry of `permitted`; default: the command.
 * @property {boolean} [danger]
 * @property {boolean} [typeName] The user confirms by typing the name of the VM.
 * @property {boolean} [bulk] Offered for several VMs at once.
 * @property {boolean} [dryRun] The dialog offers a check with --dry-run.
 */

/** @param {Field} field @param {string} text */
function wordsOf(field, text) {
    if (field.stdin) return ["-"];
    return (field.separator ? text.split(field.separator) : [text]).map((part) => part.trim()).filter(Boolean);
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
    const args = vm ? [vm.name] : [];
    let input = "";
    for (const field of action.fields ?? []) {
        const value = (field.type === "hidden" ? initial : values)[field.arg];
        if (!value) continue;
        if (field.arg.startsWith("--")) options[field.arg.slice(2)] = field.type === "checkbox" || wordsOf(field, value);
        else if (!field.arg.endsWith("=")) args.push(...wordsOf(field, value));
        else if (value !== initial[field.arg]) args.push(field.arg + value.trim());
        if (field.stdin) input = value;
    }
    return { verb: action.command, args, options, input };
}

/**
 * Only hides pointless menu items: the cluster decides whether it accepts a command.
 * @param {Action} action
 * @param {Vm} vm
 */
export function appliesTo(action, vm) {
    return (action.states?.includes(vm.state) ?? true) && (action.when?.(vm) ?? true);
}
