// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's firewall groups, the guards of its network interfaces, and what these have dropped.
import { explainCard } from "../../firewall/explain.js";
import { editNicGuards, editVmGuards, guardView, mayGuard } from "../../firewall/guards.js";
import { COUNTERS, groupLink, groupList, keeperView, packetsView, ruleTexts, uncountedView } from "../../firewall/parts.js";
import { h } from "../../lib/dom.js";
import { openEdit } from "../../lib/edit.js";
import { pickField, picked } from "../../lib/form.js";
import { count } from "../../lib/format.js";
import { grantTerms, may, query } from "../../lib/store.js";
import { table } from "../../lib/table.js";
import { button, card, iconText, loaded } from "../../lib/widgets.js";
import { fromDetails } from "../source.js";

/** @typedef {import("../types.js").Details} Details */
/** @typedef {import("../types.js").Nic} Nic */
/** @typedef {import("../../firewall/types.js").Group} Group */
/** @typedef {import("../../firewall/types.js").Groups} Groups */

/** @param {Details} details @param {string} key */
function attribute({ attributes }, key) {
    return attributes.find((item) => item.key === key)?.value ?? "";
}

/** @param {Details} details */
const guardOf = (details) => attribute(details, "guard");

/** The groups that the VM names, whether they exist or not. @param {Details} details */
function namedGroups(details) {
    return attribute(details, "firewall").split(/[\s,]+/).filter((name) => name && name !== "none");
}

/** An owner can neither join nor leave the administrators' groups. @param {Details} details */
function editGroups(details) {
    const { vm } = details;
    const byGrant = Boolean(grantTerms("vm set"));
    const isKept = (/** @type {string} */ name) => byGrant && !name.includes(":");
    const names = () =>
        (groupList().data?.groups ?? []).filter(({ project }) => (project ? project === vm.project : !byGrant)).map(({ name }) => name);
    openEdit({
        title: `Firewall groups: ${vm.name}`,
        label: "Save",
        of: namedGroups(details),
        source: fromDetails(vm, namedGroups),
        body: (values, named) => [
            h("p", {}, "A VM with a group accepts only the connections that a rule allows, and one without any accepts all. " +
                "Groups that select it by a tag or by its project apply in any case."),
            pickField("group", "Groups", names(), values, { ticked: named.filter((name) => !isKept(name)), arg: "firewall=" }),
            named.some(isKept) && h("p.muted", {}, `It stays in the administrators' groups: ${named.filter(isKept).join(", ")}`),
        ],
        command: (values, named) =>
            ({ verb: "vm set", args: [vm.name, `firewall=${[...named.filter(isKept), ...picked(values, "group")].join() || "none"}`] }),
    });
}

/** A new interface has no entry in the attribute, and gets the guards of all others. @param {Details} details @param {Nic} nic */
function hasOwnGuards(details, { mac }) {
    const entries = attribute(details, "nic_guards").toLowerCase();
    return entries.includes(entries.includes(mac) ? `${mac} guard=` : "guard=");
}

/** @param {Details} details @param {Nic} nic */
function editGuards(details, nic) {
    const source = fromDetails(details.vm, (now) => {
        const found = now.nics.find(({ mac }) => mac === nic.mac);
        return found && { ...found, own: hasOwnGuards(now, found) };
    });
    editNicGuards(details.vm, { ...nic, own: hasOwnGuards(details, nic) }, source);
}

/** @param {Details} details @param {Group[]} groups */
function groupTable(details, groups) {
    const { vm } = details;
    const cause = (/** @type {Group} */ { name, tags, projects }) => [
        namedGroups(details).includes(name) && "its name",
        ...tags.filter((tag) => vm.tags.includes(tag)).map((tag) => `tag ${tag}`),
        projects.includes(vm.project) && `project ${vm.project}`,
    ].filter(Boolean).join(", ");
    return table({
        label: "Firewall groups of the VM",
        rows: groups,
        key: ({ name }) => name,
        empty: details.firewall_groups.length ? "None of the VM's groups exists." : "The VM has no group, and so accepts every connection.",
        columns: [
            { title: "Group", cell: ({ name }) => h("strong", {}, groupLink(name)) },
            { title: "Belongs to", cell: keeperView },
            { title: "Applies by", cell: cause },
            { title: "Rules", class: "number", cell: (group) => ruleTexts(group).length },
        ],
    });
}

/** @param {Details} details @param {import("../../firewall/types.js").NicCount[]} counts */
function nicTable(details, counts) {
    const { vm, nics } = details;
    const countOf = (/** @type {Nic} */ { mac }) => counts.find((item) => item.mac === mac);
    const addressesOf = (/** @type {Nic} */ { ips, addresses }) =>
        [...new Set([...ips, ...addresses])].join(", ") || h("span.muted", {}, "not known");
    const edit = (/** @type {Nic} */ nic) => mayGuard("nic set", vm) &&
        button("Edit", () => editGuards(details, nic), "link", { "aria-label": `Edit guards of ${nic.mac}` });
    return table({
        label: "Guards of the interfaces",
        rows: nics,
        key: ({ mac }) => mac,
        empty: "The VM has no network interface.",
        columns: [
            { title: "Interface", cell: (nic) => [h("strong", {}, nic.mac), h("div.muted", {}, nic.network || nic.source)] },
            { title: "Guards", cell: (nic) => [guardView(nic.guard), hasOwnGuards(details, nic) && h("div.muted", {}, "its own")] },
            { title: "Addresses", cell: addressesOf },
            { title: "Dropped in", class: "number", cell: (nic) => packetsView(countOf(nic)?.dropped_in) },
            { title: "Dropped out", class: "number", cell: (nic) => packetsView(countOf(nic)?.dropped_out) },
            { title: "By guards", class: "number", cell: (nic) => packetsView(countOf(nic)?.dropped_by_guard) },
            { title: "Actions", class: "actions", cell: edit },
        ],
    });
}

/** @param {Details} details */
export function firewallTab(details) {
    const { vm } = details;
    /** @type {import("../../lib/store.js").Answer<Groups>} */
    const answer = query({ verb: "firewall list", options: { vm: vm.name } }, COUNTERS);
    const counts = answer.data?.nics ?? [];
    const usable = answer.data && !answer.data.upgrading;
    const mayChoose = may("vm set", vm) && (Boolean(vm.project) || !grantTerms("vm set"));
    return [
        card("Groups", loaded(answer, ({ groups }) => groupTable(details, groups)),
            usable && mayChoose && button("Change groups", () => editGroups(details))),
        card("Guards and dropped packets", [
            nicTable(details, counts),
            counts.filter(({ unremembered }) => unremembered > 0).map(({ mac, unremembered }) => iconText("warning",
                `${mac} has had too many UDP flows, so the answers to ${count(unremembered, "packet")} could not pass.`)),
            uncountedView(answer.data),
        ], usable && mayGuard("vm set", vm) &&
            button("Change the VM's guards", () => editVmGuards(vm, guardOf(details), fromDetails(vm, guardOf)))),
        explainCard(vm.name),
    ];
}
