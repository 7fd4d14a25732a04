// SPDX-License-Identifier: GPL-2.0-or-later
// Line icons on a grid of 16 by 16.
import { h } from "./dom.js";

const CIRCLE = "M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 1 0 0-13";
const PATHS = {
    ok: `${CIRCLE}M5.2 8.2l2 2 3.6-4`,
    warning: "M8 2l6.5 11.5h-13zM8 6.5v2.7M8 11.4v.1",
    error: `${CIRCLE}M8 4.7v3.8M8 11.1v.1`,
    info: `${CIRCLE}M8 7.5v3.7M8 4.9v.1`,
    neutral: `${CIRCLE}M5.5 8h5`,
    host: "M2 2.5h12v4.5h-12zM2 9h12v4.5h-12zM4.5 4.75h.1M4.5 11.25h.1",
    more: "M8 3v.1M8 8v.1M8 13v.1",
    close: "M4 4l8 8M12 4l-8 8",
    up: "M4 10l4-4 4 4",
    down: "M4 6l4 4 4-4",
};

/** @param {keyof PATHS} name */
export function icon(name) {
    return h(`svg.icon.icon-${name}`, { viewBox: "0 0 16 16", "aria-hidden": true }, h("path", { d: PATHS[name] }));
}
