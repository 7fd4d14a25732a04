// SPDX-License-Identifier: GPL-2.0-or-later
// The JSON of `hvcluster site list` and `replica list`. proto/replicaview.proto explains the keys.

/**
 * @typedef {{
 *   name: string, cluster: string, version: string, state: string, problem: string, since_wall_ms: number, addresses: string[],
 *   grant: {storages: string[], quota_bytes: number, bridges: string[]} | null, used_bytes: number,
 *   sources: number, copies: number, without_room: number, tags: {tag: string}[]
 * }} Site
 */

/** @typedef {{from: string, to: string}} Pair */
/**
 * @typedef {{
 *   interval_s: number, bytes_per_s: number, skipped_disks: string[], storages: Pair[], bridges: Pair[], paused: boolean,
 *   starts_unasked: boolean, max_loss_s: number
 * }} Settings
 */

/**
 * @typedef {{
 *   name: string, site: string, role: string, state: string, text: string, remedy: string, whole: boolean, point_wall_ms: number,
 *   behind_ms: number, permille: number, comparing: boolean, node: string, settings: Settings | null, disk_bytes: number,
 *   in_doubt: boolean, lacked_snapshots: number,
 *   sent_bytes: number, tested_wall_ms: number, test_vm: string, copy_host: string, automatic: boolean, loss_ms: number,
 *   old_disks: string[], lacking_disks: string[], former_host: string
 * }} Replica
 */

/** @typedef {{sites: number, unreachable_sites: number, sources: number, copies: number, ok: number, most_behind_ms: number}} Summary */
/** @typedef {{name: string, lost: boolean, reason: string, site: string, behind_ms: number, lacking_disks: string[]}} SiteLoss */

export {};
