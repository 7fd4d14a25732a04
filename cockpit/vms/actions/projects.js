// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's project: the field of new VMs, and the actions that change it.

/** @typedef {import("./action.js").Action} Action */

/** @type {import("./action.js").Field} */
export const PROJECT = {
    arg: "--project", label: "Project", list: "projects", placeholder: "None", needsChoices: true,
    byGrant: { placeholder: undefined, required: true },
};

/** @type {Action} */
export const assign = {
    command: "project assign", label: "Assign to project", submit: "Assign", bulk: true, vmLast: true,
    text: "The project's grants apply at once, also to the VM's backups and history. Those of a former project no longer do.",
    fields: [{ arg: "PROJECT", label: "Project", list: "projects", required: true, needsChoices: true }],
};

/** @type {Action} */
export const release = {
    command: "project release", label: "Release from project", submit: "Release", bulk: true, rare: true, when: (vm) => Boolean(vm.project),
    text: "The project's grants and quota no longer apply to the VM. Grants on the VM itself stay.",
};
