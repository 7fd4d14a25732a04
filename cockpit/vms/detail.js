// SPDX-License-Identifier: GPL-2.0-or-later
// The page of one VM: its heading, actions and tabs.
import { h } from "../lib/dom.js";
import { itemButton, menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { permitted, query } from "../lib/store.js";
import { alertBox, badge, hostLink, loaded, pageHeader, prose, stateBadge } from "../lib/widgets.js";
import { accessTab } from "../projects/grants.js";
import { MAIN_ACTIONS } from "./actions/menu.js";
import { resume, start } from "./actions/power.js";
import { moreItems, templateItem } from "./menu.js";
import { actionButton } from "./perform.js";
import { backupsTab } from "./tabs/backups.js";
import { consoleTab } from "./tabs/console.js";
import { downtimeTab } from "./tabs/downtime.js";
import { firewallTab } from "./tabs/firewall.js";
import { guestTab } from "./tabs/guest.js";
import { hardwareTab } from "./tabs/hardware.js";
import { policyTab } from "./tabs/policy.js";
import { replicaTab } from "./tabs/replica.js";
import { screenTab } from "./tabs/screen.js";
import { snapshotsTab } from "./tabs/snapshots.js";
import { summaryTab } from "./tabs/summary.js";

/** hypervisord samples at this interval. */
const STATISTICS_MS = 10000;

/** Tabs of one group share a place in the first row, and get a second row. */
const TABS = [
    { group: "Summary", id: "summary", label: "Summary", view: summaryTab },
    { group: "Console", id: "screen", label: "Screen", view: screenTab, permission: "vm screenshot" },
    { group: "Console", id: "console", label: "Serial console", view: consoleTab, permission: "vm console --read-only" },
    { group: "Hardware", id: "hardware", label: "Hardware", view: hardwareTab },
    { group: "Firewall", id: "firewall", label: "Firewall", view: firewallTab, permission: "firewall list" },
    { group: "Snapshots", id: "snapshots", label: "Snapshots", view: snapshotsTab },
    { group: "Protection", id: "backups", label: "Backups", view: backupsTab },
    { group: "Protection", id: "replica", label: "Replica", view: replicaTab, permission: "replica list" },
    { group: "Monitor", id: "guest", label: "Guest", view: guestTab, permission: "vm info" },
    { group: "Monitor", id: "downtime", label: "Downtime", view: downtimeTab },
    { group: "Options", id: "policy", label: "Policy", view: policyTab },
    { group: "Options", id: "access", label: "Access", view: accessTab, permission: "access grant list" },
];

/**
 * A group of which the user has one tab is named after that tab.
 * @param {string} name @param {typeof TABS} tabs @param {typeof TABS[0]} current
 */
function tabRows(name, tabs, current) {
    const membersOf = (/** @type {string} */ group) => tabs.filter((tab) => tab.group === group);
    const link = (/** @type {string} */ id, /** @type {string} */ label, /** @type {string | false} */ state) =>
        h("a", { key: id, href: href(["vms", name, id]), "aria-current": state || null }, label);
    const siblings = membersOf(current.group);
    return [
        h("nav.tabs.vm-tabs", { "aria-label": "VM" }, [...new Set(tabs.map(({ group }) => group))].map(membersOf).map(([first, second]) =>
            link(first.id, second ? first.group : first.label, first.group === current.group && (second ? "true" : "page")))),
        siblings.length > 1 && h("nav.subtabs", { "aria-label": current.group },
            siblings.map(({ id, label }) => link(id, label, id === current.id && "page"))),
    ];
}

/** @param {string} name @param {import("./types.js").Details | null} details */
function heading(name, details) {
    const vm = details?.vm;
    const badges = vm && [
        stateBadge(vm.state),
        vm.node && h("span", {}, "on ", hostLink(vm.node), vm.target && [" → ", hostLink(vm.target)]),
        vm.lock && badge("warning", `locked: ${vm.lock}`),
        details.task && badge(details.task.undoing ? "warning" : "info",
            `${details.task.summary}: ${details.task.permille ? `${Math.floor(details.task.permille / 10)} %` : details.task.step}`),
    ];
    return pageHeader(h("a", { href: href(["vms"]) }, "All VMs"), name, badges, vm && [
        MAIN_ACTIONS.map((action) => actionButton(action, vm, {}, [start, resume].includes(action) ? "primary" : "secondary")),
        itemButton(templateItem(vm), "primary"),
        menu(`More actions for ${name}`, moreItems(vm), "More"),
    ]);
}

/** @param {string} name @param {string} tabId */
export function vmDetail(name, tabId) {
    /** @type {import("../lib/store.js").Answer<import("./types.js").Details>} */
    const answer = query({ verb: "vm show", args: [name] }, { everyMs: STATISTICS_MS });
    const tabs = TABS.filter(({ permission }) => !permission || permitted(permission, answer.data?.vm));
    const current = tabs.find(({ id }) => id === tabId) ?? tabs[0];
    return h("div.stack", { key: `vm ${name}` }, heading(name, answer.data), loaded(answer, (details) => [
        tabRows(name, tabs, current),
        details.vm.guest_text && alertBox("warning", ["off", "ok"].includes(details.vm.guest) ? "Guest" : `Guest: ${details.vm.guest}`,
            prose(details.vm.guest_text)),
        details.firewall_problem && alertBox("error", "Firewall", h("p.note", {}, prose(details.firewall_problem))),
        h("div.stack", { key: current.id }, current.view(details)),
    ]));
}
