// SPDX-License-Identifier: GPL-2.0-or-later
// Results of actions. A plain one is shown for some seconds. Warnings, errors and offers wait on their page until they are dismissed,
// and are shown one at a time. Afterwards all stay in the list of frame/messages.js, until the window is loaded again.
import { h, redraw, textOf } from "./dom.js";
import { icon } from "./icons.js";
import { href, route } from "./router.js";
import { alertBox, button } from "./widgets.js";

/**
 * `page` is where it was first drawn, so an action that leads to another page takes its message along.
 * @typedef {{
 *   tone: import("./widgets.js").Tone, title: string, body: import("./dom.js").View, key: string, times: number, wallMs: number,
 *   waits: boolean, shown: boolean, unread: boolean, page?: string
 * }} Message
 */

const SHOWN_MS = 5000;
const MOST_KEPT = 100;

/** @type {Message[]} */
let newestFirst = [];

export function messages() {
    return newestFirst;
}

/**
 * Returns a function that withdraws the message.
 * @param {import("./widgets.js").Tone} tone @param {string} title @param {import("./dom.js").Child} [text]
 */
export function toast(tone, title, text, offers = false) {
    const body = h("div", {}, text);
    const key = JSON.stringify([tone, title, textOf(body)]);
    const times = 1 + (newestFirst.find((old) => old.key === key)?.times ?? 0);
    const unread = tone === "error" || tone === "warning";
    const message = { tone, title, body, key, times, wallMs: Date.now(), waits: unread || offers, shown: true, unread };
    newestFirst = [message, ...newestFirst.filter((old) => old.key !== key)].filter((one, i) => i < MOST_KEPT || one.unread);
    if (!message.waits) setTimeout(() => dismiss(message), SHOWN_MS);
    redraw();
    return () => {
        newestFirst = newestFirst.filter((one) => one !== message);
        redraw();
    };
}

/** @param {Message} message */
export function dismiss(message) {
    message.shown = message.unread = false;
    redraw();
}

/** Who follows a link of a message has read it. @param {Message} message @param {import("./dom.js").Child} aside */
export function messageView(message, aside) {
    const { tone, title, body, key, times } = message;
    const onclick = () => (message.unread = false);
    return h("div", { key, onclick }, alertBox(tone, times > 1 ? `${title} (${times} times)` : title, body, aside));
}

export function toastsView() {
    const page = href(route().path);
    for (const message of newestFirst) message.shown &&= (message.page ??= page) === page;
    const shown = [true, false].flatMap((waits) => newestFirst.find((one) => one.shown && one.waits === waits) ?? []);
    return shown.length > 0 && h("section.toasts", { "aria-label": "Messages" },
        shown.map((message) => messageView(message, button(icon("close"), () => dismiss(message), "plain", { "aria-label": "Dismiss" }))));
}
