// SPDX-License-Identifier: GPL-2.0-or-later
// #/networks is the list of named networks, and #/networks/NAME one network.
import { h } from "../lib/dom.js";
import { itemButton, menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { grantTerms, may } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, button, card, facts, iconText, loaded, pageHeader } from "../lib/widgets.js";
import { editNetwork, networkItems } from "./actions.js";
import { addressesView, networkDetails } from "./addresses.js";
import { networkKind, networkList } from "./choices.js";

/** @typedef {import("./choices.js").Network} Network */

const VMS_SHOWN = 5;

/** @param {Network} network */
function stateCell({ hosts, only_hosts: only }) {
    const troubled = hosts.filter(({ state }) => state === "lacking" || state === "unknown");
    const ready = hosts.filter(({ state }) => state === "ready").map(({ node }) => node);
    if (!troubled.length && !ready.length) return badge("error", "on no host");
    if (!troubled.length) return badge("ok", only.length ? `on ${ready.join(", ")}` : "on all hosts");
    return troubled.map(({ node, state, text }) => h("div", { key: node },
        state === "lacking" ? badge("error", `not on ${node}`) : badge("warning", `unknown on ${node}`), " ", text));
}

/** @param {Network} network */
function stateView(network) {
    return [stateCell(network), network.warning && h("div", {}, iconText("warning", network.warning))];
}

/** @param {Network} network */
function subnetCell({ subnets }) {
    return subnets ? subnets.subnets.map((subnet) => h("div", {}, subnet)) : h("span.muted", {}, "none");
}

/** @param {Network} network */
function uplinkCell({ uplink, host_uplinks: own, underlay, mtu, shares_corosync_link: shares }) {
    if (underlay) return [shares ? badge("warning", "corosync's only link") : underlay, h("div.muted", {}, `MTU ${mtu}`)];
    return [uplink, own.map(({ node, uplink: name }) => h("div.muted", { key: node }, `${node}: ${name}`))];
}

/** @param {Network} network */
function vmsCell({ vms, names }) {
    const links = names.slice(0, VMS_SHOWN).map((name, i) => [i > 0 && ", ", h("a", { href: href(["vms", name]) }, name)]);
    return vms ? [links, vms > VMS_SHOWN && ` and ${vms - VMS_SHOWN} more`] : h("span.muted", {}, "none");
}

/** @type {import("../lib/table.js").Column<Network>[]} */
const COLUMNS = [
    { title: "Network", sort: ({ name }) => name, cell: ({ name }) => h("strong", {}, h("a", { href: href(["networks", name]) }, name)) },
    { title: "Kind", sort: ({ vlan }) => vlan, cell: networkKind },
    { title: "Subnets", cell: subnetCell },
    { title: "Uplink", class: "wide-only", cell: uplinkCell },
    { title: "State", cell: stateView },
    { title: "VMs", class: "wide-only", sort: ({ vms }) => vms, cell: vmsCell },
    { title: "Actions", class: "actions", cell: (network) => menu(`Actions for ${network.name}`, networkItems(network)) },
];

/** @param {import("./choices.js").Networks} answer */
function networkTable({ networks, upgrading }) {
    const empty = upgrading ? "Networks can be named when the upgrade is finished."
        : "No named networks. Name a bridge of the hosts, or add a VLAN or a private network.";
    return table({ label: "Networks", columns: COLUMNS, rows: networks, key: ({ name }) => name, empty });
}

/** @param {Network} network */
function networkCards(network) {
    return [
        card("Network", facts([
            ["Kind", networkKind(network)],
            ["Uplink", network.kind !== "bridge" && uplinkCell(network)],
            ["State", stateView(network)],
            ["VMs", vmsCell(network)],
        ])),
        card("Addresses", addressesView(network)),
    ];
}

/** @param {string} name */
function networkPage(name) {
    const answer = networkDetails(name);
    const network = answer.data?.networks[0];
    return h("div.stack", { key: `network ${name}` },
        pageHeader(h("a", { href: href(["networks"]) }, "All networks"), name, null,
            network && networkItems(network).map((item) => itemButton(item))),
        loaded(answer, ({ networks }) => networkCards(networks[0])));
}

/** Owners add networks at their project (own.js). @param {import("../lib/router.js").Route} route */
export function networksPage({ path: [, name] }) {
    if (name) return networkPage(name);
    return card("Networks", loaded(networkList(), networkTable),
        may("network set") && !grantTerms("network set") && button("Add network", () => editNetwork(), "primary"));
}
