// SPDX-License-Identifier: GPL-2.0-or-later
// What the page Firewall and a VM's pages share.
import { h } from "../lib/dom.js";
import { href } from "../lib/router.js";
import { query } from "../lib/store.js";
import { commaList, iconText, projectLink, vmLink } from "../lib/widgets.js";
import { tagChips } from "../vms/labels.js";

/** @typedef {import("./types.js").Group} Group */
/** @typedef {import("./types.js").Groups} Groups */

/** Counters raise no event. */
export const COUNTERS = { everyMs: 10000 };

/** In the order in which they are judged. */
export const ACTIONS = /** @type {const} */ (["deny", "block", "except", "allow"]);

/** @param {Group} group */
export function ruleTexts(group) {
    return ACTIONS.flatMap((action) => group[action]);
}

/** @returns {import("../lib/store.js").Answer<Groups>} */
export function groupList() {
    return query({ verb: "firewall list" });
}

/** @param {string} name */
export function groupLink(name) {
    return h("a", { href: href(["firewall", name]) }, name);
}

/** @param {Group} group */
export function keeperView({ project }) {
    return project ? h("span.note", {}, "project ", projectLink(project)) : "the administrators";
}

/** The tags and projects by which a group takes VMs; false: none. @param {Group} group */
export function selectorsView({ tags, projects, networks }) {
    return tags.length + projects.length + networks.length > 0 && h("div.row", {}, tags.length > 0 && tagChips(tags),
        projects.map((project) => h("span.note", { key: project }, "project ", projectLink(project))),
        networks.length > 0 && h("span", {}, `only on ${networks.join(", ")}`));
}

/** @param {Group} group @param {number} most */
export function vmsView({ vms, names }, most) {
    const shown = names.slice(0, most);
    return vms ? [commaList(shown.map(vmLink)), vms > shown.length && ` and ${vms - shown.length} more`] : h("span.muted", {}, "none");
}

/** @param {number} [packets] undefined: no host counts them */
export function packetsView(packets) {
    return packets === undefined ? h("span.muted", {}, "–") : packets.toLocaleString("en");
}

/** Names the hosts whose counters are missing. @param {Groups?} answer */
export function uncountedView(answer) {
    return answer?.notices?.filter(({ code }) => code === "not-checked").map(({ text }) => iconText("warning", text));
}
