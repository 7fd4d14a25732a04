// SPDX-License-Identifier: GPL-2.0-or-later
// The menus of a VM: its screen and power come first.
import { parted } from "../lib/menu.js";
import { go } from "../lib/router.js";
import { grantTerms, may, permitted } from "../lib/store.js";
import { hasTemplate, ownedProjects } from "../projects/list.js";
import { stateWords } from "./actions/action.js";
import { GROUPS, MAIN_ACTIONS } from "./actions/menu.js";
import { createVm } from "./create.js";
import { actionItem } from "./perform.js";

/** @typedef {import("../lib/types.js").Vm} Vm */

/** @param {Vm} vm @param {string} label of the tab @param {string} permission */
function tabItem(vm, label, permission) {
    const reason = !vm.node && `The VM is ${stateWords(vm)}`;
    return vm.state !== "template" && permitted(permission, vm) && { label, reason, run: () => go(["vms", vm.name, label.toLowerCase()]) };
}

/** @param {Vm} vm */
export function templateItem(vm) {
    if (vm.state !== "template" || !may("vm clone")) return false;
    const project = grantTerms("vm clone") ? ownedProjects().find((owned) => hasTemplate(owned, vm))?.name : "";
    return project !== undefined && { label: "New VM from template", run: () => createVm(vm.name, project) };
}

/** For the list of VMs. @param {Vm} vm */
export function rowItems(vm) {
    return parted([
        [tabItem(vm, "Screen", "vm screenshot"), tabItem(vm, "Console", "vm console --read-only"), templateItem(vm)],
        ...GROUPS.map((group) => group.map((action) => actionItem(action, vm))),
    ]);
}

/** For the VM's own page, which has tabs and buttons for the rest. @param {Vm} vm */
export function moreItems(vm) {
    return parted(GROUPS.map((group) => group.map((action) => !MAIN_ACTIONS.includes(action) && actionItem(action, vm))));
}
