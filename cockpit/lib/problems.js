// SPDX-License-Identifier: GPL-2.0-or-later
// Puts a command's errors and obstacles at the fields of a dialog, and names its options by the fields' labels.
// The command says what each is about (cli/output/fault.h). The fields are found in the dialog's view, so no dialog lists them.
import { CliError } from "./cli.js";
import { h, textOf } from "./dom.js";
import { waysOf, waysView } from "./hints.js";
import { iconText, sentenceView } from "./widgets.js";

/** @typedef {import("./dom.js").View} View */
/**
 * @typedef {object} Problem
 * @property {string} text
 * @property {import("./hints.js").Part[]} [parts] of the text
 * @property {string} [hint]
 * @property {import("./hints.js").Way[]} [ways] of the hint
 * @property {string} [about] an option ("--disk"), a key ("memory=") or a word ("NAME")
 * @property {string} [value] what the command was given for it, if the refusal says which of several values
 * @property {string[]} [remedies] options that would overcome it
 * @property {import("./cli.js").Command | null} [command]
 * @property {CliError} [error] none for an obstacle
 * @property {boolean} [scrolls] its field is brought into sight
 */
/** @typedef {{view: View, label: string, names: string[], args: string[], isBox: boolean}} Field */

const CONTROLS = ["input", "select", "textarea"];

/** @param {unknown} error @returns {Problem} */
export function problemOf(error) {
    if (!(error instanceof CliError)) return { text: error instanceof Error ? error.message : String(error) };
    const { about = error.about, value, remedies } = error.answer?.error ?? {};
    const { message: text, parts, hint, ways, command } = error;
    return { text, parts, hint, ways, about, value, remedies, command, error };
}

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
function givenFor({ about = "", value, command }) {
    if (value) return [value];
    return about.startsWith("--") ? [command?.options?.[about.slice(2)]].flat().filter((one) => typeof one === "string") : [];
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

    /** @type {import("./hints.js").FieldOf} */
    fieldOf = (option) => this.giving(option)[0];

    /** Of several fields for one option, the last in the faulty value. @param {Problem} problem @returns {Field | undefined} */
    placeOf(problem) {
        const valueOf = (/** @type {Field} */ { names }) => this.values[names[0]]?.trim();
        const named = problem.about ? this.giving(problem.about) : [];
        const given = givenFor(problem);
        const holder = [...named, ...this.all]
            .find((field) => !field.isBox && field.names[0] !== "typed" && valueOf(field) && given.includes(valueOf(field)));
        return named.findLast((field) => valueOf(field) && problem.value?.includes(valueOf(field)))
            ?? (problem.value ? holder ?? named[0] : named[0] ?? holder)
            ?? problem.remedies?.flatMap((option) => this.giving(option))[0];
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
        return places.some(Boolean) ? visit(body) : body;
    }
}

/**
 * The cause, and those ways on that the dialog has. The box at which a problem stands is a way that needs no words.
 * @param {Problem} problem
 * @param {Fields} fields
 * @param {Field} [at]
 */
export function problemText(problem, fields, at) {
    const { text, about, remedies = [], error } = problem;
    const { fieldOf } = fields;
    const isThisBox = (/** @type {string} */ option) => at?.isBox && fields.giving(option).includes(at);
    const ways = waysOf(problem).filter(({ parts }) => parts.every(({ option }) => !option || (fieldOf(option) && !isThisBox(option))))
        .filter(({ parts }) => !(parts.find(({ kind }) => kind !== "or")?.kind === "command" && remedies.some(isThisBox)));
    const parts = problem.parts?.filter(({ kind, option }) => !(at && kind === "lead" && option === about));
    return [
        h("p.lines", {}, sentenceView({ text, parts }, fieldOf)),
        waysView(ways, fieldOf),
        !remedies.some(isThisBox) && error?.adviceView(),
    ];
}
