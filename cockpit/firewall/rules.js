// SPDX-License-Identifier: GPL-2.0-or-later
// The rules of one group: their table, and the dialogs for a single rule.
import { confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { selectField, textField } from "../lib/form.js";
import { menu } from "../lib/menu.js";
import { table } from "../lib/table.js";
import { badge, button, card } from "../lib/widgets.js";
import { mayChange } from "./group-dialog.js";
import { ACTIONS, packetsView, uncountedView } from "./parts.js";

/** @typedef {import("./types.js").Group} Group */
/** @typedef {import("../lib/dialog.js").Values} Values */
/**
 * @typedef {{
 *   action: import("./types.js").Action, text: string, service: string, way: string, peer: string, comment: string, packets?: number
 * }} Rule
 */

/** Only cuts a stored rule into its parts (proto/firewall_rule.h). The cluster alone judges what is typed. */
const PARTS = /^(.*?)(?:, *(from|to)=([^,]*))?(?:, *comment=(.*))?$/s;

/** @type {Record<string, string>} */
const MEANINGS = {
    deny: "It drops packets whatever any group allows, also of open connections.",
    block: "It forbids new connections whatever any group allows, and spares answers.",
    except: "This group's blocks do not hold for it.",
};
const VERBS = { allow: "allows", deny: "denies", block: "blocks", except: "makes an exception for" };

/** @param {Group} group @returns {Rule[]} */
function rulesOf(group) {
    return ACTIONS.flatMap((action) => group[action].map((text) => {
        const [, service, way = "from", peer = "", comment = ""] = PARTS.exec(text) ?? [];
        const packets = group.counts.find((count) => count.action === action && count.rule === text)?.packets;
        return { action, text, service, way, peer, comment, packets };
    }));
}

/** @param {Values} values */
function textOf({ services = "", way, peer = "", comment = "" }) {
    const other = peer.trim() || (way === "to" && "any");
    return [services.trim(), other && `${way}=${other}`, comment.trim() && `comment=${comment.trim()}`].filter(Boolean).join();
}

/** The command takes the rule as one value, so its errors stand below all of the parts. @param {Values} values @param {Rule} [rule] */
function ruleFields({ way = "from" }, rule) {
    const plain = { autocapitalize: "off" };
    return h("fieldset.field", { "data-arg": "--allow --deny --block --except" }, h("legend", { hidden: true }, "Rule"), h("div.stack", {},
        h("div.fields", {},
            selectField("action", "Action", [["allow", "Allow"], ["block", "Block"], ["except", "Exception"], ["deny", "Deny"]],
                { value: rule?.action }),
            selectField("way", "Direction", [["from", "Incoming"], ["to", "Outgoing"]], { value: rule?.way })),
        textField("services", "Protocol and ports", { ...plain, required: true, value: rule?.service,
            help: "As ssh, dns, tcp/22, udp/53,123, tcp/8000-8100, ping, icmp, ip/NUMBER or any." }),
        textField("peer", way === "to" ? "Destination" : "Source", { ...plain, value: rule?.peer, placeholder: "any",
            help: "An address, a network such as 10.0.5.0/24, a range, vm:VM, tag:TAG, project:PROJECT or group:GROUP." }),
        textField("comment", "Comment", { value: rule?.comment })));
}

/** @param {Group} group @param {Rule} [rule] the one to replace */
function ruleDialog(group, rule) {
    const isChanged = (/** @type {Values} */ values) => values.action !== rule?.action || textOf(values) !== rule?.text;
    openDialog({
        title: `${rule ? "Edit" : "Add"} rule: ${group.name}`,
        label: rule ? "Save" : "Add",
        body: (values) => [
            ruleFields(values, rule),
            MEANINGS[values.action] && h("p", {}, MEANINGS[values.action]),
        ],
        command: (values) => isChanged(values) && {
            verb: "firewall set",
            args: [group.name],
            options: { ...rule && { [`remove-${rule.action}`]: rule.text }, [values.action]: textOf(values) },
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
        { title: "Peer", cell: ({ way, peer }) => `${way} ${peer || "any"}` },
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
