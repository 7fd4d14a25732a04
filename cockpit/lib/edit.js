// SPDX-License-Identifier: GPL-2.0-or-later
// Dialogs that edit an object while a colleague may do the same. Three forms are compared: that of the object as it was opened, that of
// the object as it is now, and the user's. The command is made from the present one with the user's changes, and loses all that would
// change nothing. The forms' values are found in their views, so no dialog lists its fields.
import { CliError, run } from "./cli.js";
import { openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { DryRun } from "./dry-run.js";
import { controlsOf, initialValues } from "./form.js";
import { Fields } from "./problems.js";
import { query } from "./store.js";
import { alertBox } from "./widgets.js";

/** @typedef {import("./cli.js").Command} Command */
/** @typedef {import("./dialog.js").Values} Values */
/** @template T @typedef {{read: Command, find: (answer: any) => T | undefined}} Source */
/**
 * `of` is the object as the page shows it; undefined: the dialog adds one. `command` gets the object as it is now, and gives all of its
 * settings. `lists` are the text fields whose items merge, each with its separator.
 * @template T
 * @typedef {Omit<import("./dialog.js").Dialog, "body" | "command" | "edit"> & {
 *   of: T, source?: Source<T>, lists?: Record<string, "\n" | ", ">, command: (values: Values, object: T) => Command,
 *   body: (values: Values, object: T, dryRun: DryRun) => import("./dom.js").Child
 * }} EditDialog
 */
/** @typedef {{values: Values, view: import("./dom.js").View}} Form */

const READ_MS = 5000;
/** A field can bring up further fields, to this depth. */
const DEPTH = 4;
const MOST_NAMED = 12;
const SETTING = /^[\w.-]+\+?=/;

const same = (/** @type {unknown} */ a, /** @type {unknown} */ b) => JSON.stringify(a) === JSON.stringify(b);

/**
 * The object of this name in a list.
 * @template T
 * @param {string} verb @param {string} key of the list @param {string} [name] @returns {Source<T>}
 */
export function listed(verb, key, name) {
    return { read: { verb }, find: (answer) => answer[key].find((/** @type {{name: string}} */ item) => item.name === name) };
}

/** @param {string} separator @param {string[]} texts as opened, the user's, and the present one */
function mergedList(separator, texts) {
    const items = (/** @type {string} */ text) => text.split(separator === "\n" ? "\n" : /[\s,;]+/).map((item) => item.trim());
    const [opened, own, present] = texts.map((text) => items(text).filter(Boolean));
    const kept = own.filter((item) => present.includes(item) || !opened.includes(item));
    return [...new Set([...kept, ...present.filter((item) => !opened.includes(item))])].join(separator);
}

/** `wanted` without the options and settings that `idle` has too. @param {Command} wanted @param {Command} idle @returns {Command} */
function difference(wanted, idle) {
    if (wanted.verb !== idle.verb) return wanted;
    const hasInput = wanted.input !== idle.input;
    const options = Object.entries(wanted.options ?? {})
        .filter(([name, value]) => name === "yes" || (hasInput && same([value].flat(), ["-"])) || !same(value, idle.options?.[name]));
    return {
        verb: wanted.verb,
        args: wanted.args?.filter((word) => !SETTING.test(word) || !idle.args?.includes(word)),
        options: Object.fromEntries(options),
        input: hasInput ? wanted.input : "",
    };
}

/** @template T */
export class Edit {
    readAt = 0;
    /** The conflicts that the user has agreed to overwrite. */
    accepted = "";

    /** @param {EditDialog<T>} dialog @param {Source<T>} source */
    constructor(dialog, source) {
        this.dialog = dialog;
        this.source = source;
        this.object = dialog.of;
        /** @type {Form} */
        this.opened = { values: {}, view: h("div") };
        this.present = this.opened;
    }

    /** The form as it would open for this object. @param {T} object @returns {Form} */
    formOf(object) {
        const unused = Object.assign(new DryRun(), { held: true });
        let form = { values: {}, view: h("div") };
        for (let depth = 0, before = null; depth < DEPTH && !same(before, form.values); depth++) {
            before = form.values;
            const view = h("div", {}, this.dialog.body(before, object, unused));
            form = { values: initialValues(view), view };
        }
        return form;
    }

    /** At each drawing, since the choices of a field may arrive late. */
    look() {
        const { data, answeredAt } = query(this.source.read, { everyMs: READ_MS });
        if (data && answeredAt > this.readAt) this.object = this.source.find(data) ?? this.object;
        this.opened = this.formOf(this.dialog.of);
        this.present = same(this.object, this.dialog.of) ? this.opened : this.formOf(this.object);
    }

    /** Reads the object once more, because no event may have told of a change yet. @param {Values} values */
    async maySave(values) {
        const object = this.source.find(await run(this.source.read, true));
        if (object === undefined) throw new CliError("NOT_FOUND", "Somebody has removed it meanwhile.");
        this.object = object;
        this.readAt = Date.now();
        this.look();
        return !this.isInConflict(values);
    }

    /** @param {Values} own @returns {{values: Values, conflicts: string[]}} */
    merge(own) {
        const opened = this.opened.values, present = this.present.values;
        const values = { ...present };
        const conflicts = [];
        for (const name of Object.keys({ ...opened, ...own }).filter((one) => own[one] !== opened[one] && own[one] !== present[one])) {
            const texts = [opened[name], own[name], present[name]];
            const both = present[name] !== opened[name];
            const separator = both && texts.every((text) => text !== undefined) && this.dialog.lists?.[name];
            if (own[name] === undefined) delete values[name];
            else values[name] = separator ? mergedList(separator, texts) : own[name];
            if (both && !separator) conflicts.push(name);
        }
        return { values, conflicts };
    }

    /** False: nothing would change. @param {Values} own */
    command(own) {
        const wanted = this.dialog.command(this.merge(own).values, this.object);
        const idle = this.dialog.command(this.present.values, this.object);
        return !same(wanted, idle) && difference(wanted, idle);
    }

    /** The label of a field, and its present value as the form would show it. @param {string} name */
    described(name) {
        const value = this.present.values[name];
        const { view } = value === undefined ? this.opened : this.present;
        const control = controlsOf(view).find(({ props }) => props.name === name);
        const label = new Fields(view, {}).all.find(({ names }) => names.includes(name))?.label ?? control?.props["aria-label"] ?? name;
        return { label, shown: control?.children.find(({ props }) => props.value === value)?.children[0]?.text ?? value };
    }

    /** A sentence for each field that both have changed. @param {Values} own */
    conflicts(own) {
        return this.merge(own).conflicts.map((name) => this.described(name))
            .map(({ label, shown }) => `“${label}” is now ${shown ? `“${shown}”` : "not set"}.`);
    }

    /** The form still shows the former values of these fields. @param {Values} own */
    keptView(own) {
        const opened = this.opened.values, present = this.present.values;
        const { conflicts } = this.merge(own);
        const kept = Object.keys({ ...opened, ...present }).filter((name) => opened[name] !== present[name] && !conflicts.includes(name));
        const labels = [...new Set(kept.slice(0, MOST_NAMED).map((name) => this.described(name).label))];
        return kept.length > 0 &&
            h("p.muted", {}, `Changed since this dialog was opened, and kept: ${labels.join(", ")}`, kept.length > MOST_NAMED && ", …");
    }

    /** @param {Values} own */
    isInConflict(own) {
        const conflicts = this.conflicts(own).join();
        return Boolean(conflicts) && conflicts !== this.accepted;
    }

    /** @param {Values} own */
    conflictView(own) {
        const conflicts = this.conflicts(own);
        const onchange = (/** @type {{target: HTMLInputElement}} */ { target }) => (this.accepted = target.checked ? conflicts.join() : "");
        return conflicts.length > 0 && alertBox("warning", "Somebody else has changed the same meanwhile", [
            conflicts.map((text) => h("p.lines", {}, text)),
            h("div.field.check", {},
                h("label", {}, h("input", { type: "checkbox", key: conflicts.join(), onchange }), "Replace it with my value")),
        ]);
    }
}

/** @template T @param {EditDialog<T>} dialog */
export function openEdit(dialog) {
    const { of, source, body, command } = dialog;
    const edit = of !== undefined && source ? new Edit(dialog, source) : undefined;
    openDialog({
        ...dialog,
        edit,
        body: (values, dryRun) => body(values, of, dryRun),
        command: (values) => (edit ? edit.command(values) : command(values, of)),
    });
}
