// SPDX-License-Identifier: GPL-2.0-or-later
// VMs with what `vm list --wide` adds. The hosts are asked apart from the list, so that a silent one does not hold it up.
import { userText } from "../lib/format.js";
import { memo } from "../lib/memo.js";
import { query } from "../lib/store.js";

/** @typedef {import("../lib/types.js").Vm} Vm */
/** @typedef {{macs: string[], given_addresses: string[], notes: string}} Details */
/** @typedef {{uuid: string, cpu_permille: number | null, addresses: string[], details: Details | null}} Wide */
/** @typedef {Vm & Details & {addresses: string[], cpu: number | null}} LiveVm */

const LIVE_MS = 10000;
/** @type {Details} */
const NO_DETAILS = { macs: [], given_addresses: [], notes: "" };

const merged = memo((/** @type {Vm[]} */ vms, /** @type {Wide[] | undefined} */ answers) => {
    const byUuid = new Map(answers?.map((wide) => [wide.uuid, wide]));
    // The role "none" marks a template that a member may only clone. His project's card offers it.
    return vms.filter(({ role }) => role !== "none").map((vm) => {
        const wide = byUuid.get(vm.uuid);
        const live = vm.node ? wide : undefined;
        const permille = live?.cpu_permille ?? null;
        return { ...vm, ...wide?.details ?? NO_DETAILS, addresses: live?.addresses ?? [], cpu: permille && permille / (vm.vcpus || 1) };
    });
});

/** @returns {import("../lib/store.js").Answer<{vms: Wide[]}>} */
export function wideList() {
    return query({ verb: "vm list", options: { wide: true } }, { everyMs: LIVE_MS, onEvents: false });
}

/** @param {Vm[]} vms @returns {LiveVm[]} */
export function withLive(vms) {
    return merged(vms, wideList().data?.vms);
}

/** A VM that runs or rests as it should needs no remark, unless somebody gave a reason for its stop. @param {Vm} vm */
function why(vm) {
    if (vm.stop_reason && ["stopped", "saved", "paused"].includes(vm.state)) return `by ${userText(vm.stopped_by)}: ${vm.stop_reason}`;
    const asWished = ["running", "template"].includes(vm.state) || (["stopped", "saved"].includes(vm.state) && vm.intent !== "started");
    return asWished && !vm.attention ? "" : vm.reason;
}

/** @param {Vm} vm */
export function remark(vm) {
    const unprotected = vm.protection === "unprotected" && `not protected: ${vm.protection_reason}`;
    return [vm.guest_text || why(vm), vm.task, vm.lock && `locked: ${vm.lock}`, unprotected].filter(Boolean).join(" · ");
}
