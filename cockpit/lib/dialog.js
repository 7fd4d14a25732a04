// SPDX-License-Identifier: GPL-2.0-or-later
// The modal dialog. After a refusal it stays open, with the cause and with everything that the user has typed.
// Its command is tried while the form is filled in. Errors and obstacles stand at the fields that they are about (problems.js), and
// effects above the buttons (effects.js). The button does nothing that the dialog has not shown.
import { AddedOptions } from "./added-options.js";
import { CliError, outcome } from "./cli.js";
import { completed, send, termsOf } from "./dialog-send.js";
import { h, redraw } from "./dom.js";
import { DryRun } from "./dry-run.js";
import { effectsView, progressView } from "./effects.js";
import { controlsOf } from "./form.js";
import { icon } from "./icons.js";
import { Fields, problemOf, problemText } from "./problems.js";
import { toast } from "./toasts.js";
import { alertBox, button, errorText, spinner } from "./widgets.js";

/** @typedef {import("./cli.js").Command} Command */
/** @typedef {Record<string, string>} Values the fields by name: none at the first drawing, and no unchecked box */
/**
 * What a command gives by a name that can pass to another object. `lost` has the titles of those that the answer of `read` lacks.
 * @typedef {{read: Command, lost: (answer: any) => string[]}} Subject
 */
/**
 * @typedef {object} Dialog
 * @property {string} title
 * @property {(values: Values, dryRun: DryRun) => import("./dom.js").Child} body drawn like a page, so it may call query()
 * @property {(values: Values) => Command | false} [command] tried whenever the form changes, and run by the submit button; called only
 *   when no required field is empty. False: there is nothing to do. It may throw a fieldError().
 * @property {(values: Values, complete: boolean) => Command | Command[] | false} [check] tried in place of `command`; `complete`: no
 *   required field is empty
 * @property {Subject[]} [subjects] looked for just before the command is sent
 * @property {number} [everyMs] repeats the dry run
 * @property {boolean | string} [ownWarnings] the body shows the dry run's warnings: all, or those with this code
 * @property {(dryRun: DryRun) => import("./problems.js").Problem[]} [obstacles] further ones in the dry run's answer
 * @property {import("./edit.js").Edit<any>} [edit] set by openEdit()
 * @property {string} [label] of the submit button; none: there is no such button
 * @property {(values: Values, command: Command) => unknown} [submit] in place of running `command`; the dialog closes when its promise
 *   resolves
 * @property {(values: Values, dryRun: DryRun) => boolean} [ready] false disables the submit button
 * @property {boolean} [danger] it destroys or interrupts something, so Enter in a field does not submit it
 * @property {boolean} [wide]
 */
/**
 * `refused` has the values at which `error` came. `idle`: `command` has nothing to do. `fault` is what it has thrown.
 * `unseen` is the key of the dry run that has stopped the button.
 * @typedef {Dialog & {
 *   key: number, dryRun: DryRun, added: AddedOptions, form?: HTMLFormElement | null, edited?: boolean, busy?: boolean, error?: unknown,
 *   refused?: Values, fields?: Fields, idle?: boolean, fault?: CliError, hidden?: boolean, unseen?: string
 * }} OpenDialog
 */

const UNSEEN_TEXT = "This has effects that were not shown before. Read them, and press the button again to go on.";
const UNANSWERED_TEXT = "The cluster did not say in time what this would do now. Press the button again to go on all the same.";

/** @type {OpenDialog | null} */
let current = null;
let lastKey = 0;

/** @param {Dialog} dialog @param {unknown} [error] a refusal with which it begins */
export function openDialog(dialog, error) {
    current?.dryRun.hold(true);
    current = { ...dialog, key: ++lastKey, dryRun: new DryRun(dialog.everyMs), added: new AddedOptions(), error, refused: {} };
    redraw();
}

export function isDialogOpen() {
    return current !== null;
}

export function isDialogEdited() {
    return Boolean(current?.edited);
}

/** The command with those options that the open dialog has added as remedies. @param {Command} command */
export function withAddedOptions(command) {
    return current?.busy ? current.added.complete(command, valuesOf(current)) : command;
}

/** The fields of the dialog whose command is running. */
export function submittedFields() {
    return current?.busy ? current.fields : undefined;
}

export function closeDialog() {
    current?.dryRun.hold(true);
    current = null;
    redraw();
}

/** @param {OpenDialog} dialog */
function valuesOf({ form }) {
    /** @type {Values} */
    const values = {};
    if (form) new FormData(form).forEach((value, name) => (values[name] = String(value)));
    return values;
}

/** @param {OpenDialog} dialog @param {Event} event */
async function onSubmit(dialog, event) {
    event.preventDefault();
    if (dialog.busy || dialog.ready?.(valuesOf(dialog), dialog.dryRun) === false) return;
    dialog.busy = true;
    dialog.dryRun.hold(true);
    dialog.error = null;
    dialog.unseen = undefined;
    dialog.refused = valuesOf(dialog);
    try {
        const reason = await send(dialog, dialog.refused);
        if (!reason && current === dialog) closeDialog();
        else if (reason && current !== dialog) toast("error", `${dialog.title}: not done`, reason);
    } catch (error) {
        dialog.error = error;
        if (current !== dialog) toast("error", `${dialog.title}: ${outcome(error).toLowerCase()}`, errorText(error));
    }
    dialog.busy = false;
    dialog.dryRun.hold(current !== dialog);
    redraw();
}

/**
 * A browser submits a form at Enter in any field. Here that needs an edit first, since the key may be a repeat of the one that has opened
 * the dialog. A dangerous dialog takes it only in the field `typed`, where the user confirms with a name.
 * @param {OpenDialog} dialog
 * @param {KeyboardEvent} event
 */
function guardEnter(dialog, event) {
    const field = event.target;
    const isField = field instanceof HTMLInputElement || field instanceof HTMLSelectElement;
    if (event.key !== "Enter" || !isField || field.type === "file") return;
    if (!dialog.edited || (dialog.danger && field.name !== "typed")) event.preventDefault();
}

/** While the pointer is on the buttons the form keeps its height, so that an answer cannot move them. @param {HTMLFormElement} form */
function steady(form) {
    const release = () => form.style.removeProperty("height");
    form.addEventListener("pointermove", ({ target }) => {
        if (/** @type {Element} */ (target).closest("footer")) form.style.height ||= `${form.getBoundingClientRect().height}px`;
        else release();
    });
    for (const type of ["pointerleave", "input", "submit"]) form.addEventListener(type, release);
}

/** In a full dialog the effects take their room from the fields. @param {HTMLElement} body */
function keepTypingInSight(body) {
    const observer = new ResizeObserver(() => body.querySelector("input:not([type=checkbox]):focus")?.scrollIntoView({ block: "nearest" }));
    observer.observe(body);
    return () => observer.disconnect();
}

/** @param {OpenDialog} dialog @param {HTMLDialogElement} element */
function show(dialog, element) {
    dialog.form = element.querySelector("form");
    element.showModal();
    // Without a field the focus goes to Cancel, so that a stray Enter destroys nothing.
    const first = element.querySelector("input:not([readonly], [type=radio]), :checked[type=radio], select, textarea, footer .link");
    /** @type {HTMLElement} */ (first).focus();
    redraw();
    return () => element.close();
}

/** @param {OpenDialog} dialog @param {HTMLFormElement} form @param {Values} values */
function tryForm(dialog, form, values) {
    const { dryRun, check } = dialog;
    const complete = !form.querySelector(":invalid");
    dialog.fault = undefined;
    try {
        const own = complete && !form.querySelector("select:empty") ? dialog.command?.(values) : undefined;
        dialog.idle = own === false;
        // The effects are of use before the user confirms with a name.
        const tried = check ? check(values, complete) : ("typed" in values || dialog.ready?.(values, dryRun) !== false) && own;
        dryRun.follow(completed(dialog, tried, values), termsOf(dialog));
    } catch (error) {
        if (!(error instanceof CliError)) throw error;
        Object.assign(dialog, { fault: error, idle: false });
        dryRun.follow(false);
    }
}

/** The values lack the fields that this drawing adds. @param {HTMLFormElement} form @param {import("./dom.js").View} body */
function hasFieldsOf(form, body) {
    const names = new Set([...form.elements].map((element) => element.getAttribute("name")));
    return controlsOf(body).every(({ props }) => names.has(props.name));
}

/** Before the first edit, an empty field is no fault of the user's. @param {OpenDialog} dialog @param {Fields} fields */
function foundProblems({ dryRun, obstacles, fault, edited }, fields) {
    const isEarly = (/** @type {import("./problems.js").Problem} */ problem) => {
        const at = fields.placeOf(problem);
        return at ? !at.isBox && !at.names.some((name) => fields.values[name]) : problem.error?.code === "USAGE";
    };
    return [...fault ? [problemOf(fault)] : [], ...dryRun.problems(), ...obstacles?.(dryRun) ?? []]
        .filter((problem) => edited || !isEarly(problem));
}

/** @param {OpenDialog} dialog @param {import("./dom.js").Child[]} boxes @param {boolean} refused */
function outcomeView({ dryRun, command, check, idle, ownWarnings, fields }, boxes, refused) {
    const tries = Boolean(command ?? check);
    const effects = effectsView(dryRun, ownWarnings, fields?.fieldOf);
    const isFilled = [...boxes, ...effects].some(Boolean);
    const progress = tries && progressView(dryRun, { refused, idle: idle ? "Nothing is changed yet." : "The effects will be shown here." });
    const props = { class: tries && "tries", hidden: !tries && !isFilled, tabindex: isFilled ? 0 : null };
    return h("section.dialog-outcome", { ...props, "aria-label": "Effects", "aria-live": "polite" },
        boxes,
        h("div.dialog-effects", { "aria-busy": !dryRun.isCurrent() }, effects),
        h("div.muted", {}, progress));
}

/** A refusal leaves its field when that is edited. @param {OpenDialog} dialog @param {Values} values */
function contents(dialog, values) {
    const { dryRun, added, edit, form, error, refused = {} } = dialog;
    if (!dialog.busy) edit?.look();
    const body = h("div.dialog-body.stack", { onmount: keepTypingInSight },
        dialog.body(values, dryRun), h("div.stack", { key: "added" }, added.view()));
    const isDrawn = form && hasFieldsOf(form, body);
    if (isDrawn && !dialog.busy) tryForm(dialog, form, values);
    // A drawing changes values without an event, as when the choices of a field arrive.
    if (form) queueMicrotask(() => (!isDrawn || JSON.stringify(valuesOf(dialog)) !== JSON.stringify(values)) && redraw());
    const fields = (dialog.fields = new Fields(body, values));
    const refusal = error ? problemOf(error) : null;
    const at = refusal && fields.placeOf(refusal);
    const stands = refusal && !at?.names.some((name) => values[name] !== refused[name]);
    const found = foundProblems(dialog, fields).filter(({ text }) => !stands || text !== refusal.text);
    const all = stands ? [{ ...refusal, scrolls: true }, ...found] : found;
    all.forEach((problem) => added.offer(problem, fields));
    const elsewhere = found.filter((problem) => !fields.placeOf(problem));
    return [
        fields.withProblems(body, all),
        outcomeView(dialog, [
            stands && alertBox("error", outcome(error), at ? `See “${at.label}”.` : problemText(refusal, fields)),
            dialog.unseen === dryRun.key && alertBox("warning", "Not done yet", dryRun.unanswered ? UNANSWERED_TEXT : UNSEEN_TEXT),
            form && edit?.conflictView(values),
            form && edit?.keptView(values),
            elsewhere.length > 0 && alertBox("warning", "This stands in the way", elsewhere.map((one) => problemText(one, fields))),
        ], !stands && found.length > elsewhere.length),
    ];
}

/** What was tried before may be outdated when the dialog comes back. @param {OpenDialog} dialog @param {boolean} hidden */
function setHidden(dialog, hidden) {
    const element = dialog.form?.closest("dialog");
    dialog.hidden = hidden;
    dialog.dryRun.latest = null;
    dialog.dryRun.hold(hidden);
    if (hidden) element?.close();
    else element?.showModal();
}

/** @param {boolean} [hidden] nobody is logged in */
export function dialogView(hidden = false) {
    const dialog = current;
    if (!dialog) return null;
    if (hidden !== Boolean(dialog.hidden)) setHidden(dialog, hidden);
    const values = valuesOf(dialog);
    const inside = contents(dialog, values);
    const { busy, idle, edit, dryRun } = dialog;
    const disabled = Boolean(busy || idle || edit?.isInConflict(values)) || dialog.ready?.(values, dryRun) === false;
    const props = {
        key: dialog.key,
        class: dialog.wide && "wide",
        "aria-label": dialog.title,
        onmount: (/** @type {HTMLDialogElement} */ element) => show(dialog, element),
        onclose: (/** @type {{target: HTMLDialogElement}} */ { target }) =>
            current === dialog && !dialog.hidden && !target.open && closeDialog(),
    };
    const onsubmit = (/** @type {Event} */ event) => onSubmit(dialog, event);
    const onkeydown = (/** @type {KeyboardEvent} */ event) => guardEnter(dialog, event);
    const onedit = () => (dialog.edited = true);
    return h("dialog", props, h("form", { oninput: onedit, onchange: onedit, onkeydown, onsubmit, onmount: steady },
        h("h2.tone-warning", {}, dialog.danger && icon("warning"), dialog.title),
        inside,
        h("footer.row", {},
            dialog.label && h(`button.button.${dialog.danger ? "danger" : "primary"}`, { disabled },
                dialog.busy && spinner(), dialog.label),
            button(dialog.label && !dialog.busy ? "Cancel" : "Close", closeDialog, "link"))));
}
