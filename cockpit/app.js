// SPDX-License-Identifier: GPL-2.0-or-later
// The frame of the page: navigation, the present page, and what is shown on all pages.
import { eventsPage } from "./events/index.js";
import { failoversPage } from "./failovers/index.js";
import { watchSession } from "./frame/session.js";
import { tasksView } from "./frame/tasks.js";
import { followTheme } from "./frame/theme.js";
import { roleView, troubleView } from "./frame/trouble.js";
import { hostsPage } from "./hosts/index.js";
import { closeDialog, dialogView } from "./lib/dialog.js";
import { h, mount, redraw } from "./lib/dom.js";
import { followEvents } from "./lib/events.js";
import { menuView } from "./lib/menu.js";
import { href, route } from "./lib/router.js";
import { statusAnswer, withQueries } from "./lib/store.js";
import { toastsView } from "./lib/toasts.js";
import { badge, empty, errorBox, spinner } from "./lib/widgets.js";
import { overviewPage } from "./overview/index.js";
import { rulesPage } from "./rules/index.js";
import { vmsPage } from "./vms/index.js";

const PAGES = [
    { path: "", title: "Overview", view: overviewPage },
    { path: "vms", title: "VMs", view: vmsPage },
    { path: "hosts", title: "Hosts", view: hostsPage },
    { path: "rules", title: "Rules", view: rulesPage },
    { path: "events", title: "Events", view: eventsPage },
    { path: "failovers", title: "Failovers", view: failoversPage },
];
const HEALTH_LABELS = { ok: "Healthy", warning: "Warning", error: "Error" };

function presentPage() {
    const [path = ""] = route().path;
    return PAGES.find((page) => page.path === path);
}

/** A page that throws leaves the navigation working. */
function pageView() {
    try {
        return presentPage()?.view(route()) ?? empty("There is no such page.");
    } catch (error) {
        reportError(error);
        return errorBox("The page cannot be drawn", error);
    }
}

/** @param {import("./lib/types.js").Status | null} status @param {boolean} outdated */
function masthead(status, outdated) {
    const health = !outdated && status?.health;
    return h("header.masthead", {},
        h("div.row", {},
            h("h1", {}, "Cluster ", h("strong", {}, status?.cluster)),
            health && h("a", { href: href([]), title: health.text }, badge(health.severity, HEALTH_LABELS[health.severity])),
            status && roleView(status)),
        h("nav.tabs", { "aria-label": "Cluster" },
            PAGES.map((page) => h("a", { href: href([page.path]), "aria-current": page === presentPage() ? "page" : null }, page.title))));
}

function appView() {
    const status = statusAnswer().data;
    const trouble = troubleView();
    return [
        masthead(status, Boolean(trouble)),
        trouble && h("div.trouble", {}, trouble),
        h("main.stack", { key: presentPage()?.path, class: trouble && "outdated" },
            status ? pageView() : !trouble && empty(spinner(), " Loading…")),
        status && !trouble && tasksView(status),
        toastsView(),
        menuView(),
        status && dialogView(),
    ];
}

let shownPath = href(route().path);

function onNavigation() {
    const path = href(route().path);
    if (path !== shownPath) {
        closeDialog();
        scrollTo(0, 0);
    }
    shownPath = path;
    redraw();
}

followTheme();
mount(/** @type {Element} */ (document.getElementById("app")), () => withQueries(appView));
followEvents();
watchSession();
addEventListener("hashchange", onNavigation);
addEventListener("resize", redraw);
// Texts such as "5 s ago" change without an answer.
setInterval(() => cockpit.hidden || redraw(), 1000);
