// SPDX-License-Identifier: GPL-2.0-or-later
// The state of a VM's backups, for the page Backups and for the VM's own pages.
import { percent } from "../lib/format.js";
import { query } from "../lib/store.js";
import { badge } from "../lib/widgets.js";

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
