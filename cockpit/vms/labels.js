// SPDX-License-Identifier: GPL-2.0-or-later
// Tags and notes: how they are shown, and their dialogs.
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { textArea, textField } from "../lib/form.js";
import { href } from "../lib/router.js";
import { grantTerms, may, query } from "../lib/store.js";
import { button, card, empty, iconText } from "../lib/widgets.js";
import { projectNamed } from "../projects/list.js";
import { TAG_LIST } from "./actions/labels.js";
import { fromDetails } from "./source.js";

/** @typedef {{name: string, vms: number, jobs: string[], rules: string[], site: string}} Tag */

const SUGGESTIONS = 20;

/** @returns {Tag[]} */
function allTags() {
    return query({ verb: "tag list" }).data?.tags ?? [];
}

/** @param {string} [text] */
export function tagsOf(text = "") {
    return text.toLowerCase().split(TAG_LIST).filter(Boolean);
}

/** Each leads to the list of its VMs. @param {string[]} tags */
export function tagChips(tags) {
    return h("span.tags", { title: tags.join(", ") },
        tags.map((tag) => h("a.badge.tone-info", { key: tag, href: href(["vms"], { tag }) }, tag)));
}

/**
 * A field for tags, which suggests completions of the last one.
 * @param {string} label
 * @param {import("../lib/dialog.js").Values} values
 * @param {import("../lib/form.js").FieldOptions} options
 * @param {string[]} [only] the tags to suggest; default: all
 */
export function tagField(label, values, options, only) {
    const typed = values.tags ?? "";
    const earlier = typed.toLowerCase().split(TAG_LIST);
    const last = earlier.pop() ?? "";
    const found = (only ?? allTags().map(({ name }) => name)).filter((name) => name.startsWith(last) && !earlier.includes(name))
        .slice(0, SUGGESTIONS);
    return h("div", { key: "tags" },
        textField("tags", label, { list: "tag-names", arg: "--tag tags= TAG", autocapitalize: "off", ...options }),
        h("datalist", { id: "tag-names" }, found.map((name) => h("option", { value: typed + name.slice(last.length) }))));
}

/** @param {Tag} tag */
function usersOf({ jobs, rules, site }) {
    const users = [...jobs.map((job) => `backup job ${job}`), ...rules.map((rule) => `rule ${rule}`)];
    return (site ? [...users, `replication to ${site}`] : users).join(", ");
}

/** Undefined if the user may give any tag. @param {string} project */
function allowedTags(project) {
    return grantTerms("vm set") && projectNamed(project).tags;
}

/** @param {import("../lib/types.js").Vm} vm */
function editTags({ name, uuid, tags: shown, project }) {
    const only = allowedTags(project);
    const help = only ? `The project allows: ${only.join(", ")}` : "Words such as web, env:prod or team-a, separated by commas.";
    const without = (/** @type {string[]} */ tags, /** @type {string[]} */ others) => tags.filter((tag) => !others.includes(tag));
    openEdit({
        title: `Tags of ${name}`,
        label: "Save",
        of: shown,
        source: fromDetails({ name, uuid }, ({ vm }) => vm.tags),
        lists: { tags: ", " },
        body(values, tags) {
            const added = without(tagsOf(values.tags), tags);
            return [
                tagField("Tags", values, { value: tags.join(", "), help }, only),
                allTags().filter((tag) => added.includes(tag.name) && usersOf(tag))
                    .map((tag) => h("p", {}, iconText("info", `${tag.name} brings: ${usersOf(tag)}`))),
            ];
        },
        command(values, tags) {
            const wanted = tagsOf(values.tags);
            return { verb: "vm set", args: [name, `tags+=${without(wanted, tags).join()}`, `tags-=${without(tags, wanted).join()}`] };
        },
    });
}

/** @param {import("../lib/types.js").Vm} vm @param {string} shown */
function editNotes({ name, uuid }, shown) {
    const help = "Plain text. Viewers can read it, so keep passwords out.";
    openEdit({
        title: `Notes of ${name}`,
        label: "Save",
        wide: true,
        of: shown,
        source: fromDetails({ name, uuid }, ({ notes }) => notes),
        body: (_, notes) => textArea("notes", "Notes", { value: notes, rows: 12, help }),
        command: ({ notes: input }) =>
            (input ? { verb: "vm notes", args: [name], options: { file: "-" }, input } : { verb: "vm notes", args: [name, ""] }),
    });
}

/** @param {import("./types.js").Details} details */
export function labelsCard({ vm, notes }) {
    const body = [vm.tags.length > 0 && h("p", {}, tagChips(vm.tags)), notes && h("p.vm-notes", { tabindex: 0 }, notes)];
    return card("Tags and notes", body.some(Boolean) ? body : empty("No tags or notes."), may("vm set", vm) && vm.state !== "copy" && [
        allowedTags(vm.project)?.length !== 0 && button("Edit tags", () => editTags(vm)),
        button("Edit notes", () => editNotes(vm, notes)),
    ]);
}
