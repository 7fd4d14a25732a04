// SPDX-License-Identifier: GPL-2.0-or-later
// The guards of a VM and of its network interfaces: their words and dialogs.
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { checkField, selectField, textField } from "../lib/form.js";
import { grantTerms, may } from "../lib/store.js";
import { badge } from "../lib/widgets.js";

/** @typedef {import("../lib/dialog.js").Values} Values */
/** @typedef {import("../lib/types.js").Vm} Vm */
/** @typedef {import("../vms/types.js").Nic & {own: boolean}} GuardedNic `own`: its guards are not the VM's */

/** What each guard drops, in the order in which the cluster names them. */
const GUARDS = Object.entries({
    mac: "Frames from another MAC address",
    vlan: "Frames with a VLAN tag",
    protocol: "Protocols other than IPv4, IPv6 and ARP",
    dhcp: "Answers of a DHCP server",
    router: "Router advertisements and redirects",
    address: "Packets from a foreign IP address",
});
const CHOICES = [["on", "All"], ["some", "Some"], ["off", "None"]];

/** @param {string} guard "on", "off" or "mac,vlan" */
export function guardView(guard) {
    if (guard === "on") return badge("ok", "all");
    return guard === "off" ? badge("neutral", "none") : guard.replaceAll(",", ", ");
}

/** No grant allows that. @param {string} command @param {Vm} vm */
export function mayGuard(command, vm) {
    return may(command, vm) && !grantTerms(command);
}

/** The guards of a stored value, which may also be written as "on,-dhcp". @param {string} guard */
function namesOf(guard) {
    const words = guard.toLowerCase().split(/\s*,\s*/);
    const has = (/** @type {string} */ name) => Math.max(words.lastIndexOf("on"), words.lastIndexOf(name)) > words.lastIndexOf(`-${name}`);
    return GUARDS.map(([name]) => name).filter(has);
}

/** @param {Values} values @param {string[][]} choices @param {string} initial @param {string} inForce its boxes begin ticked */
function guardFields({ guard }, choices, initial, inForce) {
    const value = choices.some(([choice]) => choice === initial) ? initial : "some";
    const ticked = namesOf(inForce === "off" ? "on" : inForce);
    const boxes = GUARDS.map(([name, label]) => checkField(`guard ${name}`, `${label} (${name})`, { checked: ticked.includes(name) }));
    return [
        selectField("guard", "Guards", choices, { value }),
        (guard ?? value) === "some" && h("fieldset.radios", {}, h("legend", {}, "Drop what the guest sends"), h("div", {}, boxes)),
    ];
}

/** @param {Values} values */
function guardOf(values) {
    if (values.guard !== "some") return values.guard;
    return GUARDS.map(([name]) => name).filter((name) => values[`guard ${name}`]).join() || "off";
}

/** @param {Vm} vm @param {string} shown its attribute `guard` @param {import("../lib/edit.js").Source<string>} source */
export function editVmGuards(vm, shown, source) {
    openEdit({
        title: `Guards: ${vm.name}`,
        label: "Save",
        of: shown,
        source,
        body: (values, guard) => [
            h("p", {}, "Guards keep the guest from posing as another machine. These apply to each interface without its own."),
            guardFields(values, CHOICES, guard, guard),
        ],
        command: (values) => ({ verb: "vm set", args: [vm.name, `guard=${guardOf(values)}`] }),
    });
}

/** @param {Vm} vm @param {GuardedNic} nic @param {import("../lib/edit.js").Source<GuardedNic>} source */
export function editNicGuards(vm, nic, source) {
    const help = "IP addresses or networks, with commas. With the guard “address” the guest can use only these.";
    openEdit({
        title: `Guards: ${nic.mac} of ${vm.name}`,
        label: "Save",
        of: nic,
        source,
        lists: { addresses: ", " },
        body: (values, { guard, addresses, own }) => [
            guardFields(values, [["vm", "Those of the VM"], ...CHOICES], own ? guard : "vm", guard),
            textField("addresses", "Addresses", { value: addresses.join(", "), placeholder: "Not known", help }),
        ],
        command(values) {
            const addresses = values.addresses.split(/[\s,]+/).filter(Boolean).join() || "none";
            return { verb: "nic set", args: [vm.name, nic.mac, `guard=${guardOf(values)}`, `addresses=${addresses}`] };
        },
    });
}
