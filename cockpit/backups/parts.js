// SPDX-License-Identifier: GPL-2.0-or-later
// The state of a VM's backups, for the page Backups and for the VM's own pages.
import { h } from "../lib/dom.js";
import { bytes, percent } from "../lib/format.js";
import { query } from "../lib/store.js";
import { badge, meter } from "../lib/widgets.js";

/** @type {Record<string, [import("../lib/widgets.js").Tone, string]>} */
const STATES = { ok: ["ok", "ok"], warning: ["warning", "warning"], never: ["warning", "not made yet"], none: ["warning", "no backup"] };

/** @param {string} state */
export function backupBadge(state) {
    const [tone, text] = STATES[state] ?? ["error", state];
    return badge(tone, text);
}

/** @param {import("./types.js").VmBackups} vm */
export function activity({ run, queued, unreadable }) {
    if (!run && unreadable) return `waits: ${unreadable}`;
    if (!run) return queued.length ? "waits for its turn" : "";
    const step = `${run.step} ${run.node ? `on ${run.node}` : "waits"}`;
    return [step, run.permille && percent(run.permille), run.text].filter(Boolean).join(", ");
}

/** A bucket has a size only if its capacity was set. @param {import("./types.js").Target} target @param {string} label */
export function roomMeter({ size_bytes: size, free_bytes: free, location }, label) {
    if (size) return meter(label, 1 - free / size, `${bytes(free)} free of ${bytes(size)}`);
    return h("div.meter", {}, h("span.meter-label", {}, label),
        h("span.muted", {}, location.startsWith("s3:") ? "no capacity is set" : "not measured yet"));
}

/** @returns {import("../lib/store.js").Answer<{targets: import("./types.js").Target[]}>} */
export function targetList() {
    return query({ verb: "backups targets" });
}

/** Views of a date come last, so that no form has one as its default. */
export function targetNames() {
    return [...new Set([...writableTargetNames(), ...targetList().data?.targets.map(({ name }) => name) ?? []])];
}

/** Without the views of a date, which are read-only. */
export function writableTargetNames() {
    return targetList().data?.targets.filter((target) => !target.as_of_wall_ms).map(({ name }) => name) ?? [];
}
