// SPDX-License-Identifier: GPL-2.0-or-later
// The JSON of `hvcluster backups ...`. proto/control.proto and proto/vmbackup.proto explain the keys.

/** @typedef {{name: string, location: string, bytes_per_s: number, parallel: number, jobs: string[], running: number}} Target */
/** @typedef {{last: number, daily: number, weekly: number, monthly: number, yearly: number, time_zone: string}} Keep */

/**
 * @typedef {{
 *   name: string, target: string, schedule: string, all: boolean, vms: string[], vm_count: number, keep: Keep, verify_days: number,
 *   next_wall_ms: number, last_wall_ms: number, problem: string, waiting: number, running: number
 * }} Job
 */

/**
 * @typedef {{
 *   target: string, points: number, damaged_points: number, verified_wall_ms: number, last_wall_ms: number, last_result: string
 * }} TargetRecord
 */

/**
 * @typedef {{
 *   name: string, state: string, text: string, good_wall_ms: number, jobs: string[], queued: string[], targets: TargetRecord[],
 *   run: {step: string, node: string, permille: number, text: string} | null
 * }} VmBackups
 */

/**
 * @typedef {{
 *   id: string, vm: string, uuid: string, target: string, time_s: number, cluster: string, foreign: boolean, job: string,
 *   consistency: string, bytes: number, stored_bytes: number, pin: string, damaged: boolean
 * }} Point
 */
/** @typedef {{points: Point[], more: boolean, unreadable: string[]}} Points */

export {};
