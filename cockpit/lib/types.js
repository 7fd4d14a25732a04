// SPDX-License-Identifier: GPL-2.0-or-later
// The keys of `hvcluster --json` that the page reads. proto/control.proto explains them.

/** @typedef {{name: string, count: number}} Count */

/**
 * @typedef {{
 *   remark: string, no_room: string, zone: string, vm_states: Count[],
 *   name: string, state: string, admin: string, health: string, reason: string, fencing: string, version: string,
 *   watchdog: string, disk_lock: string, leaving: string, list_change: string, id: number, votes: number, vms: number,
 *   mem_mib: number, mem_used_mib: number, cpus: number, vcpus_used: number, fence_devices: number, since_wall_ms: number,
 *   proof_in_ms: number, watchdog_ms: number, self: boolean, coordinator: boolean, hypervisor_ok: boolean, quarantined: boolean,
 *   drill: string, drill_wall_ms: number,
 *   apart: boolean, log_lost: boolean, unfencing: boolean, setup: string[], bad_storage: string[]
 * }} Host
 */

/**
 * @typedef {{
 *   attention: boolean, stopped_by: string, stop_reason: string, stopped_wall_ms: number, lock: string, task: string, snapshots: number,
 *   name: string, uuid: string, state: string, intent: string, node: string, target: string, reason: string, guest: string,
 *   guest_text: string, mem_mib: number, vcpus: number, priority: number, since_wall_ms: number, op: number, attempts: number,
 *   retry_in_ms: number, protection: string, protection_reason: string, protection_remedy: string, backup: string, backup_wall_ms: number,
 *   task_kind: string, disk_host: string, booted_wall_ms: number,
 *   tags: string[], replica_role: string, project: string, role: string
 * }} Vm
 */

/**
 * @typedef {{
 *   headline: boolean, cancellable: boolean, summary: string, switched_off: number,
 *   title: string, kind: string, state: string, vm: string, node: string, target: string, victim: string, device: string,
 *   text: string, id: number, parent: number, attempt: number, rc: number, done: number, total: number, permille: number,
 *   age_ms: number, ended: boolean, ended_ago_ms: number, held_by: string[], job: string, point_made: boolean, warns: boolean
 * }} Operation
 */

/**
 * @typedef {{
 *   id: number, wall_ms: number, object: string, kind: string, vm: string, node: string, from: string, to: string, cause: string,
 *   severity: string
 * }} ClusterEvent
 */

/** @typedef {{role: string, options: string[], keys: string[]}} GrantTerms the role that a command needs, and all that it then takes */

/** @typedef {{id: number, node: string, wall_ms: number, severity: "warning" | "error", text: string}} FailoverNote */

/** @typedef {{code: string, node: string, text: string}} NextStep */

/**
 * @typedef {{
 *   severity: "ok" | "warning" | "error", text: string, command: string, verb: string, object: string, step: NextStep | null
 * }} Health
 */

/**
 * @typedef {{
 *   cluster: string, answered_by: string, role: string, arm: string, site: string, local_reason: string, may_lose_text: string,
 *   zones: Zone[], zone_notes: string[], state_age_ms: number,
 *   unprotected_reason: string, stale: boolean, quorate: boolean, active: boolean, guest_admin: boolean, vms_protected: boolean,
 *   votes: number, votes_needed: number, votes_total: number, may_lose: number, vms: number, ops_total: number,
 *   backups: BackupSummary | null, replicas: import("../replicas/types.js").Summary | null,
 *   attention_total: number, fence_hosts: number, fence_able: number, fence_checked_wall_ms: number, health: Health | null,
 *   nodes: Host[], attention: Vm[], ops: Operation[], warnings: string[], vm_states: Count[],
 *   protection_pending: boolean, unprotected_total: number, unprotected: Unprotected[],
 *   conditions: {node: string, code: string, severity: string, text: string, remedy: string}[],
 *   single_network: boolean, unacknowledged_failovers: FailoverNote[], unacknowledged_earlier: number,
 *   no_receivers: boolean, permitted: string[], ended_ops: Operation[], granted: string, by_grant?: Record<string, GrantTerms>
 * }} Status
 */

/**
 * @typedef {{
 *   jobs: number, ok: number, overdue: number, failed: number, damaged: number, never: number, warning: number, uncovered: number,
 *   running: number, queued: number, test_failed: number, job_runs: import("../backups/types.js").JobRun[]
 * }} BackupSummary
 */

/**
 * @typedef {{
 *   address: string, cpu_model: string, kernel: string, qemu: string, libvirt: string, system: string, uptime_s: number,
 *   updates: number | null, reboot_needed: boolean
 * }} HostFacts
 */

/** @typedef {{vm: string, node: string, reason: string, remedy: string}} Unprotected */

/** @typedef {{name: string, change: string, from: string, to: string, reason: string, remedy: string, after_ms: number}} ForecastVm */

/**
 * @typedef {{
 *   refusal: string, note: string, fences: {node: string, by: string, after_ms: number}[], vms: ForecastVm[], vms_total: number,
 *   vms_down: number, vms_stuck: number, vms_disks_uncounted: number, duration_ms: number, measured: boolean, unprotected: Unprotected[],
 *   zone: string, dead_devices?: {never_ends: boolean, duration_ms: number, fences: object[]} | null
 * }} Forecast
 */

/**
 * @typedef {{
 *   name: string, nodes: string[], storages: string[], witness: boolean, verdict: string,
 *   lacks: {aspect: string, text: string, remedy: string, vms: number}[]
 * }} Zone
 */

/** @typedef {{lost: string, text: string, harm: string, device: boolean, quorate: boolean}} Loss */

/**
 * @typedef {{
 *   device: string, device_state: string, force_text: string, can_force: boolean, missing: string[], losses: Loss[]
 * }} Quorum
 */

/** @typedef {{now: number | null, minutes: (number | null)[]}} Series */

/**
 * @typedef {{
 *   cpu_permille: Series | null, memory_mib: Series | null, memory_used_mib: Series | null, memory_resident_mib: Series | null,
 *   disk_read_bytes_per_s: Series | null, disk_write_bytes_per_s: Series | null, net_in_bytes_per_s: Series | null,
 *   net_out_bytes_per_s: Series | null
 * }} Figures
 */

/**
 * @typedef {{id: number, wall_ms: number, user: string, action: string, vm: string, node: string, target: string, details: string,
 *   result: string, text: string, took_ms: number, effects?: string}} Action
 */
/** @typedef {{actions: Action[], next: string, notices: {text: string}[]}} Actions */
/** @typedef {{statistics: {cpus: number, figures: Figures} | null, statistics_error: string}} HostStatistics */

/**
 * @typedef {{
 *   node: string, device: string, agent: string, test_text: string, proof: string, require: string, level: number,
 *   timeout_s: number, test_rc: number, test_wall_ms: number, delay_s: number, delay_random_s: number, tested: boolean,
 *   shared: boolean, unfence: boolean, unfenced: boolean, options: {key: string, value: string}[], secret_names: string[],
 *   paths: {node: string, ok: boolean}[]
 * }} FenceDevice
 */

/**
 * @typedef {{
 *   name: string, kind: string, hard: boolean, mandatory: boolean, vms: string[], broken_by: string[],
 *   agent: boolean, delay_s: number, limit_s: number, tags: string[],
 *   nodes: {node: string, priority: number}[]
 * }} Rule
 */

/**
 * @typedef {{
 *   placement: string, automatic: boolean, note: string, op: number, unmeasured: number,
 *   hosts: {
 *     name: string, short_of_memory: boolean, cpu_percent: number, memory_percent: number, cpu_after_percent: number,
 *     memory_after_percent: number
 *   }[],
 *   moves: {
 *     vm: string, with: string[], from: string, to: string, reason: string, resource: string, gain_percent: number, copy_mib: number
 *   }[]
 * }} BalancePlan
 */

/** @typedef {{node: string, unchecked: string, free_mib: number, obstacles: {kind: string, text: string}[]}} MoveTarget */

/**
 * @typedef {{
 *   vm: string, method: string, refusal: string, target: string, mem_mib: number, possible: boolean, targets: MoveTarget[]
 * }} MovePlan
 */

/**
 * @typedef {{
 *   name: string, node: string, result: string, decided_us: number | null, began_us: number | null, ended_us: number | null,
 *   running_us: number | null
 * }} FailoverVm
 */

/**
 * @typedef {{
 *   phases: {name: string, at_us: number, text: string}[],
 *   id: number, wall_ms: number, victim: string, proof: string, done: boolean, vms: FailoverVm[], view_us: number | null,
 *   fence_began_us: number | null, fence_ended_us: number | null, fenced_us: number | null, own_first_us: number | null,
 *   own_last_us: number | null
 * }} Failover
 */

export {};
