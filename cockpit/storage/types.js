// SPDX-License-Identifier: GPL-2.0-or-later
// The JSON of `hvcluster storage list|show` and `image list`, and of a disk's figures. A size that is null is not known.

/**
 * @typedef {{
 *   vm: string, target: string, storage: string, size_bytes: number | null, used_bytes: number | null, layers: number, error: string,
 *   spare_bytes: number
 * }} DiskUsage
 */

/** @typedef {{path: string, kind: string, used_bytes: number, modified_wall_ms: number, backing_file: string}} UnneededFile */
/** @typedef {{files: UnneededFile[], count: number, used_bytes: number, doubt: string}} UnneededFiles */
/**
 * @typedef {{
 *   used_bytes: number, spare_bytes: number, provisioned_bytes: number, overcommit_bytes: number, unneeded: UnneededFiles | null
 * }} StorageUsage
 */
/** @typedef {{node: string, usable: boolean, state: string, text: string}} StorageHost */

/**
 * @typedef {{
 *   name: string, kind: string, place: string, source: string, automatic: boolean, only_hosts: string[], vms: number,
 *   backup_target: string,
 *   zone: string, full_size: boolean, unmap: boolean,
 *   size_bytes: number, free_bytes: number, used_percent: number, nearly_full: boolean, hosts: StorageHost[], usage: StorageUsage | null
 * }} Storage
 */

/** @typedef {{node: string, index: number, unfinished: boolean, paths: {name: string, works: boolean}[]}} SeenLun */
/**
 * @typedef {{
 *   wwid: string, bytes: number, model: string, state: string, text: string, storage: string, copy: boolean, hosts: SeenLun[],
 *   missing_on: string[]
 * }} Lun
 */

/** @typedef {{vm: string, size_bytes: number, used_bytes: number}} DiskSums */
/** @typedef {{storages: Storage[], upgrading: boolean, usage_error: string, disks: DiskUsage[]}} Storages only `show` has disks */

/**
 * @typedef {{
 *   id: string, storage: string, name: string, kind: "iso" | "disk" | "archive", path: string, size_bytes: number,
 *   modified_wall_ms: number, used_by: string[]
 * }} Image
 */
/** @typedef {{name: string, folder: string, is_default: boolean, writable: boolean, free_bytes: number, error: string}} ImageStorage */
/** @typedef {{images: Image[], storages: ImageStorage[]}} Images */

export {};
