// SPDX-License-Identifier: GPL-2.0-or-later
// Offers an action for one VM, asks for its fields, and runs its command.
import { restoredVmsView } from "../backups/restore_plan.js";
import { act, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { textField } from "../lib/form.js";
import { itemButton } from "../lib/menu.js";
import { go, route } from "../lib/router.js";
import { toast } from "../lib/toasts.js";
import { iconText, prose } from "../lib/widgets.js";
import { submitWithUndo } from "../trash/undo.js";
import { appliesTo, commandOf, reasonAgainst } from "./actions/action.js";
import { PROJECT } from "./actions/projects.js";
import { planView, withoutPassword } from "./dry-run.js";
import { formView, lacksChoices } from "./form.js";
import { granted } from "./granted.js";
import { sameVms } from "./source.js";

/** @typedef {import("./actions/action.js").Action} Action */
/** @typedef {import("./actions/action.js").Values} Values */
/** @typedef {import("../lib/types.js").Vm} Vm */

/** The action as the user has it on this VM, whatever its state; or null. @param {Action} whole @param {Vm} [vm] */
export function offered(whole, vm) {
    const action = granted(whole, vm);
    return action?.fields?.some((field) => field.required && lacksChoices(field)) ? null : action;
}

/** @param {string} title @param {import("./types.js").ExecResult} result */
function showOutput(title, { exit_status: status, signal, output, error_output: errors, truncated }) {
    const body = () => [
        iconText(status ? "error" : "ok", signal ? `Ended by signal ${signal}` : `Exit status ${status}`),
        output && h("pre.vm-output", { tabindex: 0 }, output),
        errors && [h("strong", {}, "Standard error"), h("pre.vm-output", { tabindex: 0 }, errors)],
        truncated && iconText("warning", "The output is truncated."),
    ];
    openDialog({ title, wide: true, body });
}

/** @param {string} title @param {import("../lib/cli.js").Command} command */
async function runAndReport(title, command) {
    const replaces = command.verb === "vm snapshot-revert" || (command.verb === "vm restore" && command.options?.replace);
    const result = await (replaces ? submitWithUndo : submit)(title, command);
    const [name, newName] = command.args ?? [];
    if (command.verb === "vm exec") showOutput(`Output from ${name}`, result);
    const warned = result.notices?.some((/** @type {{code: string}} */ { code }) => code === "operation-warning");
    if (result.operation?.text && !warned) toast("ok", title, prose(result.operation.text));
    if (command.verb === "backups restore") openDialog({ title, wide: true, body: () => restoredVmsView(result.vms) });
    if (route().path[1] !== name) return;
    if (command.verb === "vm rename") go(["vms", newName]);
    if (command.verb === "vm remove") go(["vms"]);
}

/**
 * "Detach: vdb of web1"
 * @param {Action} action
 * @param {Vm | undefined} vm
 * @param {Values} initial
 */
function titleOf({ label, fields = [] }, vm, initial) {
    const parts = fields.filter((field) => field.type === "hidden").map((field) => initial[field.arg]).filter(Boolean);
    const subject = vm ? [...parts, vm.name].join(" of ") : initial.subject;
    return subject ? `${label}: ${subject}` : label;
}

/**
 * @param {Action} whole
 * @param {Vm} [vm]
 * @param {Values} [initial] present and hidden values; without a VM, `subject` for the title
 * @param {Vm} [about] whose role and project count, for a command that names its VM in a field
 */
export function perform(whole, vm, initial = {}, about = vm) {
    const action = granted(whole, about) ?? whole;
    const asChosen = (/** @type {Values} */ values) => granted(whole, about, values[PROJECT.arg]) ?? action;
    const { text, fields = [], typeName, source, part } = action;
    const title = titleOf(action, vm, initial);
    const command = (/** @type {Values} */ values, present = initial) => commandOf(asChosen(values), vm, values, present);
    if (!text && !fields.length) {
        act(title, command({}));
        return;
    }
    const forThisVm = (/** @type {import("./actions/action.js").Field} */ field) =>
        (field.ofVm && vm ? { ...field, value: field.ofVm.replace("*", vm.name) } : field);
    const needsSetting = action.command.endsWith(" set") && fields.some(({ arg }) => arg.endsWith("="));
    const hasWork = (/** @type {Values} */ values) => !needsSetting || Boolean(command(values).args?.some((word) => word.includes("=")));
    openEdit({
        title,
        label: action.submit ?? action.label,
        danger: action.danger,
        wide: fields.length > 7 || fields.some((field) => field.stdin),
        of: initial,
        source,
        subjects: [...vm ? [sameVms([vm])] : [], ...part ? [part] : []],
        ownWarnings: action.command === "backups restore" && "restore-warning",
        body: (values, present, dryRun) => [
            text && h("p", {}, text),
            formView((asChosen(values).fields ?? []).map(forThisVm), present, values),
            planView(dryRun),
            typeName && textField("typed", `Type ${vm?.name} to confirm`),
        ],
        command,
        check: source ? undefined : (values, complete) => complete && hasWork(values) && withoutPassword(command(values), values),
        ready: (values) => hasWork(values) && (!typeName || values.typed?.trim() === vm?.name),
        submit: (_, given) => runAndReport(title, given),
    });
}

/**
 * An action that the user's role forbids is left out. So is one that does not apply to a template, because that state lasts.
 * @param {Action} whole
 * @param {Vm} [vm]
 * @param {Values} [initial]
 * @param {Vm} [about] as for perform()
 */
export function actionItem(whole, vm, initial, about = vm) {
    const action = offered(whole, about);
    if (!action || (vm && (action.rare || vm.state === "template") && !appliesTo(action, vm))) return false;
    const run = () => perform(whole, vm, initial, about);
    return { label: action.label, danger: action.danger, reason: vm && reasonAgainst(action, vm), run };
}

/** @param {Action} action @param {Vm} [vm] @param {Values} [initial] @param {"primary" | "secondary" | "link"} [kind] */
export function actionButton(action, vm, initial, kind) {
    return itemButton(actionItem(action, vm, initial), kind);
}
