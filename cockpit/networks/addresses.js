// SPDX-License-Identifier: GPL-2.0-or-later
// A network's subnets, and who has which address and name there.
import { h } from "../lib/dom.js";
import { query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, facts, vmLink } from "../lib/widgets.js";

/** @typedef {import("./choices.js").Network} Network */

/** @type {import("../lib/table.js").Column<import("./choices.js").GivenAddress>[]} */
const COLUMNS = [
    { title: "Address", cell: ({ address, gateway }) => [h("strong", {}, address), gateway && [" ", badge("info", "gateway")]] },
    { title: "VM", cell: ({ vm }) => vmLink(vm) },
    { title: "NIC", cell: ({ mac, unused }) => [mac, unused && h("span.muted", {}, " (gone)")] },
    { title: "Name", cell: ({ host_name: name }) => name || h("span.muted", {}, "none") },
];

/** Only this answer has the addresses. @param {string} name @returns {import("../lib/store.js").Answer<import("./choices.js").Networks>} */
export function networkDetails(name) {
    return query({ verb: "network show", args: [name] }, { everyMs: 15000 });
}

/** @param {import("./choices.js").Subnets} subnets */
function subnetFacts({ subnets, gateways, ranges, dns, domain, dhcp, dhcp_addresses: servers, forward_dns: forwards }) {
    return facts([
        ["Subnets", subnets.join(", ")],
        ["Gateway", gateways.join(", ")],
        ["Range", ranges.join(", ")],
        ["Name servers", dns.join(", ")],
        ["Domain", domain],
        ["DHCP server", dhcp === "on" ? servers.join(", ") : "off"],
        ["Other names", dhcp === "on" && !dns.length && (forwards === "on" ? "are forwarded through the hosts" : "are not answered")],
    ]);
}

/** @param {Network} network */
export function addressesView({ subnets, addresses, given }) {
    if (!subnets) return h("p.muted", {}, "The network has no subnet, so the cluster gives no addresses on it.");
    return h("div.stack", {},
        subnetFacts(subnets),
        table({ label: "Given addresses", columns: COLUMNS, rows: addresses, key: ({ address }) => address,
            empty: "No NIC has an address from it yet." }),
        given > addresses.length && h("p.muted", {}, `And ${given - addresses.length} more.`));
}
