// SPDX-License-Identifier: GPL-2.0-or-later
// How a dialog finds its VM, disk or snapshot again. Commands give them by name, and a name can pass to another one.
import { run } from "../lib/cli.js";

/** @typedef {import("../lib/dialog.js").Subject} Subject */
/** @typedef {{name: string, uuid: string}} Known */

/**
 * The source of a dialog that edits a part of a VM.
 * @template T
 * @param {Known} vm
 * @param {(details: import("./types.js").Details) => T | undefined} find
 * @returns {import("../lib/edit.js").Source<T>}
 */
export function fromDetails({ name, uuid }, find) {
    return { read: { verb: "vm show", args: [name] }, find: (details) => (details.vm.uuid === uuid ? find(details) : undefined) };
}

/**
 * @template T
 * @param {import("../lib/cli.js").Command} read
 * @param {string} list its key in the answer
 * @param {T[]} items
 * @param {(item: T) => string} keyOf
 * @param {(item: T) => string} titleOf
 * @returns {Subject}
 */
function among(read, list, items, keyOf, titleOf) {
    const lost = (/** @type {Record<string, T[] | undefined>} */ answer) => {
        const present = new Set(answer[list]?.map(keyOf));
        return items.filter((item) => !present.has(keyOf(item))).map(titleOf);
    };
    return { read, lost };
}

/** Unlike `vm show`, the list waits for no host. @param {Known[]} vms */
export function sameVms(vms) {
    return among({ verb: "vm list" }, "vms", vms, ({ name, uuid }) => `${name} ${uuid}`, ({ name }) => `VM ${name}`);
}

/** For a list without UUIDs: the VM that has the name as the dialog opens. @param {string} name @returns {Subject} */
export function sameVmAsNow(name) {
    /** @type {Known[]} */
    let known = [];
    const { read } = sameVms(known);
    run(read, true).then((/** @type {{vms: Known[]}} */ { vms }) => { known = vms.filter((vm) => vm.name === name); }, () => {});
    return { read, lost: (answer) => sameVms(known).lost(answer) };
}

/** @param {string} vm @param {import("./types.js").Disk} disk */
export function sameDisk(vm, disk) {
    return among({ verb: "disk list", args: [vm] }, "disks", [disk], ({ target, source }) => `${target} ${source}`,
        ({ target }) => `Disk ${target}`);
}

/** @param {{vm?: string, name: string, wall_ms: number}[]} snapshots @param {string} [vm] whose they are, unless each has its own */
export function sameSnapshots(snapshots, vm) {
    return among({ verb: "vm snapshot-list", args: vm ? [vm] : [] }, "snapshots", snapshots,
        (one) => `${vm ?? one.vm} ${one.name} ${one.wall_ms}`, (one) => `Snapshot ${one.name} of ${vm ?? one.vm}`);
}
