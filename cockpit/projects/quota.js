// SPDX-License-Identifier: GPL-2.0-or-later
// A project's use against its quota.
import { h } from "../lib/dom.js";
import { mib } from "../lib/format.js";
import { meter } from "../lib/widgets.js";

/** @typedef {import("./list.js").Project} Project */
/** @typedef {{key: import("./list.js").Amount, label: string, option: string, isSize?: boolean}} Quota */

/** @type {Quota[]} */
export const QUOTAS = [
    { key: "vms", label: "VMs", option: "max-vms" },
    { key: "vcpus", label: "vCPUs", option: "max-vcpus" },
    { key: "memory_mib", label: "Memory", option: "max-memory", isSize: true },
    { key: "disk_mib", label: "Disk", option: "max-disk", isSize: true },
    { key: "snapshots", label: "Snapshots", option: "max-snapshots" },
    { key: "snapshot_mib", label: "Snapshot data", option: "max-snapshot-data", isSize: true },
    { key: "backup_mib", label: "Backup data", option: "max-backup-data", isSize: true },
];

/** @param {Project} project @param {Quota} kind */
export function quotaMeter({ quota, used }, { key, label, isSize }) {
    const text = (/** @type {number} */ value) => (isSize ? mib(value) : value.toLocaleString("en"));
    const [use, limit] = [used?.[key] ?? 0, quota?.[key] ?? null];
    if (limit === null) return meter(label, 0, `${text(use)}, no limit`);
    return meter(label, limit ? use / limit : 1, `${text(use)} of ${text(limit)}${use > limit ? ", above the quota" : ""}`);
}

/** @param {Project} project */
export function quotaView(project) {
    return project.used && h("div.quota", { role: "group", "aria-label": `Quota of ${project.name}` },
        QUOTAS.map((kind) => quotaMeter(project, kind)));
}
