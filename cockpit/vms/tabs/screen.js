// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's screen with keyboard and mouse. Where that is not to be had, a screenshot takes its place.
import { h, redraw } from "../../lib/dom.js";
import { go, href, route } from "../../lib/router.js";
import { permitted, query } from "../../lib/store.js";
import { badge, button, card, empty, errorBox, loaded, spinner } from "../../lib/widgets.js";
import { sendKeys } from "../actions/guest.js";
import { ejectMedia, insertMedia } from "../actions/hardware.js";
import { start } from "../actions/power.js";
import { Display } from "../display.js";
import { actionButton, perform } from "../perform.js";
import { screenshotCard } from "../screenshot.js";

/** @typedef {import("../../lib/types.js").Vm} Vm */
/** @typedef {import("../types.js").Details} Details */

const MARGIN_PX = 8;
const WINDOW_FEATURES = "popup,width=1100,height=850";

/** @type {Display | null} */
let display = null;

// In full screen Chromium can hand Esc, Alt-Tab and the Windows key to the guest. Only the top frame may ask for that.
document.addEventListener("fullscreenchange", () => {
    const keyboard = top?.navigator.keyboard;
    if (document.fullscreenElement) keyboard?.lock().catch(() => {});
    else keyboard?.unlock();
    display?.focus();
    redraw();
});

/** Returns the function that ends the session. @param {string} name @param {HTMLElement} stage */
function open(name, stage) {
    const opened = new Display(name, stage);
    display = opened;
    // The stage has the window's height less the VM's heading, so the masthead scrolls out of the way.
    scrollBy(0, (document.querySelector(".page-header")?.getBoundingClientRect().top ?? 0) - MARGIN_PX);
    redraw();
    return () => {
        opened.close();
        if (display === opened) display = null;
    };
}

/** @param {Display} current @param {Vm} vm */
function controls(current, vm) {
    // The guest keeps the keyboard, also after a dialog.
    const keysButton = (/** @type {string} */ label, /** @type {() => void} */ action) => button(label, () => {
        current.focus();
        action();
    });
    const leave = document.fullscreenElement && button("Leave full screen", () => document.exitFullscreen());
    if (current.error) return [button("Connect again", () => current.retry()), leave];
    if (!current.node) return [current.wanted && badge("warning", "connecting"), leave];
    return [
        badge("ok", `connected to ${current.node}`),
        keysButton("Ctrl-Alt-Del", () => current.rfb?.sendCtrlAltDel()),
        keysButton(sendKeys.label, () => perform(sendKeys, vm)),
        leave || (document.fullscreenEnabled && button("Full screen", () => current.stage.closest("section")?.requestFullscreen())),
    ];
}

/** @param {Display | null} current @param {Vm} vm */
function notice(current, vm) {
    if (current && !current.wanted) return empty(`${vm.name} is ${vm.state}. Its screen appears here as soon as it starts.`);
    if (current?.node) return vm.state === "paused" && empty(`${vm.name} is paused, and takes no keys.`);
    return empty(spinner(), vm.state === "running" ? " Connecting…" : ` ${vm.name} is ${vm.state}…`);
}

/** With several drives the dialogs ask for one. cloud-init's drive is left alone. @param {Details} details */
function mediaButtons({ vm, drives }) {
    const all = drives.filter(({ device, source }) => device === "cdrom" && !source.endsWith("/seed.iso"));
    const full = all.filter(({ source }) => source);
    /** @param {import("../actions/action.js").Action} action @param {string} label @param {typeof all} among */
    const forDrives = (action, label, among) => {
        const choices = among.map(({ target, source }) => [target, `${target}: ${source.split("/").pop() || "empty"}`]);
        const fields = action.fields?.map((field) =>
            (field.arg === "DRIVE" && among.length > 1 ? { ...field, type: undefined, choices } : field));
        return actionButton({ ...action, label, submit: action.label, fields }, vm, among.length === 1 ? { DRIVE: among[0].target } : {});
    };
    return [forDrives(insertMedia, "Change CD", all), full.length > 0 && forDrives(ejectMedia, "Eject CD", full)];
}

/** The tab gives way, so that the screen is sent only once. @param {string} name */
function openWindow(name) {
    if (window.open(location.pathname + href(["screen", name]), `screen of ${name}`, WINDOW_FEATURES)) go(["vms", name]);
}

/** @param {Vm} vm */
function windowButton(vm) {
    if (route().path[0] === "screen") return !vm.node && actionButton(start, vm, {}, "primary");
    return !document.fullscreenElement && button("New window", () => openWindow(vm.name));
}

/** @param {Details} details */
function liveCard(details) {
    const { vm } = details;
    const current = display?.name === vm.name ? display : null;
    current?.follow(vm);
    const error = vm.state !== "stopping" && current?.error;
    const onmount = (/** @type {HTMLElement} */ stage) => open(vm.name, stage);
    return card("Screen", [
        Boolean(error) && errorBox("No live screen", error),
        h("div.vm-display", { hidden: Boolean(error) },
            h("div.vm-stage", { role: "application", "aria-label": `Screen of ${vm.name}`, tabindex: 0, onmount }),
            notice(current, vm)),
        current?.node && h("small.vm-display-help", {}, "Keys follow the guest's layout. Ctrl-] takes the keyboard back."),
    ], [current && controls(current, vm), mediaButtons(details), windowButton(vm)]);
}

/** @param {Details} details */
export function screenTab(details) {
    const { vm } = details;
    const runs = vm.node && vm.state !== "starting";
    if (permitted("vm display", vm)) return [liveCard(details), Boolean(display?.error) && runs && screenshotCard(vm.name)];
    return [
        runs ? screenshotCard(vm.name) : card("Screenshot", empty(`${vm.name} is ${vm.state}.`)),
        h("small", {}, "Keyboard and mouse need ", cockpit.session
            ? "the role owner or administrator, or a token that may work inside guests."
            : "administrative access, or the group of the setting guest_admins."),
    ];
}

/** #/screen/NAME has nothing but the screen. @param {import("../../lib/router.js").Route} place */
export function screenWindow({ path: [, name = ""] }) {
    const onmount = () => {
        const former = document.title;
        document.title = name;
        return () => (document.title = former);
    };
    return h("div.vm-window", { key: name, onmount }, h("h1", {}, name), loaded(query({ verb: "vm show", args: [name] }), screenTab));
}
