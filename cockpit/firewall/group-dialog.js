// SPDX-License-Identifier: GPL-2.0-or-later
// Adding, changing and removing a firewall group.
import { act, submit } from "../lib/actions.js";
import { EMPTY } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { checkField, pickField, picked, selectField, textField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { go, route } from "../lib/router.js";
import { grantTerms, may } from "../lib/store.js";
import { ownedProjects, projects } from "../projects/list.js";
import { tagField, tagsOf } from "../vms/labels.js";
import { NAMES } from "./choices.js";
import { rowsIn, rulesField } from "./rule-rows.js";
import { rowsOf, ruleOptions } from "./rule-text.js";

/** @typedef {import("./types.js").Group} Group */
/** @typedef {import("../lib/dialog.js").Values} Values */

/** For whom the user may add a group, with labels. "" stands for the administrators. */
function keepers() {
    const ofProject = (/** @type {{name: string}} */ { name }) => [name, `Project ${name}`];
    return grantTerms("firewall add") ? ownedProjects().map(ofProject) : [["", "The administrators"], ...projects().map(ofProject)];
}

export function mayAddGroup() {
    return may("firewall add") && keepers().length > 0;
}

/** @param {Values} values @param {Group} [group] */
const projectOf = (values, group) => group?.project ?? values.keeper ?? keepers()[0]?.[0] ?? "";

/** @param {string} project */
function nameFields(project) {
    const help = project && `The group is called ${project}:NAME, and can only narrow what the administrators' groups allow.`;
    return h("div.fields", {},
        textField("name", "Name", { required: true, autocapitalize: "off" }),
        selectField("keeper", "Belongs to", keepers(), { help }));
}

/** @param {Values} values @param {Group} [group] */
function vmFields(values, group) {
    const project = projectOf(values, group);
    const whole = NAMES.project(project);
    const networks = NAMES.network(project);
    // With another project the boxes begin anew, because those that were ticked may be gone.
    return h("div.stack", { key: `vms of ${project}` },
        pickField("vm", "VMs", NAMES.vm(project), values, { ticked: group?.named, arg: "--vm --remove-vm" }),
        h("div.fields", {},
            tagField("All VMs with these tags", values, { value: group?.tags.join(", "), arg: "--tag --remove-tag" }),
            whole.length > 0 && pickField("project", "All VMs of these projects", whole, values,
                { ticked: group?.projects, arg: "--project --remove-project" }),
            (networks.length > 0 || Boolean(group?.networks.length)) && pickField("network", "Only their NICs on these networks", networks,
                values, { ticked: group?.networks, arg: "--network --remove-network" })));
}

/** @param {Group} [group] */
function defaultFields(group) {
    const choices = [["deny", "Are refused"], ["allow", "Are left to other groups"]];
    return h("div.fields", {},
        selectField("incoming", "Other incoming connections", choices, { value: group?.incoming }),
        selectField("outgoing", "Other outgoing connections", [["auto", "Are refused once a rule allows some"], ...choices],
            { value: group?.outgoing }));
}

/**
 * @param {Values} values
 * @param {Group} [group]
 * @returns {import("../lib/cli.js").Command}
 */
function commandOf(values, group) {
    /** @type {Record<string, string | string[]>} */
    const options = ruleOptions(rowsIn(values.rules), group);
    /** @type {(option: string, wanted: string[], present?: string[]) => void} */
    const compare = (option, wanted, present = []) => {
        // An option can be repeated only so often, but takes any number of names between commas.
        options[option] = wanted.filter((item) => !present.includes(item)).join();
        options[`remove-${option}`] = present.filter((item) => !wanted.includes(item)).join();
    };
    compare("tag", tagsOf(values.tags), group?.tags);
    compare("project", picked(values, "project"), group?.projects);
    compare("network", picked(values, "network"), group?.networks);
    compare("vm", picked(values, "vm"), group?.named);
    for (const [way, usual] of /** @type {const} */ ([["incoming", "deny"], ["outgoing", "auto"]])) {
        if (values[way] && values[way] !== (group?.[way] ?? usual)) options[way] = values[way];
    }
    if (values.description !== (group?.description ?? "")) options.description = values.description?.trim() || EMPTY;
    if (group) return { verb: "firewall set", args: [group.name], options };
    return { verb: "firewall add", args: [[projectOf(values), values.name?.trim()].filter(Boolean).join(":")], options };
}

/** @param {Group} [shown] the one to change */
export function groupDialog(shown) {
    openEdit({
        title: shown ? `Firewall group ${shown.name}` : "Add firewall group",
        label: shown ? "Save" : "Add",
        wide: true,
        of: shown,
        source: shown && { read: { verb: "firewall show", args: [shown.name] }, find: ({ groups }) => groups[0] },
        lists: { rules: "\n", tags: ", " },
        body: (values, group) => [
            !group && nameFields(projectOf(values)),
            textField("description", "Description", { value: group?.description }),
            vmFields(values, group),
            rulesField(values, group ? rowsOf(group) : [], projectOf(values, group)),
            defaultFields(group),
        ],
        command: commandOf,
    });
}

/** The list of groups has only the first VMs of each. @param {Group} group */
async function editGroup(group) {
    const isWhole = group.names.length === group.vms;
    const whole = isWhole ? group : (await act(`Edit ${group.name}`, { verb: "firewall show", args: [group.name] }))?.groups[0];
    if (whole) groupDialog(whole);
}

/** @param {Group} group */
function removeGroup({ name, vms }) {
    const title = `Remove firewall group ${name}`;
    const help = "Rules that name this group match nothing.";
    openDialog({
        title,
        label: "Remove",
        danger: true,
        body: () => [
            h("p", {}, "Its rules are lost."),
            vms > 0 && checkField("force", `Take it from its ${count(vms, "VM")}`, { help }),
        ],
        command: ({ force }) => ({ verb: "firewall remove", args: [name], options: { force: Boolean(force) } }),
        async submit(_, command) {
            await submit(title, command);
            if (route().path[1] === name) go(["firewall"]);
        },
    });
}

/** @param {Group} group */
export function mayChange(group) {
    return group.editable && may("firewall set");
}

/** @param {Group} group @returns {import("../lib/menu.js").MenuItem[]} */
export function groupItems(group) {
    if (!mayChange(group)) return [];
    return [{ label: "Edit", run: () => editGroup(group) }, { label: "Remove", danger: true, run: () => removeGroup(group) }];
}
