// SPDX-License-Identifier: GPL-2.0-or-later
// #/firewall is the list of firewall groups, and #/firewall/NAME one group.
import { h } from "../lib/dom.js";
import { searchBox } from "../lib/form.js";
import { matches } from "../lib/format.js";
import { itemButton, menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { isMember, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, button, card, commaList, facts, loaded, pageHeader, vmLink } from "../lib/widgets.js";
import { explainCard } from "./explain.js";
import { groupDialog, groupItems, mayAddGroup } from "./group-dialog.js";
import { COUNTERS, groupLink, groupList, keeperView, ruleTexts, selectorsView, vmsView } from "./parts.js";
import { rulesCard } from "./rules.js";

/** @typedef {import("./types.js").Group} Group */
/** @typedef {import("./types.js").Groups} Groups */

const VMS_SHOWN = 5;
const SEARCH_FROM = 10;

/** @param {Group} group */
const ruleCount = (group) => ruleTexts(group).length;

/** @type {import("../lib/table.js").Column<Group>[]} */
const COLUMNS = [
    { title: "Group", sort: ({ name }) => name,
        cell: ({ name, description }) => [h("strong", {}, groupLink(name)), description && h("div.muted", {}, description)] },
    { title: "Belongs to", sort: ({ project }) => project, cell: keeperView },
    { title: "Rules", class: "number", sort: ruleCount, cell: ruleCount },
    { title: "Selects", class: "wide-only", cell: selectorsView },
    { title: "VMs", sort: ({ vms }) => vms, cell: (group) => vmsView(group, VMS_SHOWN) },
    { title: "Actions", class: "actions", cell: (group) => menu(`Actions for ${group.name}`, groupItems(group)) },
];

/** @param {Groups} answer @param {string} [search] */
function groupTable({ groups, upgrading }, search) {
    const rows = groups.filter((group) => matches([group.name, group.description, ...group.tags, ...ruleTexts(group)].join(" "), search));
    const none = upgrading ? "Groups can be added when the upgrade is finished."
        : "No firewall groups. A VM with a group accepts only the connections that a rule allows.";
    const empty = groups.length ? "No group matches." : none;
    return [
        (groups.length > SEARCH_FROM || search) && h("div.toolbar", {}, searchBox("search", "Search groups and rules")),
        table({ label: "Firewall groups", columns: COLUMNS, rows, key: ({ name }) => name, empty }),
    ];
}

/** @param {Group} group */
function vmsCard(group) {
    return card("VMs", facts([
        ["Selects", selectorsView(group)],
        ["Added by name", group.named.length > 0 && commaList(group.named.map(vmLink))],
        [isMember() ? "Your VMs in it" : "All its VMs", vmsView(group, Infinity)],
    ]));
}

/** @param {string} name */
function groupPage(name) {
    /** @type {import("../lib/store.js").Answer<Groups>} */
    const answer = query({ verb: "firewall show", args: [name] }, COUNTERS);
    const group = answer.data?.groups[0];
    const badges = group && [
        h("span.muted.note", {}, "of ", keeperView(group), group.description && ` · ${group.description}`),
        !group.editable && badge("neutral", "read-only"),
    ];
    return h("div.stack", { key: `group ${name}` },
        pageHeader(h("a", { href: href(["firewall"]) }, "All groups"), name, badges,
            group && groupItems(group).map((item) => itemButton(item))),
        loaded(answer, (shown) => [rulesCard(shown), vmsCard(shown.groups[0]), explainCard()]));
}

/** @param {import("../lib/router.js").Route} route */
export function firewallPage({ path: [, name], params }) {
    if (name) return groupPage(name);
    return [
        card("Firewall groups", loaded(groupList(), (answer) => groupTable(answer, params.search)),
            mayAddGroup() && button("Add group", groupDialog, "primary")),
        explainCard(),
    ];
}
