// SPDX-License-Identifier: GPL-2.0-or-later
// #/networks is the list of named networks.
import { h } from "../lib/dom.js";
import { href } from "../lib/router.js";
import { may } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, button, card, iconText, loaded } from "../lib/widgets.js";
import { editNetwork, networkMenu } from "./actions.js";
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
    { title: "Network", sort: ({ name }) => name, cell: ({ name }) => h("strong", {}, name) },
    { title: "Kind", sort: ({ vlan }) => vlan, cell: networkKind },
    { title: "Uplink", class: "wide-only", cell: uplinkCell },
    { title: "State", cell: (network) => [stateCell(network), network.warning && h("div", {}, iconText("warning", network.warning))] },
    { title: "VMs", class: "wide-only", sort: ({ vms }) => vms, cell: vmsCell },
    { title: "Actions", class: "actions", cell: networkMenu },
];

/** @param {import("./choices.js").Networks} answer */
function networkTable({ networks, upgrading }) {
    const empty = upgrading ? "Networks can be named when the upgrade is finished."
        : "No named networks. Name a bridge of the hosts, or add a VLAN or a private network.";
    return table({ label: "Networks", columns: COLUMNS, rows: networks, key: ({ name }) => name, empty });
}

export function networksPage() {
    return card("Networks", loaded(networkList(), networkTable),
        may("network set") && button("Add network", () => editNetwork(), "primary"));
}
