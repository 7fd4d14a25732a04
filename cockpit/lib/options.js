// SPDX-License-Identifier: GPL-2.0-or-later
// Settings of the cluster and attributes of a VM, as cards by topic. The CLI gives keys, values and choices; a page adds its words.
import { h } from "./dom.js";
import { openEdit } from "./edit.js";
import { checkField, selectField, textField } from "./form.js";
import { duration, matches } from "./format.js";
import { button, card, empty, prose } from "./widgets.js";

/** @typedef {{key: string, value: string, help: string, choices: string[], changed: boolean, preset?: string}} Option */
/** @typedef {[title: string, values?: Record<string, string>]} Words */
/** @typedef {Record<string, Record<string, Words>>} Topics by topic, then by key */
/**
 * @typedef {object} Editor
 * @property {string} of ends the dialog's title
 * @property {(key: string, value: string) => import("./cli.js").Command} command
 * @property {import("./edit.js").Source<Option[]>} source
 * @property {string[]} [keys] the only ones that the user may change
 */

/** A key ends with its unit. @type {Record<string, [name: string, ms: number]>} */
const UNITS = { s: ["seconds", 1000], ms: ["milliseconds", 1] };

/** @param {string} key */
function unitOf(key) {
    return UNITS[key.slice(key.lastIndexOf("_") + 1)];
}

/** @param {string} key @param {string} value @param {Words} words */
function valueText(key, value, [, values]) {
    const unit = unitOf(key);
    return values?.[value] ?? (unit && Number(value) ? duration(Number(value) * unit[1]).replace(/ 0 \w+$/, "") : value || "not set");
}

/** @param {Option} option @param {Words} words @param {Editor} editor */
function edit(option, words, editor) {
    const { key, help, choices } = option;
    const unit = unitOf(key);
    const label = unit ? `${words[0]} (${unit[0]})` : words[0];
    const options = { arg: `${key}=`, help: [h("code", {}, key), " ", prose(help)] };
    const labelled = choices.map((choice) => [choice, words[1]?.[choice] ? `${words[1][choice]} (${choice})` : choice]);
    openEdit({
        title: `Edit ${editor.of}`,
        label: "Save",
        of: option,
        source: { ...editor.source, find: (answer) => editor.source.find(answer)?.find((item) => item.key === key) },
        body: ({ reset }, { value, changed, preset }) => [
            choices.length
                ? selectField("value", label, labelled, { ...options, value, disabled: Boolean(reset) })
                : textField("value", label, { ...options, value, disabled: Boolean(reset) }),
            changed && preset !== undefined && checkField("reset", "Use the default", { help: valueText(key, preset, words) }),
        ],
        ready: (values) => Boolean(values.reset || values.value?.trim()),
        command: ({ reset, value = "" }) => editor.command(key, reset ? "" : value.trim()),
    });
}

/** @param {Option} option @param {Words} words @param {Editor | false} editor */
function optionView(option, words, editor) {
    const { key, value, help, changed } = option;
    return h("div", { key },
        h("dt", { title: `${key}: ${help}` }, words[0]),
        h("dd", {}, h(changed ? "strong" : "span", { title: changed ? "Not the default" : null }, valueText(key, value, words))),
        editor && h("dd", {}, (editor.keys?.includes(key) ?? true) &&
            button("Edit", () => edit(option, words, editor), "link", { "aria-label": `Edit: ${words[0]}` })));
}

/**
 * An option for which the page has no words yet stands under "Other", with its key as the title.
 * @param {Option[]} options
 * @param {Topics} topics
 * @param {Editor | false} editor
 * @param {string} [search]
 */
export function optionCards(options, topics, editor, search) {
    const unknown = options.filter(({ key }) => !Object.values(topics).some((topic) => key in topic));
    /** @type {Topics} */
    const all = { ...topics, Other: Object.fromEntries(unknown.map(({ key }) => [key, [key]])) };
    const cards = Object.entries(all).flatMap(([topic, keys]) => {
        const rows = Object.entries(keys).flatMap(([key, words]) => options
            .filter((option) => option.key === key && matches(`${topic} ${key} ${words[0]} ${option.help}`, search))
            .map((option) => optionView(option, words, editor)));
        return rows.length ? card(topic, h("dl.options", {}, rows)) : [];
    });
    return cards.length ? h("div.topics", {}, cards) : empty("Nothing matches.");
}
