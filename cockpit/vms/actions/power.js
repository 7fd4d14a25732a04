// SPDX-License-Identifier: GPL-2.0-or-later
// Actions that start, stop and move a VM.

/** @typedef {import("./action.js").Action} Action */

const DOWN = ["stopped", "saved", "failed", "blocked", "pending", "frozen"];
const UP = ["running", "paused"];

/** @type {import("./action.js").Field} */
const REASON = { arg: "--reason", label: "Reason", help: "Shown with your name in the list of VMs." };
/** @type {import("./action.js").Field} */
const GRACE = { arg: "--grace", label: "Seconds to wait", type: "number", placeholder: "The VM's stop timeout", advanced: true };

/** @type {Action} */
export const start = { command: "vm start", label: "Start", states: DOWN, bulk: true };

/** @type {Action} */
export const startOn = {
    command: "vm start", label: "Start on host", submit: "Start", states: DOWN, bulk: true, byGrant: false,
    fields: [
        { arg: "--on", label: "Host", type: "host" },
        {
            arg: "--force", label: "Do not wait for missing hosts", type: "checkbox", advanced: true, permission: "vm start --force",
            help: "For a new VM. If a missing host runs it already, the VM runs twice and destroys its disks.",
        },
        { arg: "--ignore-images", label: "Give up newer images on its disks that no VM has", type: "checkbox", advanced: true },
    ],
};

/** @type {Action} */
export const stop = {
    command: "vm stop", label: "Shut down", when: (vm) => vm.intent === "started", bulk: true, danger: true,
    text: "The guest is asked to shut down, and is switched off if it takes too long. The VM stays off until somebody starts it.",
    fields: [REASON, GRACE],
};

/** @type {Action} */
export const powerOff = {
    command: "vm stop", options: { force: true }, label: "Power off", when: (vm) => Boolean(vm.node), bulk: true, danger: true,
    text: "The VM is switched off at once. The guest loses data that it has not written yet.",
    fields: [REASON],
};

/** @type {Action} */
export const migrate = {
    command: "vm migrate", label: "Migrate", states: UP, unlocked: true, bulk: true,
    text: "The guest keeps running, unless its policy has live_migration=off.",
    fields: [
        { arg: "--to", label: "Host", type: "host" },
        { arg: "--save", label: "Move by save and restore", type: "checkbox", help: "The guest is paused during the move." },
        {
            arg: "--force", label: "Allow a processor of another vendor", type: "checkbox",
            help: "The guest may crash on its way between Intel and AMD. Choose the host above.",
        },
    ],
};

/** @type {Action} */
export const migrateStopped = {
    command: "vm migrate", label: "Move to another host", submit: "Move", states: ["stopped", "template"],
    when: (vm) => Boolean(vm.disk_host), rare: true, unlocked: true,
    text: "The VM's local disks are copied to the other host, and then deleted on this one.",
    fields: [{ arg: "--to", label: "Host", type: "host" }],
};

/** @type {Action} */
export const reboot = {
    command: "vm reboot", label: "Reboot", states: ["running"], bulk: true, danger: true,
    text: "The guest is asked to restart. Its services are down meanwhile.",
};

/** @type {Action} */
export const restart = {
    command: "vm restart", label: "Stop and start", states: ["running"], danger: true, fields: [GRACE],
    text: "Unlike a reboot, this applies changes that wait for the next start.",
};

/** @type {Action} */
export const reset = {
    command: "vm reset", label: "Reset", states: UP, bulk: true, danger: true,
    text: "The guest restarts at once, and loses data that it has not written yet. A screenshot is saved first.",
};

/** @type {Action} */
export const pause = {
    command: "vm pause", label: "Pause", states: ["running"], bulk: true,
    text: "The guest does not answer until it is resumed.",
};

/** @type {Action} */
export const resume = { command: "vm resume", label: "Resume", states: ["paused"], rare: true, bulk: true };

/** @type {Action} */
export const save = {
    command: "vm save", label: "Save and stop", states: UP, unlocked: true, bulk: true,
    text: "The VM's memory is written to a file, and the VM stops. At its next start the guest goes on where it was.",
};

/** @type {Action} */
export const discard = {
    command: "vm discard", options: { yes: true }, label: "Discard saved memory", states: ["saved"], bulk: true, danger: true,
    rare: true,
    text: "The saved memory is deleted. The guest will boot as after a power cut.",
};

/** @type {Action} */
export const lock = {
    command: "vm lock", label: "Lock", when: (vm) => !vm.lock, rare: true, bulk: true,
    text: "The cluster neither moves nor stops a locked VM. The lock ends when the VM's host is lost.",
    fields: [{ arg: "REASON", label: "Reason", required: true, placeholder: "backup" }],
};

/** @type {Action} */
export const unlock = { command: "vm unlock", label: "Unlock", when: (vm) => Boolean(vm.lock), rare: true, bulk: true };

/** @type {Action} */
export const overlay = {
    command: "vm overlay", options: { yes: true }, label: "Choose overlay", states: ["failed"], rare: true, danger: true,
    text: "For a VM that is held because its lost host left an unreported snapshot. The wrong choice loses the guest's latest writes.",
    fields: [{
        arg: "FILE", label: "Overlay files", type: "textarea", separator: /\n/, required: true,
        help: "A path on each line, or the word none for the disks that the cluster knows.",
    }],
};
