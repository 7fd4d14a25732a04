// SPDX-License-Identifier: GPL-2.0-or-later
// The page Hosts: all hosts, and their fence devices.
import { h } from "../lib/dom.js";
import { href } from "../lib/router.js";
import { may, status } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, button, card, hostLink, prose } from "../lib/widgets.js";
import { hostButton, hostMenu } from "./actions.js";
import { balanceCard } from "./balance.js";
import { addHost, clusterMenu } from "./cluster-actions.js";
import { fencingCard } from "./fencing.js";
import { hostPage } from "./host.js";
import { cpuMeter, fencingState, hostBadges, memoryMeter, usedMemoryMeter } from "./parts.js";
import { rollCard } from "./roll.js";
import { upgradeCard } from "./upgrade.js";

/** @type {import("../lib/table.js").Column<import("../lib/types.js").Host>[]} */
const COLUMNS = [
    { title: "Host", sort: (host) => host.name, cell: (host) => h("strong", {}, hostLink(host.name)) },
    {
        title: "State",
        sort: (host) => host.state + host.admin,
        cell: (host) => h("div", {}, h("div.row", {}, hostBadges(host)), host.remark && h("small", {}, prose(host.remark))),
    },
    { title: "VMs", sort: (host) => host.vms, cell: (host) => h("a", { href: href(["vms"], { host: host.name }) }, host.vms) },
    { title: "Memory assigned", width: "16%", sort: (host) => host.mem_used_mib, cell: memoryMeter },
    { title: "Memory used", width: "11%", cell: usedMemoryMeter },
    { title: "CPU", width: "10%", cell: cpuMeter },
    { title: "Fencing", sort: (host) => host.fencing, cell: fencingState },
    { title: "Since", class: "wide-only", sort: (host) => -host.since_wall_ms, cell: (host) => ago(host.since_wall_ms) },
    { title: "Actions", class: "actions", cell: (host) => [hostButton(host), hostMenu(host)] },
];

/** @param {import("../lib/router.js").Route} route */
export function hostsPage({ path: [, name, tab], params }) {
    if (name) return hostPage(name, tab, params);
    return [
        card("Hosts", table({ label: "Hosts", columns: COLUMNS, rows: status().nodes, key: (host) => host.name, empty: "No hosts." }),
            [may("token") && button("Add host", addHost), clusterMenu()]),
        upgradeCard(),
        rollCard(),
        may("balance") && status().nodes.length > 1 && balanceCard(),
        fencingCard(),
    ];
}
