// SPDX-License-Identifier: GPL-2.0-or-later
// The page of one host.
import { h } from "../lib/dom.js";
import { eventList } from "../lib/event-list.js";
import { events } from "../lib/events.js";
import { count, duration, mib } from "../lib/format.js";
import { loadCard } from "../lib/load.js";
import { itemButton } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { permitted, query, status } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, alertBox, card, empty, facts, hostState, loaded, pageHeader, prose, stateBadge, vmLink } from "../lib/widgets.js";
import { actionsCard } from "../tasks/history.js";
import { hostButton, hostMenu, rebootItem } from "./actions.js";
import { factsCard } from "./facts.js";
import { fencingCard } from "./fencing.js";
import { adaptersCard, disksCard } from "./hardware.js";
import { logCard } from "./log.js";
import { SAMPLE_MS, fencingState, hostBadges } from "./parts.js";

/** @typedef {import("../lib/types.js").Host} Host */

const LISTED = 10;

/** @type {import("../lib/table.js").Column<import("../lib/types.js").Vm>[]} */
const VM_COLUMNS = [
    { title: "VM", width: "30%", cell: (vm) => vmLink(vm.name) },
    { title: "State", cell: (vm) => stateBadge(vm.state) },
    { title: "Memory", cell: (vm) => mib(vm.mem_mib) },
    { title: "vCPUs", width: "4rem", class: "wide-only", cell: (vm) => vm.vcpus },
    { title: "Since", class: "wide-only", cell: (vm) => ago(vm.since_wall_ms) },
];

/** @param {Host} host */
function detailsCard(host) {
    return card("Details", facts([
        ["State", [hostState(host), host.since_wall_ms > 0 && ", changed ", ago(host.since_wall_ms)]],
        ["Remark", host.remark],
        ["Zone", host.zone],
        ["Memory assigned", `${mib(host.mem_used_mib)} of ${mib(host.mem_mib)}`],
        ["Processors", `${count(host.vcpus_used, "vCPU")} on ${count(host.cpus, "CPU")}`],
        ["Fencing", fencingState(host)],
        ["Watchdog", host.watchdog],
        ["Last drill", host.drill ? [host.drill, ", ", ago(host.drill_wall_ms)] : "never"],
        ["Proven off in", host.proof_in_ms > 0 && duration(host.proof_in_ms)],
        ["Hypervisor", host.health],
        ["Lock manager", host.disk_lock],
        ["Membership", `id ${host.id}, ${count(host.votes, "vote")}${host.coordinator ? ", coordinator" : ""}`],
        ["Version", host.version],
    ]));
}

/** @param {string} name */
function hostLoadCard(name) {
    /** @type {import("../lib/store.js").Answer<import("../lib/types.js").HostStatistics>} */
    const answer = query({ verb: "node show", args: [name] }, { everyMs: SAMPLE_MS, onEvents: false });
    return loadCard({ kind: "host", name, live: answer.data?.statistics });
}

/** @param {Host} host */
function vmsCard({ name, vms: total }) {
    return card("VMs",
        loaded(query({ verb: "vm list", args: [name] }), ({ vms }) => table({
            label: `VMs on ${name}`, columns: VM_COLUMNS, rows: vms.slice(0, LISTED), key: (vm) => vm.name, empty: "No VMs.", virtual: true,
        })),
        total > LISTED && h("a", { href: href(["vms"], { host: name }) }, `All ${count(total, "VM")}`));
}

/** @param {Host} host */
function summaryTab(host) {
    const { name } = host;
    const object = `node ${name}`;
    return [
        h("div.columns", { key: "summary" }, factsCard(name), detailsCard(host)),
        hostLoadCard(name),
        vmsCard(host),
        fencingCard(name),
        actionsCard({ host: name }),
        card("Latest events", eventList(events().filter((event) => event.object === object).slice(0, LISTED)),
            h("a", { href: href(["events"], { object }) }, "All events")),
    ];
}

/**
 * @type {{id: string, label: string, command?: string,
 *   view: (host: Host, params: Record<string, string>) => import("../lib/dom.js").Child}[]}
 */
const TABS = [
    { id: "summary", label: "Summary", view: summaryTab },
    { id: "adapters", label: "Network adapters", command: "host adapters", view: ({ name }) => adaptersCard(name) },
    { id: "disks", label: "Disks", command: "host disks", view: ({ name }) => disksCard(name) },
    { id: "log", label: "System log", command: "host log", view: ({ name }, params) => logCard(name, params) },
];

/** @param {string} name @param {string | undefined} tabId @param {Record<string, string>} params */
export function hostPage(name, tabId, params) {
    const host = status().nodes.find((node) => node.name === name);
    if (!host) return empty(`The cluster has no host ${name}.`);
    const tabs = TABS.filter(({ command }) => !command || permitted(command));
    const current = tabs.find(({ id }) => id === tabId) ?? tabs[0];
    return [
        pageHeader(h("a", { href: href(["hosts"]) }, "Hosts"), name, hostBadges(host),
            [hostButton(host), itemButton(rebootItem(host)), hostMenu(host)]),
        h("nav.tabs.vm-tabs", { "aria-label": "Host" }, tabs.map(({ id, label }) =>
            h("a", { key: id, href: href(["hosts", name, id]), "aria-current": id === current.id ? "page" : null }, label))),
        status().conditions.filter(({ node }) => node === name).map(({ code, severity, text, remedy }) =>
            alertBox(severity === "warning" ? "warning" : "error", code, text && prose(`${text}; ${remedy}`))),
        host.bad_storage.map((text) => alertBox("error", "Storage cannot be used", text)),
        h("div.stack", { key: current.id }, current.view(host, params)),
    ];
}
