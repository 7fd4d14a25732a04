// SPDX-License-Identifier: GPL-2.0-or-later
// The frame of the page: navigation, the present page, and what is shown on all pages.
import { accountView } from "./frame/account.js";
import { dockView } from "./frame/dock.js";
import { keptFormView } from "./frame/kept-form.js";
import { loginView } from "./frame/login.js";
import { mastheadView } from "./frame/masthead.js";
import { watchSession } from "./frame/session.js";
import { sidebarView } from "./frame/sidebar.js";
import { tasksView } from "./frame/tasks.js";
import { followTheme } from "./frame/theme.js";
import { troubleView } from "./frame/trouble.js";
import { closeDialog, dialogView, isDialogEdited } from "./lib/dialog.js";
import { h, mount, redraw } from "./lib/dom.js";
import { followEvents } from "./lib/events.js";
import { menuView } from "./lib/menu.js";
import { href, route } from "./lib/router.js";
import { statusAnswer, withQueries } from "./lib/store.js";
import { toastsView } from "./lib/toasts.js";
import { empty, errorBox, spinner } from "./lib/widgets.js";
import { listedPages, presentPage } from "./pages.js";

/** A page that throws leaves the navigation working. */
function pageView() {
    try {
        return presentPage()?.load()(route()) ?? empty("There is no such page.");
    } catch (error) {
        reportError(error);
        return errorBox("The page cannot be drawn", error);
    }
}

/** The browser's tabs and bookmarks. Cockpit and the window of a screen have titles of their own. @param {string} [cluster] */
function setTitle(cluster) {
    const page = presentPage();
    const title = [route().path[1], page?.title, cluster, "hvcluster"].filter(Boolean).join(" · ");
    if (cockpit.session && !page?.alone && document.title !== title) document.title = title;
}

function appView() {
    const account = accountView();
    if (account) return account;
    if (cockpit.session?.user === null && !isDialogEdited()) return loginView(cockpit.session);
    const status = statusAnswer().data;
    // The hidden dialog is still drawn, so its fields and their choices stay.
    if (cockpit.session?.user === null) return [keptFormView(), h("div", { key: "above" }, null, dialogView(true))];
    const trouble = troubleView();
    const page = presentPage();
    // Only the status tells whether a caller of the API is a member.
    const pages = status || !cockpit.session ? listedPages() : [];
    setTitle(status?.cluster);
    return [
        !page?.alone && sidebarView(status?.cluster, pages, page),
        h("div.content", { key: "content" },
            !page?.alone && mastheadView(status, Boolean(trouble), pages, page),
            trouble && h("div.trouble", { key: "trouble" }, trouble),
            h("main.stack", { key: `page ${page?.path}`, class: trouble && "outdated", tabindex: -1 },
                status ? pageView() : !trouble && empty(spinner(), " Loading…")),
            dockView(toastsView(), status && !trouble && !page?.alone && tasksView(status))),
        h("div", { key: "above" }, menuView(), status && dialogView()),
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
// The modules load while the first status is on its way.
presentPage()?.load();
followEvents();
watchSession();
addEventListener("hashchange", onNavigation);
addEventListener("resize", redraw);

// Texts such as "5 s ago" change without an answer. Redrawing them during a scroll would drop a frame.
let scrolledAt = 0;
addEventListener("scroll", () => (scrolledAt = Date.now()));
setInterval(() => cockpit.hidden || Date.now() - scrolledAt < 200 || redraw(), 1000);
