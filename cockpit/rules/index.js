// SPDX-License-Identifier: GPL-2.0-or-later
// The page Rules.
import { confirmAction } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { filterSelect, searchBox } from "../lib/form.js";
import { matches } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { button, card, commaList, hostLink, iconText, loaded, vmLink } from "../lib/widgets.js";
import { tagChips } from "../vms/labels.js";
import { editRule } from "./edit.js";
import { KINDS, isHard } from "./kinds.js";

/** @typedef {import("../lib/types.js").Rule} Rule */

const NAMED_VMS = 8;
const PAGE_LENGTH = 100;

let limit = PAGE_LENGTH;

/** @param {string[]} names */
function vmNames(names) {
    const rest = names.slice(NAMED_VMS);
    const more = rest.length > 0 && h("span", { title: rest.join(", ") }, ` and ${rest.length} more`);
    return [commaList(names.slice(0, NAMED_VMS).map(vmLink)), more];
}

/** @param {Rule} rule */
function readiness({ agent, delay_s: delay, limit_s: limit }) {
    const awaited = [agent && "its agent", delay > 0 && `${delay} s`].filter(Boolean).join(", then ");
    return limit > 0 && h("span.muted", {}, ` (waits for ${awaited}; limit ${limit} s)`);
}

/** @param {Rule} rule */
function subjects(rule) {
    const { kind, vms, nodes } = rule;
    if (KINDS[kind]?.takes === "vm") {
        return h("span", {}, vmLink(vms[0]), kind === "follow" ? " follows " : " after ", vmLink(vms[1]), readiness(rule));
    }
    const hosts = nodes.map(({ node, priority }) => [hostLink(node), priority !== 0 && ` (priority ${priority})`]);
    const members = rule.tags.length ? [tagChips(rule.tags), "(", vms.length ? vmNames(vms) : "no VM yet", ")"] : vmNames(vms);
    return h("span", {}, members, hosts.length > 0 && [kind === "ban" ? " not on " : " on ", commaList(hosts)]);
}

/** @param {Rule} rule */
function compliance(rule) {
    if (!rule.broken_by.length) return iconText("ok", "kept");
    return iconText(isHard(rule) ? "error" : "warning", "broken by ", vmNames(rule.broken_by));
}

/** @param {Rule} rule */
function ruleMenu(rule) {
    const remove = () => confirmAction({
        title: `Remove rule ${rule.name}`,
        text: "Later starts and moves no longer follow the rule.",
        label: "Remove",
        command: { verb: "rule remove", args: [rule.name] },
    });
    return menu(`Actions for ${rule.name}`, [
        may("rule add") && { label: "Edit", run: () => editRule(rule) },
        may("rule remove") && { label: "Remove", danger: true, run: remove },
    ]);
}

/** @type {import("../lib/table.js").Column<Rule>[]} */
const COLUMNS = [
    { title: "Rule", sort: (rule) => rule.name, cell: (rule) => h("strong", {}, rule.name) },
    { title: "Kind", sort: (rule) => rule.kind, cell: (rule) => KINDS[rule.kind]?.label ?? rule.kind },
    { title: "Applies to", cell: subjects },
    { title: "Strength", sort: (rule) => Number(isHard(rule)), cell: (rule) => (isHard(rule) ? "hard" : "soft") },
    { title: "State", sort: (rule) => -rule.broken_by.length, cell: compliance },
    { title: "Actions", class: "actions", cell: ruleMenu },
];

/** @param {Rule[]} rules @param {Record<string, string>} filter */
function rulesTable(rules, { search, state }) {
    const rows = rules.filter((rule) => (!state || rule.broken_by.length) &&
        matches([rule.name, rule.kind, ...rule.tags, ...rule.vms, ...rule.nodes.map(({ node }) => node)].join(" "), search));
    const empty = rules.length ? "No rule matches." : "No rules. A rule keeps VMs apart, together or on certain hosts.";
    return [
        table({ label: "Rules", columns: COLUMNS, rows, key: (rule) => rule.name, empty, limit }),
        rows.length > limit && h("p.list-end", {}, button("Show more rules", () => (limit += PAGE_LENGTH), "link")),
    ];
}

/** @param {import("../lib/router.js").Route} route */
export function rulesPage({ params }) {
    return card("Rules", [
        h("div.toolbar", {},
            searchBox("search", "Search rules"),
            filterSelect("state", "State", [["", "All rules"], ["broken", "Broken"]])),
        loaded(query({ verb: "rule list" }), ({ rules }) => rulesTable(rules, params)),
    ], may("rule add") && button("Add rule", () => editRule(), "primary"));
}
