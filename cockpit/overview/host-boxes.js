// SPDX-License-Identifier: GPL-2.0-or-later
// The picture of the cluster: a box for each host, with its VMs.
import { progressView } from "../frame/tasks.js";
import { hostMenu } from "../hosts/actions.js";
import { cpuMeter, hostBadges, hostTone, memoryMeter, usedMemoryMeter } from "../hosts/parts.js";
import { h } from "../lib/dom.js";
import { count, mib } from "../lib/format.js";
import { icon } from "../lib/icons.js";
import { memo } from "../lib/memo.js";
import { href } from "../lib/router.js";
import { status, vmList } from "../lib/store.js";
import { hostLink, prose, stateTone } from "../lib/widgets.js";
import { neverRunning } from "./health.js";

/** @typedef {import("../lib/types.js").Vm} Vm */

/** A larger cluster gets smaller boxes. */
const ROOMY_HOSTS = 8;
/** With more VMs on a host, all boxes count their VMs by state. The status has these counts, so the list of VMs is not read. */
const NAMED_VMS = { roomy: 30, dense: 6 };
/** @type {Record<string, string>} */
const STATE_NOUNS = { template: "template", copy: "replica" };

/** A migrating VM is on both of its hosts. */
const vmsByHost = memo((/** @type {Vm[] | undefined} */ vms) => {
    /** @type {Map<string, Vm[]>} */
    const groups = new Map();
    for (const vm of vms ?? []) {
        for (const host of vm.target && vm.target !== vm.node ? [vm.node, vm.target] : [vm.node]) {
            if (!groups.has(host)) groups.set(host, []);
            groups.get(host)?.push(vm);
        }
    }
    return groups;
});

/** @param {Vm} vm @param {string} host */
function vmChip(vm, host) {
    const arriving = vm.node !== host;
    const move = vm.target && (arriving ? `from ${vm.node}` : `to ${vm.target}`);
    const title = `${vm.state}, ${mib(vm.mem_mib)}, ${count(vm.vcpus, "vCPU")}\n${vm.guest_text || vm.reason}`;
    return h(`a.chip.tone-${vm.guest_text ? "warning" : stateTone(vm.state)}`,
        { key: vm.name, href: href(["vms", vm.name]), class: arriving && "arriving", title },
        h("span", {}, vm.name), h("small", {}, vm.state === "running" ? mib(vm.mem_mib) : move || vm.state));
}

/** @param {import("../lib/types.js").Count[]} counts @param {string} host */
function countChips(counts, host) {
    return counts.map(({ name: state, count: number }) =>
        h(`a.chip.tone-${stateTone(state)}`, { key: state, href: href(["vms"], { host, state }) },
            STATE_NOUNS[state] ? count(number, STATE_NOUNS[state]) : `${number} ${state}`));
}

/** The cluster's counts, less those of its hosts. */
function unplacedCounts() {
    // During an upgrade an older clusterd sends no counts for its hosts.
    if (status().nodes.some((host) => host.vms && !host.vm_states.length)) return [];
    const placed = status().nodes.flatMap((host) => host.vm_states);
    const onHosts = (/** @type {string} */ state) => placed.reduce((sum, item) => sum + (item.name === state ? item.count : 0), 0);
    const apart = neverRunning();
    return [
        ...status().vm_states
            .map(({ name, count: total }) => ({ name, count: total - onHosts(name) - (name === "stopped" ? apart.length : 0) })),
        ...Object.keys(STATE_NOUNS).map((name) => ({ name, count: apart.filter(({ state }) => state === name).length })),
    ].filter((item) => item.count > 0);
}

/** @param {import("../lib/types.js").Host} host @param {import("../lib/dom.js").View[]} chips */
function hostBox(host, chips) {
    const operation = status().ops.find(({ kind, victim, target }) =>
        (kind === "fence" && victim === host.name) || (kind.startsWith("node-") && target === host.name));
    return h(`div.card.host-box.tone-${hostTone(host)}`, { key: host.name, role: "group", "aria-label": host.name },
        h("div.host-title", {}, h("div.row", {}, icon("host"), h("h2", {}, hostLink(host.name)), hostBadges(host)), hostMenu(host)),
        h("div.host-meters", {}, memoryMeter(host), usedMemoryMeter(host), cpuMeter(host)),
        h("div.chips", {}, chips.length ? chips : h("span.muted", {}, host.vms ? count(host.vms, "VM") : "No VMs")),
        (host.remark || operation) && h("div.host-remark", {}, h("p", {}, prose(host.remark)), operation && progressView(operation)));
}

export function hostBoxes() {
    const { nodes } = status();
    const size = nodes.length > ROOMY_HOSTS ? "dense" : "roomy";
    const named = nodes.every((host) => host.vms <= NAMED_VMS[size]);
    const vms = vmsByHost(named ? vmList().data?.vms : undefined);
    const chips = (/** @type {string} */ host, /** @type {import("../lib/types.js").Count[]} */ counts) =>
        vms.get(host)?.map((vm) => vmChip(vm, host)) ?? countChips(counts, host);
    const unplaced = countChips(unplacedCounts(), "");
    return h("section.stack", { "aria-label": "Hosts and their VMs" },
        h(`div.host-boxes.${size}`, {}, nodes.map((host) => hostBox(host, chips(host.name, host.vm_states)))),
        unplaced.length > 0 &&
            h("div.chips.unplaced", { role: "group", "aria-label": "Not running" }, h("span.muted", {}, "Not running"), unplaced));
}
