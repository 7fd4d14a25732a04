// SPDX-License-Identifier: GPL-2.0-or-later
// The order of a VM's actions in menus.
import { backUp } from "./backups.js";
import { clone, cloneLive, cloneTemplate, makeTemplate, untemplate } from "./clone.js";
import { addTags, removeTags } from "./labels.js";
import { abandon, deleteVm, exportVm, remove, rename } from "./lifecycle.js";
import {
    discard, lock, migrate, migrateStopped, overlay, pause, powerOff, reboot, reset, resume, save, start, startOn, stop, unlock,
} from "./power.js";
import { take } from "./snapshots.js";

/** Buttons of their own, where there is room. */
export const MAIN_ACTIONS = [start, resume, migrate, stop, cloneTemplate];

export const OTHER_ACTIONS = [
    startOn, migrateStopped, pause, save, take, backUp, addTags, removeTags, lock, unlock, clone, cloneLive, makeTemplate, untemplate,
    rename, exportVm, reboot, reset, powerOff, discard, overlay, remove, abandon, deleteVm,
];
