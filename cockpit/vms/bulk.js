// SPDX-License-Identifier: GPL-2.0-or-later
// Actions on several VMs. A refusal for one VM does not stop the others.
import { showNotices, submit } from "../lib/actions.js";
import { outcome } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h, redraw } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { commandHelp } from "../lib/help.js";
import { memo } from "../lib/memo.js";
import { itemButton, menu } from "../lib/menu.js";
import { toast } from "../lib/toasts.js";
import { button, errorText, facts, meter } from "../lib/widgets.js";
import { appliesTo, commandOf } from "./actions/action.js";
import { GROUPS, MAIN_ACTIONS } from "./actions/menu.js";
import { formView } from "./form.js";
import { granted } from "./granted.js";
import { offered } from "./perform.js";
import { sameVms } from "./source.js";

/** @typedef {import("./actions/action.js").Action} Action */
/** @typedef {import("../lib/types.js").Vm} Vm */

/** clusterd gives a user 16 connections, and the page needs some of them itself. */
const PARALLEL = 4;
const NAMES_SHOWN = 20;

/** @param {Vm[]} vms */
function names(vms) {
    const first = vms.slice(0, NAMES_SHOWN).map((vm) => vm.name).join(", ");
    return vms.length > NAMES_SHOWN ? `${first} and ${vms.length - NAMES_SHOWN} more` : first;
}

/**
 * Empties the queue.
 * @param {Action} action
 * @param {Vm[]} queue
 * @param {Record<string, string>} values
 */
async function submitAll(action, queue, values) {
    const total = count(queue.length, "VM");
    /** @type {[string, import("../lib/dom.js").Child][]} */
    const failures = [];
    /** @type {import("../lib/actions.js").Notice[]} */
    const notices = [];
    let accepted = 0;
    async function work() {
        for (let vm = queue.shift(); vm; vm = queue.shift()) {
            const { name } = vm;
            try {
                await submit(`${action.label}: ${name}`, commandOf(action, vm, values),
                    (_, own) => notices.push(...own.map((notice) => ({ ...notice, vm: name }))));
                accepted++;
            } catch (error) {
                failures.push([`${vm.name}: ${outcome(error)}`, errorText(error)]);
            }
            redraw();
        }
    }
    await Promise.all(Array.from({ length: PARALLEL }, work));
    const title = `${action.label}: accepted for ${accepted} of ${total}`;
    showNotices(action.label, notices);
    if (failures.length) toast("error", title, h("div.vm-failures", { tabindex: 0 }, facts(failures)));
    else toast("ok", title);
}

/**
 * VMs are tried together if the command takes several, so that none of them counts as a side effect of another.
 * @param {Action} action @param {Vm[]} vms @param {Record<string, string>} values
 */
function commandsToTry(action, vms, values) {
    const help = commandHelp(action.command);
    if (!help) return false;
    const size = help.words.length === 1 && help.words[0].repeats ? help.max_words : 1;
    return Array.from({ length: Math.ceil(vms.length / size) }, (_, i) => {
        const some = vms.slice(i * size, (i + 1) * size);
        return { ...commandOf(action, some[0], values), ...size > 1 && { args: some.map(({ name }) => name) } };
    });
}

/** @param {Action} action @param {Vm[]} selected */
function performAll(action, selected) {
    const forbidden = new Set(selected.filter((vm) => !granted(action, vm)));
    const vms = selected.filter((vm) => !forbidden.has(vm) && appliesTo(action, vm));
    const skipped = selected.filter((vm) => !forbidden.has(vm) && !appliesTo(action, vm));
    const fields = granted(action, vms[0])?.fields ?? [];
    const queue = [...vms];
    openDialog({
        title: `${action.label}: ${count(vms.length, "VM")}`,
        label: action.submit ?? action.label,
        danger: action.danger,
        body: () => [
            h("p", {}, h("strong", {}, names(vms))),
            skipped.length > 0 && h("p.muted", {}, `Skipped because of their state: ${names(skipped)}`),
            forbidden.size > 0 && h("p.muted", {}, `Skipped because your grants do not allow it: ${names([...forbidden])}`),
            action.text && h("p", {}, action.text),
            formView(fields, {}),
            queue.length < vms.length && queue.length > 0 && [
                meter("Requests", 1 - queue.length / vms.length, `${queue.length} left`),
                h("div", {}, button("Skip the rest", () => queue.splice(0))),
            ],
        ],
        subjects: [sameVms(vms)],
        check: (values, complete) => complete && commandsToTry(action, vms, values),
        submit: (values) => submitAll(action, queue, values),
    });
}

/** VMs of one project and role have the same actions, so thousands of selected VMs need few checks. */
const byRights = memo((/** @type {Vm[]} */ vms) => {
    /** @type {Record<string, Vm[]>} */
    const groups = {};
    for (const vm of vms) (groups[`${vm.role} ${vm.project}`] ??= []).push(vm);
    return Object.values(groups);
});

/** @param {Vm[]} selected */
export function bulkButtons(selected) {
    const groups = byRights(selected);
    const allowed = (/** @type {Action} */ action) => groups.filter(([first]) => offered(action, first));
    const applies = (/** @type {Action} */ action) => allowed(action).some((vms) => vms.some((vm) => appliesTo(action, vm)));
    const items = (/** @type {Action[]} */ actions) => actions
        .filter((action) => action.bulk && allowed(action).length > 0 && (!action.rare || applies(action)))
        .map((action) => ({
            label: action.label, danger: action.danger, run: () => performAll(action, selected),
            reason: !applies(action) && (action.why ?? "Not in their state"),
        }));
    return [
        items(MAIN_ACTIONS).map((item) => itemButton(item, "secondary", { key: item.label, class: "vm-shortcut" })),
        menu("Actions for the selection", items(GROUPS.flat()), "Actions"),
    ];
}
