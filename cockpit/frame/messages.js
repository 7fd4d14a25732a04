// SPDX-License-Identifier: GPL-2.0-or-later
// The list of this window's messages (lib/toasts.js), and its button, which counts the unread warnings and errors.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { moment } from "../lib/format.js";
import { icon } from "../lib/icons.js";
import { dismiss, messageView, messages } from "../lib/toasts.js";
import { badge, button } from "../lib/widgets.js";

function showList() {
    messages().forEach(dismiss);
    const body = () => messages().map((message) => messageView(message, h("time.muted", {}, moment(message.wallMs))));
    openDialog({ title: "Messages", wide: true, body: () => h("div.stack", { tabindex: 0 }, body()) });
}

export function messagesButton() {
    const unread = messages().filter((message) => message.unread);
    const tone = unread.some((message) => message.tone === "error") ? "error" : "warning";
    const label = unread.length ? `Messages, ${unread.length} unread` : "Messages";
    return messages().length > 0 && button([icon("message"), unread.length > 0 && badge(tone, unread.length)], showList, "link",
        { class: "messages-button", "aria-label": label, title: label });
}
