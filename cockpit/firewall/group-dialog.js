// SPDX-License-Identifier: GPL-2.0-or-later
// Adding, changing and removing a firewall group.
import { act, submit } from "../lib/actions.js";
import { EMPTY } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { checkField, pickField, picked, selectField, textArea, textField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { go, route } from "../lib/router.js";
import { grantTerms, may, vmList } from "../lib/store.js";
import { ownedProjects, projects } from "../projects/list.js";
import { tagField, tagsOf } from "../vms/labels.js";

/** @typedef {import("./types.js").Group} Group */
/** @typedef {import("../lib/dialog.js").Values} Values */

const RULE_HELP = "One rule a line: SERVICE[,from=PEER or ,to=PEER][,comment=TEXT]. A service is tcp/22, udp/53,123, ping or any. " +
    "A peer is an address, a network, tag:TAG, project:PROJECT or group:GROUP.";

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

/** @param {string} [text] */
const linesOf = (text = "") => text.split("\n").map((line) => line.trim()).filter(Boolean);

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
    const vms = (vmList().data?.vms ?? []).filter((vm) => !project || vm.project === project).map(({ name }) => name);
    const whole = project ? [project] : projects().map(({ name }) => name);
    // With another project the boxes begin anew, because those that were ticked may be gone.
    return h("div.stack", { key: `vms of ${project}` },
        pickField("vm", "VMs", vms, values, { ticked: group?.named, arg: "--vm --remove-vm" }),
        h("div.fields", {},
            tagField("All VMs with these tags", values, { value: group?.tags.join(", "), arg: "--tag --remove-tag" }),
            whole.length > 0 && pickField("project", "All VMs of these projects", whole, values,
                { ticked: group?.projects, arg: "--project --remove-project" })));
}

/** @param {Group} [group] */
function defaultFields(group) {
    const choices = [["deny", "Are refused"], ["allow", "Are left to other groups"]];
    return h("div.fields", {},
        selectField("incoming", "Other incoming connections", choices, { value: group?.incoming }),
        selectField("outgoing", "Other outgoing connections", [["auto", "Are refused once a rule has to="], ...choices],
            { value: group?.outgoing }));
}

/** @param {import("./types.js").Action} action @param {string} label @param {string} help @param {Group} [group] */
function rulesField(action, label, help, group) {
    const rules = group?.[action] ?? [];
    const rows = Math.min(8, Math.max(action === "allow" ? 3 : 2, rules.length + 1));
    return textArea(action, label, { value: rules.join("\n"), rows, help, autocapitalize: "off", arg: `--${action} --remove-${action}` });
}

/**
 * @param {Values} values
 * @param {Group} [group]
 * @returns {import("../lib/cli.js").Command}
 */
function commandOf(values, group) {
    /** @type {Record<string, string | string[]>} */
    const options = {};
    /** @type {(option: string, wanted: string[], present?: string[]) => void} */
    const compare = (option, wanted, present = []) => {
        // An option can be repeated only so often, but takes any number of names between commas.
        const value = (/** @type {string[]} */ items) => (["allow", "deny"].includes(option) ? items : items.join());
        options[option] = value(wanted.filter((item) => !present.includes(item)));
        options[`remove-${option}`] = value(present.filter((item) => !wanted.includes(item)));
    };
    compare("allow", linesOf(values.allow), group?.allow);
    compare("deny", linesOf(values.deny), group?.deny);
    compare("tag", tagsOf(values.tags), group?.tags);
    compare("project", picked(values, "project"), group?.projects);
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
        lists: { allow: "\n", deny: "\n", tags: ", " },
        body: (values, group) => [
            !group && nameFields(projectOf(values)),
            textField("description", "Description", { value: group?.description }),
            vmFields(values, group),
            defaultFields(group),
            rulesField("allow", "Allow", RULE_HELP, group),
            rulesField("deny", "Deny", "These rules drop packets whatever any group allows, also of open connections.", group),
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
