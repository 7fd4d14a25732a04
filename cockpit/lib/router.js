// SPDX-License-Identifier: GPL-2.0-or-later
// The page's place is in the URL's fragment, as #/hosts/host1 or #/events?search=fence, so every view can be bookmarked.
import { isMember } from "./store.js";

/** @typedef {{path: string[], params: Record<string, string>}} Route */

const MEMBER_PAGES = ["vms", "firewall", "backups", "snapshots", "trash", "tasks", "events", "screen"];

/** Whether the user has this page. @param {string} page the first part of a path */
export function reachable(page) {
    return !isMember() || MEMBER_PAGES.includes(page);
}

/** Of all names only PROJECT:NAME of a firewall group is escaped, so nothing else is decoded. @returns {Route} */
export function route() {
    const [path, search] = location.hash.slice(1).split("?");
    return { path: path.replace(/%3A/gi, ":").split("/").filter(Boolean), params: Object.fromEntries(new URLSearchParams(search)) };
}

/** @param {string[]} path @param {Record<string, string>} [params] empty values are left out */
export function href(path, params = {}) {
    const search = Object.entries(params).filter(([, value]) => value).map((pair) => pair.map(encodeURIComponent).join("=")).join("&");
    return `#/${path.map(encodeURIComponent).join("/")}${search && "?"}${search}`;
}

/** @param {string[]} path @param {Record<string, string>} [params] */
export function go(path, params) {
    location.hash = href(path, params);
}

/** Changes filters without a new entry in the browser's history. @param {Record<string, string>} changes */
export function setParams(changes) {
    const { path, params } = route();
    location.replace(href(path, { ...params, ...changes }));
}
