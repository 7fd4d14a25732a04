// SPDX-License-Identifier: GPL-2.0-or-later

/**
 * The source of a dialog that edits a part of a VM.
 * @template T
 * @param {string} name
 * @param {(details: import("./types.js").Details) => T | undefined} find
 * @returns {import("../lib/edit.js").Source<T>}
 */
export function fromDetails(name, find) {
    return { read: { verb: "vm show", args: [name] }, find };
}
