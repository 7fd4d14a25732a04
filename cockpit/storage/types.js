// SPDX-License-Identifier: GPL-2.0-or-later
// The JSON of `hvcluster storage list|show`, and of a disk's figures. A size that is null is not known.

/**
 * @typedef {{
 *   vm: string, target: string, storage: string, size_bytes: number | null, used_bytes: number | null, layers: number, error: string
 * }} DiskUsage
 */

export {};
