// SPDX-License-Identifier: GPL-2.0-or-later
// Adding, changing and removing a named network.
import { confirmAction } from "../lib/actions.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, selectField, textField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { grantTerms, may, status } from "../lib/store.js";
import { projectNamed, projects } from "../projects/list.js";
import { networkList } from "./choices.js";
import { subnetFields, subnetOptions } from "./subnet-fields.js";

/** @typedef {import("./choices.js").Network} Network */
/** @typedef {import("./choices.js").HostInterface} HostInterface */
/** @typedef {import("../lib/dialog.js").Values} Values */

const KINDS = [["vlan", "A VLAN, for which each host makes a bridge"], ["bridge", "A bridge that the hosts have"],
    ["private", "A private network, only between its VMs"]];

/** @param {Values} values @param {Network} [network] */
const isPrivate = (values, network) => (network?.kind ?? values.kind) === "private";
const hostNames = () => status().nodes.map(({ name }) => name);
const chosenHosts = (/** @type {Values} */ values) => hostNames().filter((name) => values[`host:${name}`]);

/**
 * The present value stays a choice while no host shows that interface.
 * @param {(item: HostInterface) => boolean} fits
 * @param {string} none the label of the empty value
 * @param {string} [present]
 */
function interfaceChoices(fits, none, present) {
    const items = networkList().data?.interfaces.filter(fits) ?? [];
    const label = (/** @type {HostInterface} */ { name, kind, nodes }) =>
        `${name} (${kind}${nodes.length < hostNames().length ? ` of ${nodes.join(", ")}` : ""})`;
    const missing = present && !items.some(({ name }) => name === present) ? [present] : [];
    return [["", none], ...missing, ...items.map((item) => [item.name, label(item)])];
}

/** @param {string} host @param {Network} [network] */
function hostUplinkField(host, network) {
    const value = network?.host_uplinks.find(({ node }) => node === host)?.uplink;
    const choices = interfaceChoices(({ nodes }) => nodes.includes(host), "The same", value);
    return selectField(`uplink:${host}`, `Uplink of ${host}`, choices, { value });
}

/** @param {Values} values @param {Network} [network] */
function vlanFields(values, network) {
    const help = "The adapter, bond or VLAN-aware bridge that carries the VLAN tagged. Its addresses stay as they are.";
    const id = { type: "number", required: true, readonly: Boolean(network), value: network && String(network.vlan) };
    return [
        textField("vlan", "VLAN ID", id),
        selectField("uplink", "Uplink", interfaceChoices(() => true, "Choose", network?.uplink), { value: network?.uplink, help }),
        checkField("differs", "Some hosts have another uplink", { checked: Boolean(network?.host_uplinks.length) }),
        values.differs && chosenHosts(values).map((host) => hostUplinkField(host, network)),
    ];
}

/** @param {Network} [network] */
function privateFields(network) {
    const help = network ? "Running guests keep theirs until their VMs are restarted." : "By default what fits between the hosts.";
    return [
        !network && selectField("project", "Project", [["", "None"], ...projects().map(({ name }) => name)]),
        textField("mtu", "MTU", { type: "number", value: network && String(network.mtu), help }),
    ];
}

/** @param {Values} values @param {Network} [network] */
function fields(values, network) {
    const first = !network && [textField("name", "Name", { required: true }), selectField("kind", "Kind", KINDS)];
    if (isPrivate(values, network)) return [first, !grantTerms("network set") && privateFields(network)];
    const bridges = interfaceChoices(({ kind, network: name }) => kind === "bridge" && !name, "Choose");
    const isChosen = (/** @type {string} */ host) => !network?.only_hosts.length || network.only_hosts.includes(host);
    const isVlan = (network?.kind ?? values.kind) !== "bridge";
    return [
        first,
        isVlan ? vlanFields(values, network) : !network && selectField("bridge", "Bridge", bridges, { required: true }),
        h("fieldset.field", { key: "hosts", "data-arg": "--hosts" }, h("legend", {}, "Hosts"),
            hostNames().map((host) => checkField(`host:${host}`, host, { checked: isChosen(host) }))),
        checkField("skip", `Go on if hosts lack the ${isVlan ? "uplink" : "bridge"}`, { arg: "--skip-host-check" }),
    ];
}

/** @param {Values} values */
function newOptions(values) {
    if (isPrivate(values)) return { private: true, project: values.project, mtu: values.mtu };
    const hosts = chosenHosts(values);
    const own = hosts.filter((host) => values[`uplink:${host}`]).map((host) => `${host}=${values[`uplink:${host}`]}`);
    return {
        bridge: values.bridge,
        vlan: values.vlan,
        uplink: [values.uplink, ...own],
        hosts: hosts.length < hostNames().length && hosts.join(),
        "skip-host-check": Boolean(values.skip),
    };
}

/** @param {Values} values @param {Network} network */
function changedOptions(values, network) {
    if (isPrivate(values, network)) return { mtu: values.mtu };
    const hosts = chosenHosts(values);
    const own = hostNames().flatMap((host) => {
        const uplink = values[`uplink:${host}`] ?? "";
        return uplink === (network.host_uplinks.find(({ node }) => node === host)?.uplink ?? "") ? [] : [`${host}=${uplink}`];
    });
    return {
        uplink: [values.uplink === network.uplink ? "" : values.uplink, ...own],
        hosts: hosts.length < hostNames().length ? hosts.join() : "all",
        "skip-host-check": Boolean(values.skip),
    };
}

/** @param {Network} [shown] the one to change */
export function editNetwork(shown) {
    openEdit({
        title: shown ? `Network ${shown.name}` : "Add network",
        label: shown ? "Save" : "Add",
        of: shown,
        source: listed("network list", "networks", shown?.name),
        body: (values, network) => [fields(values, network), subnetFields(values, isPrivate(values, network), network?.subnets)],
        ready: (values) => isPrivate(values, shown) || chosenHosts(values).length > 0,
        command: (values, network) => (network
            ? { verb: "network set", args: [network.name], options: { ...changedOptions(values, network), ...subnetOptions(values, true) } }
            : { verb: "network add", args: [values.name.trim()], options: { ...newOptions(values), ...subnetOptions(values, false) } }),
    });
}

/** @param {string} name */
function removePrivateNetwork(name) {
    confirmAction({
        title: `Remove network ${name}`,
        text: "No VM may be on the network. Snapshots and backups that have it will not join a new network of this name.",
        label: "Remove",
        command: { verb: "network remove", args: [name] },
    });
}

/** @param {Network} network */
function removeNetwork({ name, vlan, bridge, vms }) {
    const stay = !vlan && vms > 0;
    confirmAction({
        title: `Remove network ${name}`,
        text: vlan ? `The hosts remove the bridge ${bridge}. No VM may be on the network.`
            : [`The hosts keep the bridge ${bridge}`, stay ? `, with its ${count(vms, "VM")}.` : "."],
        label: "Remove",
        command: { verb: "network remove", args: [name], options: { force: stay } },
    });
}

/** An owner may change only a project's own networks. @param {Network} network @returns {import("../lib/menu.js").MenuItem[]} */
export function networkItems(network) {
    const remove = () => (network.kind === "private" ? removePrivateNetwork(network.name) : removeNetwork(network));
    if (!may("network set", projectNamed(network.project))) return [];
    return [{ label: "Edit", run: () => editNetwork(network) }, { label: "Remove", danger: true, run: remove }];
}
