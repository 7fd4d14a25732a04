// SPDX-License-Identifier: GPL-2.0-or-later
// Above the list of VMs: the projects on which the user has a grant, with their quotas and templates.
import { h } from "../lib/dom.js";
import { route } from "../lib/router.js";
import { isMember, may, status } from "../lib/store.js";
import { alertBox, badge, button, card } from "../lib/widgets.js";
import { ownNetworks } from "../networks/own.js";
import { createVm } from "../vms/create.js";
import { LIMITS_TITLE, limitsText } from "./limits.js";
import { projects } from "./list.js";
import { quotaView } from "./quota.js";

/** More would push the VMs out of view. */
const UNFOLDED = 2;

/** @param {import("./list.js").Project} project */
function projectCard(project) {
    const { name, description, role, templates } = project;
    return card(`Project ${name}`, h("div.stack", {},
        description && h("p.muted", {}, description),
        quotaView(project),
        limitsText(project) && h("p.muted", {}, `${LIMITS_TITLE}. ${limitsText(project)}`),
        ownNetworks(project),
        templates.length > 0 && may("vm clone", project) && h("div.row", {}, "Templates:", templates.map((template) =>
            button(`Clone ${template}`, () => createVm(template, name), "link")))),
    badge("neutral", role === "none" ? "some of its VMs" : role));
}

export function grantedProjects() {
    const { granted, role: onCluster } = status();
    if (!granted) return isMember() && alertBox("info", "You have no role yet", "Ask an administrator for a grant on a project or a VM.");
    const { project: chosen } = route().params;
    const own = projects().filter(({ role, used }) => (isMember() ? used : role !== onCluster));
    const cards = own.filter(({ name }) => !chosen || name === chosen).map(projectCard);
    const folded = cards.splice(UNFOLDED);
    return [cards, folded.length > 0 && h("details", {}, h("summary", {}, `More projects (${folded.length})`), h("div.stack", {}, folded))];
}
