// SPDX-License-Identifier: GPL-2.0-or-later
// The fields that say where a grant or a new token has its role, and which.
import { selectField, textField } from "../lib/form.js";
import { projects } from "./list.js";

/** @typedef {import("../lib/dialog.js").Values} Values */
/** @typedef {{project?: string, vm?: string}} Scope neither: the cluster */

/** The roles with their help. @type {Record<string, string>} */
const ON_VMS = {
    viewer: "Sees state, hardware, notes, events and the list of backups.",
    operator: "Also starts, stops and backs up, and watches the console.",
    owner: "Also changes, restores and deletes VMs, and works inside their guests. In a project he makes new ones.",
};
/** @type {Record<string, string>} */
const ON_CLUSTER = {
    viewer: "Sees all hosts and all VMs.",
    operator: "Also runs all VMs and drains hosts.",
    administrator: "An administrator is root on all hosts.",
};

/** @param {Values} values @param {boolean} onCluster */
export function roleField(values, onCluster) {
    const roles = onCluster ? ON_CLUSTER : ON_VMS;
    return selectField("role", "Role", Object.keys(roles), { help: roles[values.role] ?? roles.viewer });
}

/** @param {Values} values @param {string} initial "cluster", "project" or "vm" @param {string[][]} [more] choices without a role */
export function scopeFields(values, initial, more = []) {
    const names = projects().map(({ name }) => name);
    const scopes = [...names.length ? [["project", "A project"]] : [], ["vm", "One VM"], ["cluster", "The whole cluster"]];
    const { scope = initial } = values;
    return [
        selectField("scope", "Access to", [...scopes, ...more], { value: initial }),
        scope === "project" && selectField("project", "Project", [["", "Choose…"], ...names], { required: true }),
        scope === "vm" && textField("vm", "VM", { required: true }),
        scopes.some(([value]) => value === scope) && roleField(values, scope === "cluster"),
    ];
}

/** @param {Values} values @returns {Scope} */
export function scopeOf({ project, vm }) {
    return { project, vm: vm?.trim() };
}
