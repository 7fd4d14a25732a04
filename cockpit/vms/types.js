// SPDX-License-Identifier: GPL-2.0-or-later
// The keys of `hvcluster vm ... --json` that the page reads. proto/control.proto and proto/guest.proto explain them.

/**
 * @typedef {{
 *   memory_mib: number, max_memory_mib: number, vcpus: number, max_vcpus: number, cpu_weight: number, cpu_limit: number,
 *   io_weight: number
 * }} Resources
 */

/**
 * @typedef {{
 *   vcpus: number, unresponsive: boolean, figures: import("../lib/types.js").Figures | null,
 *   dynamic_memory: {floor_mib: number, ceiling_mib: number, reason: string, problem: string} | null
 * }} Statistics
 */

/**
 * @typedef {{
 *   vm: import("../lib/types.js").Vm, rules: import("../lib/types.js").Rule[],
 *   attributes: {key: string, value: string}[], attribute_help: Record<string, string>, resources: Resources | null,
 *   attribute_choices: Record<string, string[]>, changed_attributes: {key: string, value: string}[],
 *   addresses: string[], system: string, hostname: string, os: string, firmware: string, secure_boot: boolean, tpm: string,
 *   templates: string[], thin_clones: string[], more_thin_clones: boolean, originals: {disk: string, file: string, move_to: string}[],
 *   boot_order: string[], drives: Disk[], nics: Nic[], disks: import("../storage/types.js").DiskUsage[] | null,
 *   statistics: Statistics | null, statistics_error: string, changed: string[], next_mem_mib: number, next_vcpus: number,
 *   task: {summary: string, step: string, undoing: boolean, permille: number} | null, reset_wall_ms: number, evidence: string,
 *   evidence_node: string, backup: import("../backups/types.js").VmBackups | null, replica: import("../replicas/types.js").Replica | null,
 *   hugepages: string, notes: string, given_addresses: string[], cpu: string, cpu_loss: string, firewall_groups: string[],
 *   firewall_problem: string
 * }} Details
 */

/**
 * @typedef {{
 *   explain: string[], placement: {node: string, why: string, fits: boolean, chosen: boolean}[],
 *   events: import("../lib/types.js").ClusterEvent[]
 * }} Explanation
 */

/**
 * @typedef {{
 *   target: string, device: string, bus: string, format: string, source: string, limits: string, iops: number, throughput: number,
 *   usage: import("../storage/types.js").DiskUsage | null
 * }} Disk
 */

/**
 * @typedef {{
 *   mac: string, type: string, source: string, model: string, link: string, limits: string, inbound: number, outbound: number,
 *   network: string, guard: string, addresses: string[], ips: string[], gateway: boolean
 * }} Nic
 */

/** @typedef {{name: string, parent: string, description: string, consistency: string, wall_ms: number}} Snapshot */
/** @typedef {{snapshots: Snapshot[], current: string, merge_due: boolean}} SnapshotTree */

/**
 * @typedef {{
 *   began_wall_ms: number, duration_ms: number, unobserved_ms: number, ongoing: boolean, planned: boolean, node: string,
 *   cause: string, phases: {name: string, duration_ms: number}[]
 * }} Outage
 */
/** @typedef {{since_wall_ms: number, dropped: number, outages: Outage[]}} History */

/**
 * @typedef {{
 *   availability_ppm: number | null, uptime_ppm: number | null, unplanned_outages: number, unplanned_ms: number,
 *   planned_outages: number, planned_ms: number
 * }} Availability
 */

/**
 * @typedef {{
 *   hostname: string, os: string, kernel: string, machine: string, timezone: string, agent_version: string, truncated: boolean,
 *   refused: string[], interfaces: {name: string, mac: string, addresses: string[]}[],
 *   filesystems: {mountpoint: string, type: string, device: string, total_bytes: number, used_bytes: number}[]
 * }} GuestInfo
 */

/** @typedef {{exit_status: number, signal: number, output: string, error_output: string, truncated: boolean}} ExecResult */

export {};
