// SPDX-License-Identifier: GPL-2.0-or-later
// The last hour of a figure, as an area chart.
import { h } from "./dom.js";
import { bytes, mib, percent } from "./format.js";

const MINUTES = 60;

/**
 * Each minute is a step; unknown minutes leave gaps.
 * @param {(number | null)[]} minutes
 * @param {number} top
 */
function paths(minutes, top) {
    let line = "";
    let area = "";
    minutes.forEach((value, i) => {
        if (value === null) return;
        const point = `${MINUTES - minutes.length + i} ${(100 - (100 * value) / top).toFixed(1)}`;
        line += `${typeof minutes[i - 1] === "number" ? "L" : "M"}${point}h1`;
        area += `M${point}h1V100h-1z`;
    });
    return [h("path.chart-area", { d: area }), h("path.chart-line", { d: line })];
}

/**
 * @param {string} title
 * @param {import("./types.js").Series | null | undefined} series
 * @param {(value: number) => string} format
 * @param {number} [full] the top of the scale, unless the peak is higher
 */
export function chart(title, series, format, full = 1) {
    const minutes = series?.minutes ?? [];
    const peak = Math.max(0, ...minutes.map(Number));
    const top = Math.max(full, peak, 1);
    const label = `${title} in the last hour, at most ${format(peak)}`;
    return h("figure.chart", {},
        h("figcaption", {}, title, h("strong", {}, typeof series?.now === "number" ? format(series.now) : "not known")),
        h("small.chart-top", {}, format(top)),
        h("svg", { viewBox: `0 0 ${MINUTES} 100`, preserveAspectRatio: "none", role: "img", "aria-label": label },
            h("path.chart-grid", { d: [0, 50, 100].map((y) => `M0 ${y}H${MINUTES}`).join("") }), paths(minutes, top)),
        h("small.chart-axis", {}, h("span", {}, "1 h ago"), h("span", {}, "now")));
}

/**
 * All figures of a host or VM.
 * @param {import("./types.js").Figures} figures
 * @param {number} cpus
 */
export function figureCharts(figures, cpus) {
    const rate = (/** @type {number} */ value) => `${bytes(value)}/s`;
    const { memory_used_mib: used, memory_resident_mib: resident } = figures;
    const unreported = !used?.now && resident?.now; // a guest without balloon statistics
    return h("div.charts", {},
        chart("CPU", figures.cpu_permille, (value) => percent(value / cpus), 1000 * cpus),
        chart(unreported ? "Memory resident" : "Memory in use", unreported ? resident : used, mib, figures.memory_mib?.now ?? 1),
        chart("Disk read", figures.disk_read_bytes_per_s, rate, 1024),
        chart("Disk write", figures.disk_write_bytes_per_s, rate, 1024),
        chart("Network in", figures.net_in_bytes_per_s, rate, 1024),
        chart("Network out", figures.net_out_bytes_per_s, rate, 1024));
}
