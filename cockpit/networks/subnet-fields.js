// SPDX-License-Identifier: GPL-2.0-or-later
// A network's subnets in the dialogs that add and change it. A dialog gets its box for --force from the refusal (lib/added-options.js).
import { h } from "../lib/dom.js";
import { checkField, textField } from "../lib/form.js";
import { grantTerms } from "../lib/store.js";

/** @typedef {import("../lib/dialog.js").Values} Values */

/** Each field is named as its option. */
const TEXTS = ["subnet", "gateway", "range", "dns", "domain", "dhcp-address"];

/** It is a way out of the network, which no grant opens. */
const mayForward = () => !grantTerms("network set");

/** @param {string} name @param {string} label @param {string[] | undefined} items @param {string} placeholder @param {string} [help] */
function listField(name, label, items, placeholder, help) {
    return textField(name, label, { value: items?.join(", "), placeholder, help, autocapitalize: "off" });
}

/** @param {Values} values @param {boolean} isPrivate @param {import("./choices.js").Subnets?} [now] */
export function subnetFields(values, isPrivate, now) {
    // Once shown they stay, so that nothing is lost while the subnet is typed anew.
    const hasParts = Boolean(now || values.subnet) || "gateway" in values;
    return h("div.stack", { key: "subnets" },
        listField("subnet", "Subnets", now?.subnets, "None",
            "New NICs get their addresses from these. One for IPv4 and one for IPv6, as 10.0.7.0/24, fd00:7::/64."),
        hasParts && [
            h("div.fields", {},
                listField("gateway", "Gateway", now?.gateways, "None", "One for each subnet."),
                listField("range", "Range", now?.ranges, "The whole subnet", "As 10.0.7.100-10.0.7.199.")),
            h("div.fields", {},
                listField("dns", "Name servers", now?.dns, values.dhcp ? "The DHCP server" : "None", "Up to four, with commas."),
                listField("domain", "Domain", now ? [now.domain] : [], "NETWORK.internal", "Guests find each other as VM.DOMAIN.")),
            checkField("dhcp", "Answer DHCP and the guests' names", { checked: now ? now.dhcp === "on" : isPrivate }),
            values.dhcp && [
                listField("dhcp-address", "Address of the DHCP server", now?.dhcp_addresses,
                    isPrivate ? "The subnet's last one" : "The range's last one"),
                mayForward() && checkField("forward-dns", "Forward other names through the hosts",
                    { checked: now?.forward_dns === "on", help: "A guest can send data out through such questions." }),
            ],
        ]);
}

/**
 * In `network set` a family that a list lacks would keep its value, unless the list has "none".
 * @param {Values} values @param {boolean} exists
 */
export function subnetOptions(values, exists) {
    const textOf = (/** @type {string} */ name) => {
        const typed = values[name]?.trim() ?? "";
        if (name === "domain") return typed || (exists && "none");
        return [...typed.split(/[\s,]+/), exists && "none"].filter(Boolean).join();
    };
    const hasSubnet = Boolean(values.subnet?.trim());
    return {
        ...Object.fromEntries(TEXTS.map((name) => [name, textOf(name)])),
        dhcp: hasSubnet && (values.dhcp ? "on" : "off"),
        "forward-dns": hasSubnet && Boolean(values.dhcp) && mayForward() && (values["forward-dns"] ? "on" : "off"),
    };
}
