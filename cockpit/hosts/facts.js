// SPDX-License-Identifier: GPL-2.0-or-later
// What a host is made of, and whether updates wait.
import { count, duration } from "../lib/format.js";
import { query } from "../lib/store.js";
import { badge, card, empty, facts, loaded } from "../lib/widgets.js";
import { SAMPLE_MS } from "./parts.js";

/** @typedef {import("../lib/types.js").HostFacts} HostFacts */

/** @param {HostFacts} host */
function updatesView({ updates, reboot_needed: rebootNeeded }) {
    const waiting = updates === null ? "not known" : updates ? `${count(updates, "package")} waiting` : "none waiting";
    return [waiting, " ", rebootNeeded && badge("warning", "needs a reboot")];
}

/** @param {{facts?: HostFacts | null}} answer */
function factsView({ facts: host }) {
    if (!host) return empty("The host does not answer.");
    return facts([
        ["Address", host.address],
        ["Processor", host.cpu_model],
        ["System", host.system],
        ["Kernel", host.kernel],
        ["QEMU", host.qemu],
        ["libvirt", host.libvirt],
        ["Uptime", host.uptime_s > 0 && duration(host.uptime_s * 1000)],
        ["Updates", updatesView(host)],
    ]);
}

/** @param {string} name */
export function factsCard(name) {
    return card("Machine", loaded(query({ verb: "node show", args: [name] }, { everyMs: SAMPLE_MS, onEvents: false }), factsView));
}
