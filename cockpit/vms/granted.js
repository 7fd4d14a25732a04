// SPDX-License-Identifier: GPL-2.0-or-later
// Narrows actions and fields for a user who may run their command only through a grant. The status says which options and keys he may
// give, and the project what he may choose. This only spares him refusals: the cluster judges each command itself.
import { targetNames } from "../backups/parts.js";
import { grantTerms, may } from "../lib/store.js";
import { ownedProjects, projectNamed } from "../projects/list.js";
import { PROJECT } from "./actions/projects.js";
import { LISTS } from "./choices.js";

/** @typedef {import("./actions/action.js").Action} Action */
/** @typedef {import("./actions/action.js").Field} Field */
/** @typedef {import("../lib/types.js").GrantTerms} Terms */

/** @param {Terms} terms @param {string} arg as in a field */
function takes({ options, keys }, arg) {
    if (arg.startsWith("--")) return options.includes(arg.slice(2));
    return !arg.endsWith("=") || keys.includes(arg.slice(0, -1));
}

/** Null if nothing is left to give. @param {Field} whole @param {Terms} terms @param {string} projectName @returns {Field | null} */
function narrowedField(whole, terms, projectName) {
    const field = { ...whole, ...whole.byGrant };
    if (whole.byGrant === false || field.type === "host" || !takes(terms, field.arg)) return null;
    const project = projectNamed(projectName);
    if (field.type === "flag") return { ...field, choices: field.choices?.filter(([flag]) => takes(terms, flag)) };
    if (field.type === "target") {
        // A VM without a project may use the targets that have its backups.
        const choices = projectName ? project.backup_targets : targetNames();
        return choices.length ? { ...field, choices } : null;
    }
    if (field.among) {
        const names = project[field.among];
        return names.length ? { ...field, help: `The project allows: ${names.join(", ")}` } : null;
    }
    if (!field.list) return field;
    const only = LISTS[field.list].ofProject?.(project) ?? [];
    return only.length ? { ...field, only } : null;
}

/** @param {string} command @param {Field[]} fields @param {string} project of the VM, or of the new one @returns {Field[]} */
export function grantedFields(command, fields, project) {
    const terms = grantTerms(command);
    return terms ? fields.flatMap((field) => narrowedField(field, terms, project) ?? []) : fields;
}

/** The project that a new VM's form begins with. @param {string} [wanted] */
export function firstProject(wanted) {
    const owned = ownedProjects();
    return (owned.find(({ name }) => name === wanted) ?? owned[0])?.name ?? "";
}

/** Without such a field the command cannot be given. @param {Field} field */
function isEssential({ required, none, type, arg }) {
    return (required && !none) || type === "hidden" || type === "target" || arg === PROJECT.arg;
}

/**
 * The action as this user has it; null if he has not.
 * @param {Action} whole
 * @param {{role: string, project: string}} [vm]
 * @param {string} [chosenProject] for a new VM
 * @returns {Action | null}
 */
export function granted(whole, vm, chosenProject) {
    const permission = whole.permission ?? whole.command;
    if (!may(permission, vm)) return null;
    const terms = grantTerms(permission);
    if (!terms) return whole;
    const action = { ...whole, ...whole.byGrant };
    const { fields: all = [], options = {} } = action;
    const isProject = (/** @type {Field} */ { arg }) => arg === PROJECT.arg;
    const project = all.some(isProject) ? chosenProject ?? firstProject(vm?.project) : vm?.project ?? "";
    // The page does not know a removed VM's project, so the owner of several has to choose.
    const fields = grantedFields(permission, all, project)
        .map((field) => (vm && isProject(field) ? { ...field, value: firstProject(vm.project) } : field));
    const usable = whole.byGrant !== false
        && Object.keys(options).every((name) => takes(terms, `--${name}`))
        && all.filter(isEssential).every(({ arg }) => fields.some((field) => field.arg === arg))
        && (!action.command.endsWith(" set") || fields.some(({ arg }) => arg.endsWith("=")));
    return usable ? { ...action, fields } : null;
}
