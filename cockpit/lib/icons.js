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
    overview: "M2 2h5v5h-5zM9 2h5v5h-5zM2 9h5v5h-5zM9 9h5v5h-5z",
    vm: "M1.5 2.5h13v8.5h-13zM8 11v3M5 14h6",
    storage: "M2.5 4a5.5 2 0 1 0 11 0a5.5 2 0 1 0-11 0v8a5.5 2 0 0 0 11 0v-8M2.5 8a5.5 2 0 0 0 11 0",
    network: "M6 2h4v3.5h-4zM1.5 10.5h4v3.5h-4zM10.5 10.5h4v3.5h-4zM8 5.5v2.5M3.5 10.5v-2.5h9v2.5",
    firewall: "M1.5 3h13v10h-13zM1.5 6.3h13M1.5 9.7h13M8 3v3.3M5 6.3v3.4M11 6.3v3.4M8 9.7v3.3",
    device: "M4 4h8v8h-8zM6.5 1.5v2.5M9.5 1.5v2.5M6.5 12v2.5M9.5 12v2.5M1.5 6.5h2.5M1.5 9.5h2.5M12 6.5h2.5M12 9.5h2.5",
    backup: "M1.5 2.5h13v3h-13zM2.5 5.5v8h11v-8M6.5 8.5h3",
    snapshot: "M1.5 4.5h3l1.5-2h4l1.5 2h3v9h-13zM8 6.3a2.4 2.4 0 1 0 0 4.8a2.4 2.4 0 1 0 0-4.8",
    replica: "M5.5 5.5h8.5v8.5h-8.5zM5.5 10.5h-3.5v-8.5h8.5v3.5",
    rule: "M8 14v-5.5l-5-5.5M8 8.5l5-5.5M3 6v-3h3M13 6v-3h-3",
    trash: "M2 4h12M6 4v-2h4v2M3.5 4l.7 10h7.6l.7-10M6.5 7v4M9.5 7v4",
    history: `${CIRCLE}M8 4.5v3.7l2.5 1.5`,
    list: "M5.5 3.5h8.5M5.5 8h8.5M5.5 12.5h8.5M2 3.5h.5M2 8h.5M2 12.5h.5",
    failover: "M9 1.5l-6 7.5h4.5l-.5 5.5l6-7.5h-4.5z",
    bell: "M2.5 11.5l1.5-2v-3.5a4 4 0 0 1 8 0v3.5l1.5 2zM6.5 14h3",
    message: "M2 2.5h12v8.5h-6.5l-3 3v-3h-2.5zM5 5.5h6M5 8h4",
    folder: "M1.5 3h4.5l1.5 2h7v8.5h-13z",
    user: "M8 2a2.8 2.8 0 1 0 0 5.6a2.8 2.8 0 1 0 0-5.6M2.5 14a5.5 4 0 0 1 11 0",
    settings: "M2 4h12M2 8h12M2 12h12M5 2.5v3M11 6.5v3M7 10.5v3",
    help: `${CIRCLE}M6.1 6.3a1.9 1.9 0 1 1 2.8 1.7q-.9.5-.9 1.2M8 11.5v.1`,
    menu: "M2 3.5h12M2 8h12M2 12.5h12",
    more: "M8 3v.1M8 8v.1M8 13v.1",
    close: "M4 4l8 8M12 4l-8 8",
    up: "M4 10l4-4 4 4",
    down: "M4 6l4 4 4-4",
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export function icon(name) {
    return h(`svg.icon.icon-${name}`, { viewBox: "0 0 16 16", "aria-hidden": true }, h("path", { d: PATHS[name] }));
}
