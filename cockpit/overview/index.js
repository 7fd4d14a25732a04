// SPDX-License-Identifier: GPL-2.0-or-later
// The page Overview: health, the hosts with their VMs, load, storage and backups, the effect of a failure, and the latest events.
import { h } from "../lib/dom.js";
import { eventList } from "../lib/event-list.js";
import { events } from "../lib/events.js";
import { unprotectedLine } from "../lib/forecast.js";
import { count } from "../lib/format.js";
import { href } from "../lib/router.js";
import { may, query, status } from "../lib/store.js";
import { card, iconText, loaded, prose, stateBadge, vmLink } from "../lib/widgets.js";
import { copyAge } from "../replicas/parts.js";
import { failoverNotes } from "./failovers.js";
import { healthView } from "./health.js";
import { hostBoxes } from "./host-boxes.js";
import { clusterLoadCard } from "./load.js";
import { backupsCard, storageCard } from "./room.js";
import { surviveLine } from "./survive.js";
import { whatIf } from "./what-if.js";
import { zonesCard } from "./zones.js";

/** @typedef {import("../lib/types.js").Loss} Loss */

const LATEST_EVENTS = 7;
const LISTED = 5;
const UNPROTECTED_LISTED = 3;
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

function protectionLines() {
    const { vms_protected: isProtected, protection_pending: pending, unprotected_reason: reason, unprotected } = status();
    const { unprotected_total: total, fence_able: able, fence_hosts: hosts } = status();
    /** @param {import("../lib/widgets.js").Tone} tone @param {string} title @param {import("../lib/dom.js").Child} text */
    const line = (tone, title, text) =>
        iconText(tone, h("strong", {}, title), text && h("p.muted", {}, text));
    if (isProtected) return [line("ok", "VMs are protected", "when a host fails, they start on another one")];
    if (pending) return [line("info", "Protection is not known yet", prose(reason))];
    if (!unprotected.length || able < hosts) return [line("warning", "VMs are not protected", prose(reason))];
    return [
        ...unprotected.slice(0, UNPROTECTED_LISTED).map(unprotectedLine),
        total > UNPROTECTED_LISTED && h("a", { href: href(["vms"], { state: "unprotected" }) }, `All ${total} VMs that are not protected`),
    ];
}

function failureCard() {
    const { may_lose: mayLose, may_lose_text: mayLoseText } = status();
    return card("If a host fails", loaded(query({ verb: "quorum" }), (quorum) => [foldedList([
        ...protectionLines(),
        mayLoseText && iconText(mayLose ? "ok" : "warning", h("strong", {}, "Quorum"), h("p.muted", {}, mayLoseText)),
        quorum.disk && iconText(quorum.disk_state === "ready" ? "ok" : "warning",
            h("strong", {}, `Disk witness ${quorum.disk}: ${quorum.disk_state}`), h("p.muted", {}, prose(quorum.disk_text))),
        ...lossLines(quorum.losses),
    ].filter(Boolean)), h("ul.list", {}, h("li", {}, surviveLine()))]),
    may("what-if lose") && h("a", { href: href([]), onclick: whatIf }, "What if"));
}

function siteCard() {
    const { replicas } = status();
    if (!replicas) return null;
    const { sources, copies, ok, most_behind_ms: ms, unreachable_sites: away } = replicas;
    const total = sources + copies;
    const details = [ms > 0 && `at most ${copyAge(ms)} behind`, away > 0 && `${count(away, "site")} unreachable`];
    return card(replicas.sites ? "If a site fails" : "Replicas", iconText(total && ok >= total && !away ? "ok" : "warning",
        h("strong", {}, total ? `${ok} of ${count(total, "replica")} up to date` : "No VM is replicated"),
        h("p.muted", {}, details.filter(Boolean).join("; "))), h("a", { href: href(["replicas"]) }, "All replicas"));
}

export function overviewPage() {
    const { warnings } = status();
    return [
        failoverNotes(),
        healthView(),
        hostBoxes(),
        clusterLoadCard(),
        h("div.columns", {}, storageCard(), backupsCard()),
        h("div.overview-cards", {},
            h("div.stack", {},
                attentionCard(),
                failureCard(),
                zonesCard(),
                siteCard(),
                warnings.length > 0 && card("Warnings", foldedList(warnings.map((text) => iconText("warning", prose(text)))))),
            card("Latest events", eventList(events().slice(0, LATEST_EVENTS)), h("a", { href: href(["events"]) }, "All events"))),
    ];
}
