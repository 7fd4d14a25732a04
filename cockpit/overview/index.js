// SPDX-License-Identifier: GPL-2.0-or-later
// The page Overview: health, the hosts with their VMs, the effect of a failure, and the latest events.
import { h } from "../lib/dom.js";
import { eventList } from "../lib/event-list.js";
import { events } from "../lib/events.js";
import { count } from "../lib/format.js";
import { href } from "../lib/router.js";
import { query, status } from "../lib/store.js";
import { card, iconText, loaded, prose, stateBadge, vmLink } from "../lib/widgets.js";
import { healthView } from "./health.js";
import { hostBoxes } from "./host-boxes.js";

/** @typedef {import("../lib/types.js").Loss} Loss */

const LATEST_EVENTS = 7;
const LISTED = 5;
const ALTERNATIVES = new Intl.ListFormat("en-GB", { type: "disjunction" });

function attentionCard() {
    const { attention, attention_total: total } = status();
    return total > 0 && card("Needs attention",
        h("ul.list", {}, attention.slice(0, LISTED).map((vm) =>
            h("li", { key: vm.name }, h("div.row", {}, vmLink(vm.name), stateBadge(vm.state)), h("p.muted", {}, prose(vm.reason))))),
        total > LISTED && h("a", { href: href(["vms"], { state: "attention" }) }, `All ${count(total, "VM")}`));
}

/** @param {import("../lib/dom.js").Child[]} items */
function foldedList(items) {
    const rows = items.map((item) => h("li", {}, item));
    return [
        h("ul.list", {}, rows.slice(0, LISTED)),
        rows.length > LISTED && h("details", {}, h("summary", {}, `${rows.length - LISTED} more`), h("ul.list", {}, rows.slice(LISTED))),
    ];
}

/** Hosts whose loss has the same effect share a line. @param {Loss[]} losses */
function lossLines(losses) {
    /** @type {Map<string, Loss[]>} */
    const groups = new Map();
    for (const loss of losses) groups.set(loss.harm || loss.text, [...(groups.get(loss.harm || loss.text) ?? []), loss]);
    return [...groups].map(([text, group]) => {
        const names = ALTERNATIVES.format(group.map((loss) => loss.lost));
        return iconText(group[0].harm || !group[0].quorate ? "warning" : "ok",
            h("strong", { title: names }, group[0].harm ? "Without " : "The cluster without ",
                group.length > LISTED ? `any one of ${group.length} hosts` : names),
            h("p.muted", {}, prose(text)));
    });
}

function failureCard() {
    const { vms_protected: isProtected, unprotected_reason: reason, may_lose: mayLose, may_lose_text: mayLoseText } = status();
    // `vms_protected` ignores free memory. The lines of the losses name a lack of it.
    const misleading = isProtected && status().nodes.some((host) => host.no_room);
    return card("If a host fails", loaded(query({ verb: "quorum" }), (quorum) => foldedList([
        !misleading && iconText(isProtected ? "ok" : "warning",
            h("strong", {}, isProtected ? "VMs are protected" : "VMs are not protected"),
            h("p.muted", {}, isProtected ? "when a host fails, they start on another one" : prose(reason))),
        mayLoseText && iconText(mayLose ? "ok" : "warning", h("strong", {}, "Quorum"), h("p.muted", {}, mayLoseText)),
        ...lossLines(quorum.losses),
    ].filter(Boolean))));
}

export function overviewPage() {
    const { warnings } = status();
    return [
        healthView(),
        hostBoxes(),
        h("div.overview-cards", {},
            h("div.stack", {},
                attentionCard(),
                failureCard(),
                warnings.length > 0 && card("Warnings", foldedList(warnings.map((text) => iconText("warning", prose(text)))))),
            card("Latest events", eventList(events().slice(0, LATEST_EVENTS)), h("a", { href: href(["events"]) }, "All events"))),
    ];
}
