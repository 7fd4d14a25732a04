// SPDX-License-Identifier: GPL-2.0-or-later
// The rules of one group: their table, and the dialogs for a single rule.
import { confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { menu } from "../lib/menu.js";
import { table } from "../lib/table.js";
import { badge, button, card } from "../lib/widgets.js";
import { mayChange } from "./group-dialog.js";
import { ACTIONS, packetsView, uncountedView } from "./parts.js";
import { newRow, rowsIn, rulesField } from "./rule-rows.js";
import { partsOf, rowOf, rowsOf, ruleOptions } from "./rule-text.js";

/** @typedef {import("./types.js").Group} Group */
/**
 * @typedef {{
 *   action: import("./types.js").Action, text: string, service: string, way: string, peer: string, comment: string, packets?: number
 * }} Rule
 */

const VERBS = { allow: "allows", deny: "denies", block: "blocks", except: "makes an exception for" };

/** @param {Group} group @returns {Rule[]} */
function rulesOf(group) {
    return ACTIONS.flatMap((action) => group[action].map((text) => {
        const packets = group.counts.find((count) => count.action === action && count.rule === text)?.packets;
        return { action, text, ...partsOf(text), packets };
    }));
}

/** @param {Group} group @param {Rule} [rule] the one to replace */
function ruleDialog(group, rule) {
    const initial = rule ? rowOf(rule.action, rule.text) : newRow();
    const others = rowsOf(group).filter(({ action, stored }) => action !== rule?.action || stored !== rule.text);
    openDialog({
        title: `${rule ? "Edit" : "Add"} rule: ${group.name}`,
        label: rule ? "Save" : "Add",
        wide: true,
        body: (values) => rulesField(values, [initial], group.project, true),
        command({ rules }) {
            const options = ruleOptions([...others, ...rowsIn(rules)], group);
            return Object.values(options).flat().length > 0 && { verb: "firewall set", args: [group.name], options };
        },
    });
}

/** @param {Group} group @param {Rule} rule */
function removeRule(group, { action, text, way }) {
    const isLast = way === "to" && group.outgoing === "auto" &&
        rulesOf(group).filter((rule) => rule.action === "allow" && rule.way === "to").length === 1;
    const allowed = isLast ? "Without an outgoing rule, the group lets its VMs connect to anything." : "Open connections go on.";
    confirmAction({
        title: `Remove rule: ${group.name}`,
        text: [`The group no longer ${VERBS[action]} `, h("code", {}, text), ". ",
            action === "allow" && allowed],
        label: "Remove",
        command: { verb: "firewall set", args: [group.name], options: { [`remove-${action}`]: text } },
    });
}

/** @param {Group} group @returns {import("../lib/table.js").Column<Rule>[]} */
function columns(group) {
    const actions = (/** @type {Rule} */ rule) => mayChange(group) && menu(`Actions for ${rule.action} ${rule.text}`, [
        { label: "Edit", run: () => ruleDialog(group, rule) },
        { label: "Remove", danger: true, run: () => removeRule(group, rule) },
    ]);
    return [
        { title: "Action", cell: ({ action }) => badge(["allow", "except"].includes(action) ? "ok" : "error", action) },
        { title: "Service", cell: ({ service }) => h("strong", {}, service) },
        { title: "Peer", cell: ({ way, peer }) => `${way} ${peer}` },
        { title: "Comment", cell: ({ comment }) => comment },
        { title: "Packets", class: "number", cell: ({ packets }) => packetsView(packets) },
        { title: "Actions", class: "actions", cell: actions },
    ];
}

/** @param {import("./types.js").Groups} answer of `firewall show` */
export function rulesCard(answer) {
    const [group] = answer.groups;
    const rows = rulesOf(group);
    const empty = `The group has no rules${group.incoming === "allow" ? "" : ", and so lets no connection in"}.`;
    return card("Rules", [
        // A member may see two rules as the same text, because the names of other projects are hidden.
        table({ label: "Rules of the group", columns: columns(group), rows, key: (rule) => rows.indexOf(rule), empty }),
        uncountedView(answer),
    ], mayChange(group) && button("Add rule", () => ruleDialog(group), "primary"));
}
