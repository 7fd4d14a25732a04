// SPDX-License-Identifier: GPL-2.0-or-later
// The answer of `hvcluster network list`, and what a VM's interface can join.
import { query } from "../lib/store.js";

/** @typedef {{node: string, usable: boolean, state: "ready" | "lacking" | "excluded" | "unknown", text: string}} NetworkHost */
/**
 * @typedef {Record<"subnets" | "gateways" | "ranges" | "dhcp_addresses" | "dns", string[]> & {
 *   domain: string, dhcp: string, forward_dns: string
 * }} Subnets
 */
/** @typedef {{address: string, vm: string, mac: string, host_name: string, gateway: boolean, unused: boolean}} GivenAddress */
/**
 * @typedef {{
 *   name: string, kind: "bridge" | "vlan" | "private", bridge: string, vlan: number, uplink: string,
 *   host_uplinks: {node: string, uplink: string}[], project: string, mtu: number, underlay: string, shares_corosync_link: boolean,
 *   only_hosts: string[], vms: number, names: string[], hosts: NetworkHost[], warning: string, subnets: Subnets | null,
 *   addresses: GivenAddress[], given: number
 * }} Network
 */
/** @typedef {{name: string, kind: "bridge" | "bond" | "vlan" | "adapter", nodes: string[], network: string}} HostInterface */
/** @typedef {{networks: Network[], interfaces: HostInterface[], upgrading: boolean}} Networks */

/** @returns {import("../lib/store.js").Answer<Networks>} */
export function networkList() {
    return query({ verb: "network list" }, { everyMs: 15000 });
}

/** @param {Network} network */
export function networkKind({ kind, project, vlan, bridge }) {
    if (kind === "private") return project ? `private to ${project}` : "private";
    return vlan ? `VLAN ${vlan}` : `bridge ${bridge}`;
}

/** Values for --net with their labels: the named networks, then the hosts' other bridges. @returns {string[][]} */
export function networkChoices() {
    const { networks = [], interfaces = [] } = networkList().data ?? {};
    return [
        ...networks.map((network) => [network.name, `${network.name} (${networkKind(network)})`]),
        ...interfaces.filter(({ kind, network }) => kind === "bridge" && !network).map(({ name }) => [name, `${name} (bridge)`]),
    ];
}
