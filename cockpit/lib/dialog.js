// SPDX-License-Identifier: GPL-2.0-or-later
// The modal dialog. After a refusal it stays open, with the cause and with everything that the user has typed.
import { outcome } from "./cli.js";
import { h, redraw } from "./dom.js";
import { icon } from "./icons.js";
import { toast } from "./toasts.js";
import { button, errorBox, errorText, spinner } from "./widgets.js";

/** @typedef {Record<string, string>} Values the fields by name: none at the first drawing, and no unchecked box */
/**
 * @typedef {object} Dialog
 * @property {string} title
 * @property {(values: Values) => import("./dom.js").Child} body drawn like a page, so it may call query()
 * @property {string} [label] of the submit button
 * @property {(values: Values) => unknown} [submit] the dialog closes when its promise resolves
 * @property {(values: Values) => boolean} [ready] false disables the submit button
 * @property {boolean} [danger] it destroys or interrupts something, so Enter in a field does not submit it
 * @property {boolean} [wide]
 */
/** @typedef {Dialog & {key: number, form?: HTMLFormElement | null, edited?: boolean, busy?: boolean, error?: unknown}} OpenDialog */

/** @type {OpenDialog | null} */
let current = null;
let lastKey = 0;

/** @param {Dialog} dialog */
export function openDialog(dialog) {
    current = { ...dialog, key: ++lastKey };
    redraw();
}

export function closeDialog() {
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
    if (dialog.busy || dialog.ready?.(valuesOf(dialog)) === false) return;
    dialog.busy = true;
    dialog.error = null;
    try {
        await dialog.submit?.(valuesOf(dialog));
        if (current === dialog) closeDialog();
    } catch (error) {
        dialog.error = error;
        if (current !== dialog) toast("error", `${dialog.title}: ${outcome(error).toLowerCase()}`, errorText(error));
    }
    dialog.busy = false;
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

export function dialogView() {
    const dialog = current;
    if (!dialog) return null;
    const values = valuesOf(dialog);
    const disabled = Boolean(dialog.busy) || dialog.ready?.(values) === false;
    const props = {
        key: dialog.key,
        class: dialog.wide && "wide",
        "aria-label": dialog.title,
        onmount: (/** @type {HTMLDialogElement} */ element) => show(dialog, element),
        onclose: () => current === dialog && closeDialog(),
    };
    const onsubmit = (/** @type {Event} */ event) => onSubmit(dialog, event);
    const onkeydown = (/** @type {KeyboardEvent} */ event) => guardEnter(dialog, event);
    const onedit = () => (dialog.edited = true);
    return h("dialog", props, h("form", { oninput: onedit, onchange: onedit, onkeydown, onsubmit },
        h("h2.tone-warning", {}, dialog.danger && icon("warning"), dialog.title),
        h("div.dialog-body.stack", {}, dialog.body(values)),
        Boolean(dialog.error) && errorBox(outcome(dialog.error), dialog.error),
        h("footer.row", {},
            dialog.submit && h(`button.button.${dialog.danger ? "danger" : "primary"}`, { disabled },
                dialog.busy && spinner(), dialog.label),
            button(dialog.submit && !dialog.busy ? "Cancel" : "Close", closeDialog, "link"))));
}
