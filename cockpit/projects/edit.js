// SPDX-License-Identifier: GPL-2.0-or-later
// Adding, changing and removing a project.
import { targetNames } from "../backups/parts.js";
import { submit } from "../lib/actions.js";
import { EMPTY } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, picked, selectField, textField } from "../lib/form.js";
import { sizeWord } from "../lib/format.js";
import { go, href } from "../lib/router.js";
import { iconText } from "../lib/widgets.js";
import { networkList } from "../networks/choices.js";
import { LIST } from "../vms/actions/lifecycle.js";
import { assign } from "../vms/actions/projects.js";
import { LISTS } from "../vms/choices.js";
import { tagField, tagsOf } from "../vms/labels.js";
import { LIMITS, LIMITS_TITLE, limitValue } from "./limits.js";
import { NO_PROJECT } from "./list.js";
import { QUOTAS } from "./quota.js";

/** @typedef {import("./list.js").Project} Project */
/** @typedef {import("../lib/dialog.js").Values} Values */
/** @typedef {{key: import("./list.js").ListKey, label: string, option: string, names: () => string[]}} Allowance */

/** @param {string} list */
const namesIn = (list) => LISTS[list].choices().map(([name]) => name);

function imageNames() {
    const storages = namesIn("addedStorages");
    return [...storages.map((name) => `${name}:*`), ...namesIn("isos"), ...namesIn("images")]
        .filter((image) => storages.includes(image.split(":")[0]));
}

/** What a project may use, except tags, which are typed. @type {Allowance[]} */
export const ALLOWANCES = [
    { key: "networks", label: "Networks", option: "network",
        names: () => networkList().data?.networks.filter(({ project }) => !project).map(({ name }) => name) ?? [] },
    { key: "storages", label: "Storages", option: "storage", names: () => namesIn("addedStorages") },
    { key: "templates", label: "Templates", option: "template", names: () => namesIn("templates") },
    { key: "images", label: "Images", option: "image", names: imageNames },
    { key: "backup_targets", label: "Backup targets", option: "target", names: targetNames },
];

/** @param {string} name of an allowed item */
export const itemLabel = (name) => name.replace(/^(.*):\*$/, "all ISOs of $1");

function noNetworks() {
    return networkList().data && iconText("warning", "Owners can only use named networks, and there is none. Until you ",
        h("a", { href: href(["networks"]) }, "name a bridge or add a VLAN"), ", they cannot make or clone a VM that has a NIC.");
}

/** The project's own items come first, and stay while the cluster does not list them. @param {Project} project @param {Allowance} list */
function allowanceField(project, { key, label, option, names }) {
    const boxes = [...new Set([...project[key], ...names()])]
        .map((name) => checkField(`${option} ${name}`, itemLabel(name), { checked: project[key].includes(name) }));
    return h("fieldset.field", { key, "data-arg": `--${option}` }, h("legend", {}, label),
        h("div.allowance", {}, boxes.length ? boxes : key === "networks" ? noNetworks() : h("span.muted", {}, "None to choose")));
}

/** As the CLI takes it; empty for no limit. @param {Project} project @param {import("./quota.js").Quota} kind */
function limitWord({ quota }, { key, isSize }) {
    const limit = quota?.[key] ?? null;
    if (limit === null) return "";
    return isSize ? sizeWord(limit * 2 ** 20, "0") : String(limit);
}

/** @param {Values} values @param {Project} project */
function fields(values, project) {
    const storages = picked(values, "storage");
    return [
        h("div.fields", {},
            !project.name && textField("name", "Name", { required: true }),
            textField("description", "Description", { value: project.description })),
        h("div", {}, h("h3", {}, "Quota"), h("small", {}, "Stopped VMs count too. Write sizes as 64G or 2T.")),
        h("div.quota", {}, QUOTAS.map((kind) =>
            textField(kind.option, kind.label, { value: limitWord(project, kind), placeholder: "No limit" }))),
        h("div", {}, h("h3", {}, LIMITS_TITLE), h("small", {}, "Rates are bytes a second, such as 100M. A CPU limit of 100 is one CPU.")),
        h("div.quota", {}, LIMITS.map((kind) =>
            textField(kind.option, kind.label, { value: limitValue(project, kind), placeholder: "No limit" }))),
        h("div", {}, h("h3", {}, "Its owners may use"), h("small", {}, "A VM keeps what it has. Guests on one network reach each other.")),
        h("div.fields", {}, ALLOWANCES.map((list) => allowanceField(project, list)),
            storages.length > 1 && selectField("first", "Storage for new VMs", storages, { value: project.storages[0] })),
        textField("max-networks", "Private networks",
            { type: "number", value: String(project.max_networks), help: "Owners may add so many of their own." }),
        textField("devices", "Named devices",
            { value: project.devices.join(", "), arg: "--device", help: "a100:2 limits all its VMs to two units." }),
        tagField("Tags", values, { value: project.tags.join(", "), help: "A tag can join a VM to backup jobs, rules and replications." }),
    ];
}

/** The options that differ from the project, or from the defaults of a new one. @param {Project} project @param {Values} values */
function changes(project, values) {
    const list = (/** @type {string[]} */ names) => [...new Set(names)].join() || "none";
    const first = (/** @type {string} */ option) => (option === "storage" && values.first ? [values.first] : []);
    const all = [
        ["description", project.description || EMPTY, values.description?.trim() || EMPTY],
        ...QUOTAS.map((kind) => [kind.option, limitWord(project, kind) || "unlimited", values[kind.option]?.trim() || "unlimited"]),
        ...LIMITS.map((kind) => [kind.option, limitValue(project, kind) || kind.none, values[kind.option]?.trim() || kind.none]),
        ...ALLOWANCES.map(({ key, option }) => [option, list(project[key]), list([...first(option), ...picked(values, option)])]),
        ["max-networks", String(project.max_networks), values["max-networks"] || "0"],
        ["tag", list(project.tags), list(tagsOf(values.tags))],
        ["device", list(project.devices), list((values.devices ?? "").split(LIST).filter(Boolean))],
    ];
    return Object.fromEntries(all.filter(([, old, wanted]) => old !== wanted).map(([option, , wanted]) => [option, wanted]));
}

/** @param {Project} [shown] default: a new one */
export function editProject(shown = NO_PROJECT) {
    const { name } = shown;
    openEdit({
        title: name ? `Project ${name}` : "Add project",
        label: name ? "Save" : "Add",
        wide: true,
        of: shown,
        source: name ? listed("project list", "projects", name) : undefined,
        lists: { tags: ", ", devices: ", " },
        body: fields,
        command: (values, project) =>
            ({ verb: name ? "project set" : "project add", args: [name || values.name.trim()], options: changes(project, values) }),
    });
}

/** @param {Project} project */
export function removeProject({ name }) {
    const title = `Remove project ${name}`;
    openDialog({
        title,
        label: "Remove",
        danger: true,
        body: () => h("p", {}, "Its grants end, and with them its members' access to the backups and history of its removed VMs."),
        command: () => ({ verb: "project remove", args: [name] }),
        submit: (_, command) => submit(title, command).then(() => go(["projects"])),
    });
}

/** @param {Project} project */
export function assignVms({ name }) {
    openDialog({
        title: `Assign VMs to ${name}`,
        label: "Assign",
        body: () => [
            h("p", {}, assign.text),
            textField("vms", "VMs", { required: true, help: "Their names. The list of VMs can also assign a selection." }),
        ],
        command: ({ vms }) => ({ verb: assign.command, args: [name, ...vms.split(LIST).filter(Boolean)] }),
    });
}
