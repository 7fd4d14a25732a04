// SPDX-License-Identifier: GPL-2.0-or-later
// The strip at the window's lower edge, with toasts and tasks. It takes room of its own, so the page can be scrolled clear of it.
import { h } from "../lib/dom.js";

/** The style sheets need the height, to keep a focused control above the dock. @param {HTMLElement} dock */
function publishHeight(dock) {
    const observer = new ResizeObserver(() =>
        requestAnimationFrame(() => document.documentElement.style.setProperty("--dock", `${dock.offsetHeight}px`)));
    observer.observe(dock);
    return () => observer.disconnect();
}

/** @param {...import("../lib/dom.js").Child} parts */
export function dockView(...parts) {
    return h("div.dock", { key: "dock", onmount: publishHeight }, parts);
}
