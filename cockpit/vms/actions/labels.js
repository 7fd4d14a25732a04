// SPDX-License-Identifier: GPL-2.0-or-later
// Tags and notes: the actions for one or several VMs, and the fields of new VMs.

/** @typedef {import("./action.js").Action} Action */
/** @typedef {import("./action.js").Field} Field */

export const TAG_LIST = /[\s,;]+/;

/** @type {Field[]} */
export const LABELS = [
    {
        arg: "--tag", label: "Tags", separator: TAG_LIST, advanced: true, among: "tags",
        help: "In place of those that the VM brings along, or: none",
    },
    { arg: "--notes", label: "Notes", type: "textarea", advanced: true },
];

/** @type {Field} */
const TAGS = {
    arg: "TAG", label: "Tags", required: true, separator: TAG_LIST, placeholder: "web, production", among: "tags",
    byGrant: { placeholder: "" },
};

/** @type {Action} */
export const addTags = {
    command: "vm tag", label: "Add tags", submit: "Add", bulk: true, fields: [TAGS],
    when: (vm) => vm.state !== "copy", why: "A replica has the tags of its source",
    text: "Backup jobs, rules and replications that select by these tags apply at once.",
};

/** @type {Action} */
export const removeTags = {
    command: "vm untag", label: "Remove tags", submit: "Remove", bulk: true, fields: [TAGS], rare: true,
    when: (vm) => vm.tags.length > 0 && vm.state !== "copy",
    text: "Backups stay, and a replication goes on.",
};
