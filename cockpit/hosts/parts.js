// SPDX-License-Identifier: GPL-2.0-or-later
// A host's state and load, for the overview and the pages of hosts.
import { mib, percent } from "../lib/format.js";
import { query } from "../lib/store.js";
import { badge, hostState, iconText, meter, stateBadge, stateTone } from "../lib/widgets.js";

/** @typedef {import("../lib/types.js").Host} Host */

/** hypervisord samples at this interval. */
export const SAMPLE_MS = 10000;

/** @param {Host} host */
function restrictions(host) {
    const change = { join: "joins", leave: "is being removed" }[host.list_change];
    return [host.admin !== "active" && host.admin, host.leaving, host.quarantined && "quarantined", change].filter(Boolean);
}

/** @param {Host} host */
export function hostTone(host) {
    if (host.state !== "online") return stateTone(hostState(host));
    if (!host.hypervisor_ok || host.log_lost) return "error";
    return restrictions(host).length ? "warning" : "ok";
}

/** @param {Host} host */
export function hostBadges(host) {
    return [stateBadge(hostState(host)), restrictions(host).map((word) => badge("warning", word))];
}

/** @param {Host} host */
export function fencingState({ fencing }) {
    return iconText(fencing === "ready" || fencing === "watchdog" ? "ok" : "error", fencing);
}

/** The memory that the host's VMs may take, which decides placement. @param {Host} host */
export function memoryMeter({ mem_used_mib: used, mem_mib: total }) {
    return meter("Memory assigned", used / total, total ? `${mib(used)} of ${mib(total)}` : "–");
}

/** @param {Host} host */
export function hostStatistics({ name, state }) {
    /** @type {(import("../lib/types.js").HostStatistics & {name: string})[]} */
    const hosts = query({ verb: "top", options: { hosts: true } }, { everyMs: SAMPLE_MS, onEvents: false }).data?.nodes ?? [];
    return state === "online" ? hosts.find((host) => host.name === name)?.statistics : null;
}

/** Measured, with the host's own programs and without caches. @param {Host} host */
export function usedMemoryMeter(host) {
    const figures = hostStatistics(host)?.figures;
    const used = figures?.memory_used_mib?.now;
    if (typeof used !== "number") return meter("Memory used", 0, "–");
    return meter("Memory used", used / (figures?.memory_mib?.now || host.mem_mib), mib(used));
}

/** @param {Host} host */
export function cpuMeter(host) {
    const statistics = hostStatistics(host);
    const permille = statistics?.figures.cpu_permille?.now;
    if (typeof permille !== "number") return meter("CPU", 0, "–");
    const load = permille / (statistics?.cpus || host.cpus);
    return meter("CPU", load / 1000, percent(load));
}
