// SPDX-License-Identifier: GPL-2.0-or-later
// The actions of `hvcluster fence` and `host power`, except for adding and changing a device.
import { act, confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { selectField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { toast } from "../lib/toasts.js";

/** @type {Set<string>} */
const runningTests = new Set();

/** @param {string[]} scope */
export function isTesting(scope) {
    return runningTests.has(scope.join());
}

/** @param {...string} scope nothing for all devices, a host, or a host and a device */
export async function testFencing(...scope) {
    if (isTesting(scope)) return;
    const title = `Fence test of ${scope.join(", ") || "all hosts"}`;
    runningTests.add(scope.join());
    await act(title, { verb: "fence test", args: scope, options: { all: !scope.length } }, `${title}: passed`);
    runningTests.delete(scope.join());
}

/** @param {string} name */
export function powerOn(name) {
    return act(`Power on ${name}`, { verb: "host power on", args: [name] }, `${name} is being switched on`);
}

/** @param {string} name */
export async function showPower(name) {
    const answer = await act(`Power of ${name}`, { verb: "host power status", args: [name] });
    if (answer) toast("info", `The power of ${name} is ${answer.power}`);
}

/** @param {import("../lib/types.js").Host} host */
export function fenceNow({ name, vms, self }) {
    confirmAction({
        title: `Fence ${name}`,
        text: [
            `${name} is switched off at once, with ${count(vms, "VM")} on it. Guests lose unsaved data, and start again on other hosts.`,
            self && " This page is served by that host, and will lose its connection.",
        ],
        label: "Switch off",
        typed: name,
        command: { verb: "fence node", args: [name], options: { yes: true } },
    });
}

/** @param {string} name */
export function confirmOff(name) {
    confirmAction({
        title: `Confirm that ${name} is off`,
        text: `The VMs of ${name} start elsewhere at once. If the host is not off, they run twice and destroy their disks. ` +
            "Look at the machine itself: its power LED, its cable.",
        label: "The host is off",
        typed: name,
        command: { verb: "fence confirm", args: [name], options: { yes: true } },
    });
}

/** @param {string} host @param {string} device */
export function removeDevice(host, device) {
    confirmAction({
        title: `Remove ${device} of ${host}`,
        text: `Without another fence device or a watchdog, the VMs of ${host} do not start elsewhere by themselves when the host is lost.`,
        label: "Remove",
        command: { verb: "fence remove", args: [host, device] },
    });
}

/** @param {string} host @param {string} level a number, or "watchdog" @param {string} [value] the present requirement */
export function setProof(host, level, value) {
    openDialog({
        title: `Proof of level ${level} of ${host}`,
        label: "Save",
        body: () => [
            h("p", {}, "fence_sbd and watchdogs only wait until a host must be off. If that is no proof, the next level is tried, ",
                "or the VMs wait for your confirmation."),
            selectField("require", "Required proof", [["any", "Waiting is enough"], ["seen", "The host must be seen off"]], { value }),
        ],
        command: ({ require }) => ({ verb: "fence level", args: [host, level], options: { require } }),
    });
}
