// SPDX-License-Identifier: GPL-2.0-or-later
// Puts a command's errors and obstacles at the fields of a dialog, and names its options by the fields' labels.
// The command says what each is about (cli/output/fault.h). The fields are found in the dialog's view, so no dialog lists them.
import { CliError } from "./cli.js";
import { h } from "./dom.js";
import { optionsIn, waysOf, waysView, withLinks } from "./hints.js";
import { iconText } from "./widgets.js";

/** @typedef {import("./dom.js").View} View */
/**
 * @typedef {object} Problem
 * @property {string} text
 * @property {string} [hint]
 * @property {string} [about] an option ("--disk"), a key ("memory=") or a word ("NAME")
 * @property {string[]} [remedies] options that would overcome it
 * @property {import("./cli.js").Command | null} [command]
 * @property {CliError} [error] none for an obstacle
 * @property {boolean} [scrolls] its field is brought into sight
 */
/** @typedef {{view: View, label: string, names: string[], args: string[], isBox: boolean}} Field */

const CONTROLS = ["input", "select", "textarea"];
const VERBATIM = ["code", "pre", "textarea", "select", "label"];
const OPTION = /(?:\b(the same(?: command)? with(?:out)?|add|give|leave out) )?(?<![\w'-])(--[a-z][a-z\d-]*)(?: [A-Z][A-Z=_]+\b)?/g;

/** @param {unknown} error @returns {Problem} */
export function problemOf(error) {
    if (!(error instanceof CliError)) return { text: error instanceof Error ? error.message : String(error) };
    const { about = error.about, remedies } = error.answer?.error ?? {};
    return { text: error.message, hint: error.hint, about, remedies, command: error.command, error };
}

/** @param {View} view @returns {string} */
const textOf = (view) => view.text ?? view.children.map(textOf).join("");

/** @param {View} view @returns {View[]} */
const descendants = (view) => view.children.flatMap((child) => [child, ...descendants(child)]);

/** "keyId", "--key-id" and "key_id=" are the same, and so are "ca" and "--ca-file". @param {string} name */
const plain = (name) => name.toLowerCase().replace(/\b-file$|[-_=]/g, "");

/** @param {View} view @returns {Field[]} */
function fieldsIn(view) {
    const label = /\bfield\b/.test(view.props.class ?? "") && view.children.find(({ tag }) => tag === "label" || tag === "legend");
    if (!label) return view.children.flatMap(fieldsIn);
    const inside = descendants(view);
    const controls = inside.filter(({ tag, props }) => CONTROLS.includes(tag) && props.name && props.type !== "radio");
    const flags = inside.filter(({ tag, props }) => tag === "option" && props.value.startsWith("--")).map(({ props }) => props.value);
    const names = controls.map(({ props }) => props.name);
    const args = [...view.props["data-arg"]?.split(" ") ?? names.slice(0, 1), ...flags];
    return [{ view, label: textOf(label), names, args, isBox: label.tag === "label" && controls[0]?.props.type === "checkbox" }];
}

/** What the command was given for the option, key or word. @param {Problem} problem */
function givenFor({ about = "", text, command }) {
    const { args = [], options = {} } = command ?? {};
    if (about.startsWith("--")) return [options[about.slice(2)]].flat().filter((value) => typeof value === "string");
    if (about.endsWith("=") && args[0] === about.slice(0, -1)) return args.slice(1);
    if (about.endsWith("=")) return args.filter((word) => word.startsWith(about)).map((word) => word.slice(about.length));
    return about ? args.filter((word) => text.includes(word)) : [];
}

/** @param {HTMLElement} element @param {boolean} [scrolls] */
function reveal(element, scrolls) {
    element.closest("details")?.setAttribute("open", "");
    if (scrolls) element.parentElement?.scrollIntoView({ block: "nearest" });
}

export class Fields {
    /** @param {View} body @param {Record<string, string>} values */
    constructor(body, values) {
        this.all = fieldsIn(body);
        this.values = values;
    }

    /** @param {string} arg */
    giving(arg) {
        return this.all.filter(({ args }) => args.some((own) => plain(own) === plain(arg)));
    }

    /** Of several fields for one option, the last whose value the text has. @param {Problem} problem @returns {Field | undefined} */
    placeOf(problem) {
        const valueOf = (/** @type {Field} */ { names }) => this.values[names[0]]?.trim();
        const named = problem.about ? this.giving(problem.about) : [];
        const given = givenFor(problem);
        return named.findLast((field) => valueOf(field) && problem.text.includes(valueOf(field))) ?? named[0]
            ?? this.all.find((field) => !field.isBox && field.names[0] !== "typed" && valueOf(field) && given.includes(valueOf(field)))
            ?? problem.remedies?.flatMap((option) => this.giving(option))[0]
            ?? this.spokenOf(problem);
    }

    /** Bad input that names no option may still use a field's own words: "an NFS export is given as". @param {Problem} problem */
    spokenOf({ text, error }) {
        const isIn = (/** @type {Field} */ { label }) => ` ${text.toLowerCase()} `.includes(` ${label.toLowerCase()} `);
        return error?.code === "BAD_INPUT" ? this.all.find((field) => this.values[field.names[0]] && isIn(field)) : undefined;
    }

    /** "add --stop" becomes "tick “Shut down first”". @param {string} text */
    labelled(text) {
        return text.replace(OPTION, (whole, /** @type {string | undefined} */ verb, option) => {
            const [field] = this.giving(option);
            if (!field) return whole;
            const deed = verb && (verb.endsWith("out") ? "clear " : field.isBox ? "tick " : "set ");
            return `${deed ?? ""}“${field.label}”`;
        });
    }

    /** @param {View} view @returns {View} */
    inWords(view) {
        if (view.text?.includes("--")) return { ...view, text: this.labelled(view.text) };
        if (!view.children.length || VERBATIM.includes(view.tag)) return view;
        const children = view.children.map((child) => this.inWords(child));
        return children.every((child, i) => child === view.children[i]) ? view : { ...view, children };
    }

    /** @param {Field} field @param {Problem[]} problems @returns {View} */
    marked(field, problems) {
        const id = `problem-${this.all.indexOf(field)}`;
        const props = { "aria-invalid": problems.some(({ error }) => error), "aria-describedby": id };
        const mark = (/** @type {View} */ view) => (CONTROLS.includes(view.tag) ? { ...view, props: { ...view.props, ...props } } : view);
        const line = (/** @type {Problem} */ problem) =>
            h("div", { key: `${problem.text} ${problem.scrolls}`, onmount: (/** @type {HTMLElement} */ e) => reveal(e, problem.scrolls) },
                iconText(problem.error ? "error" : "warning", problemText(problem, this, field)));
        const lines = h("div.field-problems", { id, key: "problems", role: "alert" }, problems.map(line));
        return { ...field.view, children: [...field.view.children.map(mark), lines] };
    }

    /** @param {View} body @param {Problem[]} problems */
    withProblems(body, problems) {
        const places = problems.map((problem) => this.placeOf(problem));
        /** @param {View} view @returns {View} */
        const visit = (view) => {
            const field = places.find((place) => place?.view === view);
            if (field) return this.marked(field, problems.filter((_, i) => places[i] === field));
            return view.children.length ? { ...view, children: view.children.map(visit) } : view;
        };
        return this.inWords(places.some(Boolean) ? visit(body) : body);
    }
}

/**
 * The cause, and those ways on that the dialog has. The box at which a problem stands is a way that needs no words.
 * @param {Problem} problem
 * @param {Fields} fields
 * @param {Field} [at]
 */
export function problemText({ text, hint = "", about, remedies = [], error }, fields, at) {
    const isThisBox = (/** @type {string} */ option) => at?.isBox && fields.giving(option).includes(at);
    const isOpen = (/** @type {string} */ way) => optionsIn(way).every((option) => fields.giving(option).length && !isThisBox(option));
    const ways = waysOf(hint).filter((way) => isOpen(way) && !(way.startsWith("hvcluster ") && remedies.some(isThisBox)));
    const cause = text.replace(/^there is no terminal to ask on; /, "");
    return [
        h("p.lines", {}, withLinks(at && cause.startsWith(`${about}: `) ? cause.slice(`${about}: `.length) : cause)),
        waysView(ways),
        !remedies.some(isThisBox) && error?.adviceView(),
    ];
}
