// SPDX-License-Identifier: GPL-2.0-or-later
// A failover as a Gantt chart: a bar for the lost host, and one for each of its VMs.
import { h } from "../lib/dom.js";
import { duration } from "../lib/format.js";
import { hostLink, iconText, vmLink } from "../lib/widgets.js";

/** @typedef {import("../lib/dom.js").Child} Child */
/** @typedef {[keyof PHASES, number | null][]} Steps each phase with its end in µs, or null if that end was not reached */

const PHASES = { cluster: "Cluster decides", fence: "Fencing", wait: "VM waits", start: "libvirt starts the VM" };
const MOST_TICKS = 5;

/** @param {number | null} us */
export function elapsed(us) {
    if (us === null) return "–";
    return us >= 1e6 && us < 60e6 ? `${Number((us / 1e6).toFixed(2))} s` : duration(us / 1000);
}

/** A round distance between the marks of the axis. @param {number} totalUs */
function tickUs(totalUs) {
    const power = 10 ** Math.floor(Math.log10(totalUs / MOST_TICKS));
    return power * ([1, 2, 5].find((factor) => factor * power * MOST_TICKS >= totalUs) ?? 10);
}

/** @param {Child} name @param {Steps} steps @param {Child} result @param {number} totalUs */
function lane(name, steps, result, totalUs) {
    let begin = 0;
    const segments = steps.flatMap(([phase, end]) => {
        if (end === null || end <= begin) return [];
        const style = { left: `${(100 * begin) / totalUs}%`, width: `${(100 * (end - begin)) / totalUs}%` };
        const title = `${PHASES[phase]}: ${elapsed(end - begin)}`;
        begin = end;
        return h(`span.phase-${phase}`, { style, title });
    });
    const label = segments.map((segment) => segment.props.title).join(", ");
    return h("div.lane", {}, h("span", {}, name), h("div.track", { role: "img", "aria-label": label }, segments), h("span", {}, result));
}

/** @param {import("../lib/types.js").FailoverVm} vm @param {number} totalUs */
function vmLane(vm, totalUs) {
    const running = vm.running_us !== null;
    return lane([vmLink(vm.name), vm.node && h("span.muted", {}, ` → ${vm.node}`)],
        [["wait", vm.began_us ?? vm.running_us ?? totalUs], ["start", vm.ended_us], ["cluster", vm.running_us]],
        running ? `running at ${elapsed(vm.running_us)}` : iconText("warning", vm.result || "not yet"), totalUs);
}

/** @param {import("../lib/types.js").Failover} report */
export function timeline(report) {
    const { fence_began_us: began, fence_ended_us: ended, fenced_us: fenced, vms } = report;
    const fencedOrNow = fenced ?? (report.done ? 0 : 1000 * (Date.now() - report.wall_ms));
    const totalUs = 1.02 * Math.max(1000, fencedOrNow, ...vms.map((vm) => vm.running_us ?? vm.ended_us ?? vm.began_us ?? 0));
    const tick = tickUs(totalUs);
    const ticks = Array.from({ length: Math.ceil(totalUs / tick) }, (_, i) =>
        h("small", { style: { left: `${(100 * i * tick) / totalUs}%` } }, i ? elapsed(i * tick) : "0"));
    return h("figure.timeline", { "aria-label": "Timeline", style: { "--tick": `${(100 * tick) / totalUs}%` } },
        h("div.lanes", {},
            h("div.lane", {}, h("small", {}, "Since the loss was detected"), h("div.axis", {}, ticks)),
            lane(h("strong", {}, hostLink(report.victim)),
                [["cluster", began ?? report.view_us], ["fence", ended ?? fencedOrNow], ["cluster", fenced]],
                fenced === null ? iconText("warning", "not proven off") : `off at ${elapsed(fenced)}`, totalUs),
            vms.map((vm) => vmLane(vm, totalUs))),
        h("figcaption", {}, Object.entries(PHASES).map(([phase, text]) => h("small", {}, h(`span.phase-${phase}`), text))));
}
