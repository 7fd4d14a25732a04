// SPDX-License-Identifier: GPL-2.0-or-later
// Results of actions. Warnings and errors stay until they are dismissed.
import { h, redraw } from "./dom.js";
import { icon } from "./icons.js";
import { alertBox, button } from "./widgets.js";

const SHOWN_MS = 5000;

/** @type {Set<import("./dom.js").View>} */
const shown = new Set();
let lastKey = 0;

/** @param {import("./widgets.js").Tone} tone @param {string} title @param {import("./dom.js").Child} [text] */
export function toast(tone, title, text, stays = false) {
    const close = button(icon("close"), dismiss, "plain", { "aria-label": "Dismiss" });
    const view = h("div", { key: ++lastKey }, alertBox(tone, title, text, close));
    function dismiss() {
        shown.delete(view);
        redraw();
    }
    shown.add(view);
    if (!stays && tone !== "error" && tone !== "warning") setTimeout(dismiss, SHOWN_MS);
    redraw();
    return dismiss;
}

export function toastsView() {
    return shown.size > 0 && h("section.toasts", { "aria-label": "Messages" }, [...shown].reverse());
}
