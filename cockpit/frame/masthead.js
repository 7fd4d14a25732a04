// SPDX-License-Identifier: GPL-2.0-or-later
// The line above every page: its title, the cluster's health, the search, the user, and the help link.
import { h } from "../lib/dom.js";
import { icon } from "../lib/icons.js";
import { href, route } from "../lib/router.js";
import { isMember } from "../lib/store.js";
import { badge } from "../lib/widgets.js";
import { searchView } from "../search/index.js";
import { messagesButton } from "./messages.js";
import { sidebarButton } from "./sidebar.js";
import { roleView } from "./trouble.js";

/** @typedef {import("../pages.js").Page} Page */

const HEALTH_LABELS = { ok: "Cluster healthy", warning: "Cluster warning", error: "Cluster error" };

/** install-guide has put the manual beside the page. It opens in a tab of its own, so a form keeps its text. @param {Page} [page] */
function helpLink(page) {
    const source = page?.tabHelp?.[route().path[2]] ?? page?.help;
    return h("a.help", { href: source?.replace(".md", ".html") ?? "doc/index.html", target: "_blank", rel: "noopener" },
        icon("help"), "Help");
}

/**
 * @param {import("../lib/types.js").Status | null} status
 * @param {boolean} outdated
 * @param {Page[]} pages
 * @param {Page | undefined} present
 */
export function mastheadView(status, outdated, pages, present) {
    const health = !outdated && !isMember() && status?.health;
    return h("header.masthead", { key: "masthead" },
        h("div.masthead-title", {},
            sidebarButton(),
            h("h1", {}, status && h("span.masthead-cluster", {}, `${status.cluster} › `), present?.title ?? "hvcluster"),
            health && h("a", { href: href([]), title: health.text }, badge(health.severity, HEALTH_LABELS[health.severity]))),
        status && searchView(pages),
        status && roleView(status),
        status && messagesButton(),
        helpLink(present));
}
