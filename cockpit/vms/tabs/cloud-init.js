// SPDX-License-Identifier: GPL-2.0-or-later
// The card with what cloud-init gives a VM.
import { h } from "../../lib/dom.js";
import { permitted, query } from "../../lib/store.js";
import { card, facts, loaded } from "../../lib/widgets.js";
import { editAddresses, editLogin, editNetworkConfig, editUserData } from "../actions/cloud-init.js";
import { actionButton } from "../perform.js";

/**
 * @typedef {{user: string, ssh_keys: string[], has_password: boolean, user_data: string, network_config: string,
 *   interfaces: {mac: string, addresses: string[]}[], gateways: string[], dns: string[], dns_search: string[]}} Settings
 */

/** A key's comment, or else its type. @param {string} key */
const keyName = (key) => key.split(" ").slice(2).join(" ") || key.split(" ")[0];

/** @param {Settings} settings */
function settingsView({ user, ssh_keys: keys, has_password: hasPassword, user_data: userData, network_config: file, ...network }) {
    const addresses = network.interfaces.map((nic) => h("div", {}, nic.addresses.join(", "), h("span.muted", {}, ` on ${nic.mac}`)));
    return facts([
        ["Addresses", file ? "Set by a network configuration" : addresses.length ? addresses : "DHCP"],
        ["Gateway", network.gateways.join(", ")],
        ["DNS servers", network.dns.join(", ")],
        ["Search domains", network.dns_search.join(", ")],
        ["User", userData ? "Set by user data" : user || "The image's own"],
        ["Password", hasPassword && "Is set"],
        ["SSH keys", keys.map(keyName).join(", ")],
    ]);
}

/**
 * The command takes them in the order of the VM's present NICs, which may not be the seed's.
 * @param {{mac: string}[]} nics @param {Settings} settings
 */
function addressLines(nics, { interfaces }) {
    const lines = nics.map(({ mac }) => interfaces.find((nic) => nic.mac.toLowerCase() === mac.toLowerCase())?.addresses.join(", ") ?? "");
    while (lines.length > 1 && !lines[lines.length - 1]) lines.pop();
    return lines.map((line) => line || "dhcp").join("\n");
}

/** @param {{mac: string}[]} nics @param {Settings} settings */
function valuesOf(nics, settings) {
    return {
        "--ip": addressLines(nics, settings),
        "--gateway": settings.gateways.join(", "),
        "--dns": settings.dns.join(", "),
        "--dns-search": settings.dns_search.join(", "),
        "--user": settings.user,
        "--ssh-key": settings.ssh_keys.join("\n"),
        "--cloud-init": settings.user_data,
        "--network-config": settings.network_config,
    };
}

/** @param {import("../../lib/types.js").Vm} vm @param {{mac: string}[]} nics @param {Settings} settings */
function buttons(vm, nics, settings) {
    const source = { read: { verb: "vm cloud-init show", args: [vm.name] }, find: (/** @type {Settings} */ now) => valuesOf(nics, now) };
    return [settings.network_config ? editNetworkConfig : editAddresses, settings.user_data ? editUserData : editLogin]
        .map((action) => actionButton({ ...action, source }, vm, valuesOf(nics, settings)));
}

/** @param {import("../types.js").Details} details */
export function cloudInitCard({ vm, drives, nics }) {
    if (!permitted("vm cloud-init show") || !drives.some(({ source }) => source.endsWith("seed.iso"))) return null;
    const answer = query({ verb: "vm cloud-init show", args: [vm.name] });
    return card("cloud-init", loaded(answer, settingsView), answer.data && buttons(vm, nics, answer.data));
}
