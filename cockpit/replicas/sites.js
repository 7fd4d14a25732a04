// SPDX-License-Identifier: GPL-2.0-or-later
// The table of paired sites; pairing, changing and removing one.
import { submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, textArea, textField } from "../lib/form.js";
import { bytes, count } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { may } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, badge, button, card, iconText, loaded, prose } from "../lib/widgets.js";
import { tagChips } from "../vms/labels.js";
import { switchItems } from "./actions.js";
import { replicaList, siteList, sizeText, words, wordsOrNone } from "./parts.js";
import { addReplicaTag, removeReplicaTag } from "./settings.js";

/** @typedef {import("./types.js").Site} Site */
/** @typedef {import("../lib/dialog.js").Values} Values */

/** What the other site may use here. @param {Site["grant"]} grant */
function grantFields(grant) {
    const help = "Storages of this site for the other site's replicas. Without one it can send no VMs here.";
    return [
        textField("storages", "Storages", { arg: "--storage", value: grant?.storages.join(", "), help }),
        textField("quota", "Quota", { value: sizeText(grant?.quota_bytes), placeholder: "No limit", help: "For all its disks: 2T" }),
        textField("bridges", "Bridges", { arg: "--bridge", value: grant?.bridges.join(", "), placeholder: "Any" }),
    ];
}

function pairingFields() {
    const help = "Where the other site reaches this one, as HOST or HOST:PORT.";
    return [
        textField("name", "The other site's name", { placeholder: "That of its cluster" }),
        grantFields(null),
        textField("addresses", "Addresses", { arg: "--address", placeholder: "Those of this cluster's hosts", help }),
    ];
}

/** @param {Values} values @param {typeof words} [list] */
function optionsOf({ storages, quota, bridges, addresses }, list = words) {
    return { storage: list(storages), quota: quota.trim() || "0", bridge: list(bridges), address: list(addresses) };
}

function makeToken() {
    const title = "Invite a site";
    openDialog({
        title,
        label: "Make a token",
        body: pairingFields,
        command: (values) => ({ verb: "site token", args: words(values.name), options: optionsOf(values) }),
        async submit(_, command) {
            const { token } = await submit(title, command);
            const help = "At the other site, choose Pair with a token. The token can be used once, within an hour.";
            openDialog({ title: "The token", body: () => textArea("token", "Token", { value: token, readonly: true, help }) });
        },
    });
}

function pair() {
    openDialog({
        title: "Pair with a site",
        label: "Pair",
        body: () => [textArea("token", "Token", { required: true, help: "From Invite a site, at the other site." }), pairingFields()],
        command: (values) =>
            ({ verb: "site pair", args: ["-"], options: { ...optionsOf(values), as: words(values.name) },
                input: `${values.token.trim()}\n` }),
    });
}

/** @param {Site} site */
function edit(site) {
    const help = "Where this site reaches the other one, beside its hosts' own addresses.";
    openEdit({
        title: `Site ${site.name}`,
        label: "Save",
        of: site,
        source: listed("site list", "sites", site.name),
        lists: { storages: ", ", bridges: ", ", addresses: ", " },
        body: (_, { grant, addresses }) =>
            [grantFields(grant), textField("addresses", "Addresses", { arg: "--address", value: addresses.join(", "), help })],
        command: (values) => ({ verb: "site set", args: [site.name], options: optionsOf(values, wordsOrNone) }),
    });
}

/** @param {Site} site */
function remove({ name, sources, copies }) {
    openDialog({
        title: `Remove site ${name}`,
        label: "Remove",
        danger: true,
        body: () => [
            h("p", {}, "The sites no longer talk, until they are paired again. No disk is deleted."),
            sources + copies > 0 && checkField("force", `Also end the replication of ${count(sources + copies, "VM")}`),
        ],
        command: ({ force }) => ({ verb: "site remove", args: [name], options: { force: Boolean(force) } }),
    });
}

/** @param {Site} site */
function siteMenu(site) {
    const replicas = replicaList().data?.vms.filter((vm) => vm.site === site.name) ?? [];
    return menu(`Actions for site ${site.name}`, [
        may("site set") && { label: "Edit", run: () => edit(site) },
        may("replica add") && { label: "Replicate a tag", run: () => addReplicaTag(site.name) },
        ...site.tags.map(({ tag }) =>
            may("replica remove") && { label: `Stop replicating by tag ${tag}`, run: () => removeReplicaTag(tag) }),
        ...switchItems({ title: `the VMs with site ${site.name}`, site: site.name }, replicas),
        may("site remove") && { label: "Remove", danger: true, run: () => remove(site) },
    ]);
}

/** @param {Site} site */
function usage({ grant, used_bytes: used }) {
    if (!grant?.storages.length) return "nothing";
    return `${grant.storages.join(", ")}: ${bytes(used)}${grant.quota_bytes ? ` of ${bytes(grant.quota_bytes)}` : ""}`;
}

/** @type {import("../lib/table.js").Column<Site>[]} */
const COLUMNS = [
    { title: "Site", cell: ({ name }) => h("strong", {}, name) },
    { title: "State", cell: ({ state }) => badge(state === "connected" ? "ok" : "error", state) },
    { title: "Since", class: "wide-only", cell: ({ since_wall_ms: ms }) => ago(ms) },
    { title: "VMs sent there", class: "number", cell: ({ sources }) => String(sources) },
    { title: "Replicated tags", class: "wide-only", cell: ({ tags }) => tagChips(tags.map(({ tag }) => tag)) },
    { title: "Replicas kept here", class: "number", cell: ({ copies }) => String(copies) },
    { title: "Uses here", class: "wide-only", cell: usage },
    {
        title: "Remark",
        cell: ({ problem, without_room: vms }) =>
            [problem && h("div", {}, prose(problem)), vms > 0 && iconText("warning", `no room to start ${count(vms, "VM")}`)],
    },
    { title: "Actions", class: "actions", cell: siteMenu },
];

export function sitesCard() {
    const empty = "No VM survives the loss of this site, because the cluster is paired with no other.";
    return card("Sites",
        loaded(siteList(), ({ sites }) => table({ label: "Sites", columns: COLUMNS, rows: sites, key: ({ name }) => name, empty })),
        [may("site token") && button("Invite a site", makeToken), may("site pair") && button("Pair with a token", pair, "primary")]);
}
