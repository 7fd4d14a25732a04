// SPDX-License-Identifier: GPL-2.0-or-later
// The order of a VM's actions in menus.
import { backUp } from "./backups.js";
import { clone, cloneLive, makeTemplate, untemplate } from "./clone.js";
import { addTags, removeTags } from "./labels.js";
import { abandon, deleteVm, exportVm, remove, rename } from "./lifecycle.js";
import {
    discard, lock, migrate, migrateStopped, overlay, pause, powerOff, reboot, reset, restart, resume, save, start, startOn, stop,
    unlock,
} from "./power.js";
import { assign, release } from "./projects.js";
import { take } from "./snapshots.js";

/** Buttons of their own, where there is room. */
export const MAIN_ACTIONS = [start, resume, migrate, stop];

/** A line parts the groups. */
export const GROUPS = [
    [start, resume, stop, reboot, restart, reset, powerOff, pause, save, discard, startOn, overlay],
    [migrate, migrateStopped, take, backUp, clone, cloneLive],
    [addTags, removeTags, assign, release, lock, unlock, makeTemplate, untemplate, rename, exportVm],
    [remove, abandon, deleteVm],
];
