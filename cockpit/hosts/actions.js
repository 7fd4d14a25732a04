// SPDX-License-Identifier: GPL-2.0-or-later
// The actions on one host.
import { act, confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { listed } from "../lib/edit.js";
import { selectField, textField } from "../lib/form.js";
import { itemButton, menu } from "../lib/menu.js";
import { may } from "../lib/store.js";
import { toast } from "../lib/toasts.js";
import { hostState } from "../lib/widgets.js";
import { changeZone } from "../lib/zone.js";
import { drain } from "./drain.js";
import { confirmOff, fenceNow, powerOn, setProof, showPower, testFencing } from "./fence-actions.js";
import { prepareShutdown, reboot } from "./reboot.js";
import { beginDrill } from "./roll.js";

/** @typedef {import("../lib/types.js").Host} Host */

/** @param {string} name */
export function resume(name) {
    return act(`Resume ${name}`, { verb: "node resume", args: [name] });
}

/** @param {string} name */
export function release(name) {
    return act(`Release ${name}`, { verb: "node release", args: [name] });
}

/** @param {string} name */
function changeAddress(name) {
    const title = `Change the address of ${name}`;
    openDialog({
        title,
        label: "Change",
        body: () => [
            h("p", {}, "Give the host the new address first, and keep the old one until the change has ended. VMs keep running."),
            selectField("link", "Link", [["address", "First link"], ["link2", "Second link"]]),
            textField("address", "New IP address", { required: true }),
        ],
        command: ({ link, address }) => ({ verb: "node set", args: [name, `${link}=${address.trim()}`] }),
        submit: async ({ address }, command) => {
            await submit(title, command);
            toast("ok", `${name} has the address ${address}`);
        },
    });
}

/** @param {string} name */
function remove(name) {
    confirmAction({
        title: `Remove ${name}`,
        text: `The VMs of ${name} leave by live migration. Then the host loses its vote and leaves the cluster for good.`,
        label: "Remove",
        typed: name,
        command: { verb: "node remove", args: [name] },
    });
}

/** @param {Host} host @returns {import("../lib/menu.js").MenuItem | false} */
function mainAction({ name, admin, leaving, quarantined, state }) {
    if (quarantined) return may("node release") && { label: "Release", run: () => release(name) };
    if (admin !== "active" || leaving) return may("node resume") && { label: "Resume", run: () => resume(name) };
    return may("node drain") && { label: "Drain", run: () => drain(name), reason: state !== "online" && `The host is ${state}` };
}

/** @param {Host} host */
function powerItem({ name, state, leaving, fence_devices: devices }) {
    const isDown = state === "offline" || (state === "lost" && Boolean(leaving));
    return isDown && devices > 0 && may("host power on") && { label: "Power on", run: () => powerOn(name) };
}

/** @param {Host} host */
export function hostButton(host) {
    const action = powerItem(host) || mainAction(host);
    return action && itemButton(action, "secondary", { "aria-label": `${action.label} ${host.name}` });
}

/** @param {Host} host */
export function rebootItem(host) {
    const reason = host.state !== "online" && `The host is ${hostState(host)}`;
    return may("node reboot") && { label: "Reboot", run: () => reboot(host), reason };
}

/** @param {Host} host */
export function hostMenu(host) {
    const { name, state } = host;
    const reason = state !== "online" && `The host is ${state}`;
    const lost = state === "lost" || state === "fencing";
    return menu(`Actions for ${name}`, [
        powerItem(host),
        mainAction(host),
        rebootItem(host),
        may("fence test") && { label: "Test fencing", run: () => testFencing(name), reason: !host.fence_devices && "No fence device" },
        may("host power status") && { label: "Check power", run: () => showPower(name), reason: !host.fence_devices && "No fence device" },
        may("node shutdown") && { label: "Prepare for shutdown", run: () => prepareShutdown(host), reason },
        may("node set") && { label: "Change address", run: () => changeAddress(name), reason },
        may("node set") && {
            label: "Set zone",
            run: () => changeZone(name, host, listed("status", "nodes", name),
                (zone) => ({ verb: "node set", args: [name, `zone=${zone}`] })),
        },
        may("fence level") && {
            label: "Set the watchdog's proof", run: () => setProof(name, "watchdog"), reason: !host.watchdog_ms && "No watchdog",
        },
        may("fence confirm") && {
            label: "Confirm that it is off", danger: true, run: () => confirmOff(name), reason: !lost && "The host is not lost",
        },
        may("drill") && {
            label: "Drill a failover",
            danger: true,
            run: () => beginDrill(host),
            reason: reason || (!host.fence_devices && !host.watchdog_ms && "No fence device or watchdog"),
        },
        may("fence node") && { label: "Fence now", danger: true, run: () => fenceNow(host), reason: state === "offline" && reason },
        may("node remove") && {
            label: "Remove from cluster", danger: true, run: () => remove(name), reason: host.self && "Log in to another host",
        },
    ]);
}
