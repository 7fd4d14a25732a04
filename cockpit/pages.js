// SPDX-License-Identifier: GPL-2.0-or-later
// The pages, in the order and the groups of the sidebar.
import { redraw } from "./lib/dom.js";
import { reachable, route } from "./lib/router.js";
import { isMember } from "./lib/store.js";
import { empty, errorBox, spinner } from "./lib/widgets.js";

/** @typedef {(route: import("./lib/router.js").Route) => import("./lib/dom.js").Child} PageView */
/**
 * @typedef {object} Page
 * @property {string} path
 * @property {string} title
 * @property {string} group
 * @property {import("./lib/icons.js").IconName} icon
 * @property {string} help its page of the manual, as named in the source; tests/structure/manual checks that it exists
 * @property {Record<string, string>} [tabHelp] other pages of the manual, by the tab of an object
 * @property {() => PageView} load
 * @property {boolean} [alone] it fills a window of its own
 */

/**
 * A page's modules are loaded when it is first shown, so the first picture does not wait for the other pages.
 * @param {() => Promise<PageView>} load
 * @returns {() => PageView}
 */
function lazy(load) {
    /** @type {PageView | undefined} */
    let view;
    return () => {
        if (!view) {
            view = () => empty(spinner(), " Loading…");
            load().then((loaded) => (view = loaded), (error) => (view = () => errorBox("Reload the page", error))).then(redraw);
        }
        return view;
    };
}

const VM_TAB_HELP = {
    firewall: "doc/guide/firewall.md",
    snapshots: "doc/guide/vms.md#snapshots",
    backups: "doc/guide/backups.md",
    replica: "doc/guide/replicas.md",
    guest: "doc/reference/guests.md",
    downtime: "doc/guide/troubleshooting.md",
    policy: "doc/guide/placement.md",
    access: "doc/guide/projects.md",
};

/** @type {Page[]} */
const PAGES = [
    { group: "", path: "", title: "Overview", icon: "overview", help: "doc/guide/tour.md",
        load: lazy(async () => (await import("./overview/index.js")).overviewPage) },

    { group: "Resources", path: "vms", title: "VMs", icon: "vm", help: "doc/guide/vms.md", tabHelp: VM_TAB_HELP,
        load: lazy(async () => (await import("./vms/index.js")).vmsPage) },
    { group: "Resources", path: "hosts", title: "Hosts", icon: "host", help: "doc/guide/maintenance.md",
        load: lazy(async () => (await import("./hosts/index.js")).hostsPage) },
    { group: "Resources", path: "storage", title: "Storage", icon: "storage", help: "doc/guide/storage.md",
        load: lazy(async () => (await import("./storage/index.js")).storagesPage) },
    { group: "Resources", path: "networks", title: "Networks", icon: "network", help: "doc/guide/networks.md",
        load: lazy(async () => (await import("./networks/index.js")).networksPage) },
    { group: "Resources", path: "firewall", title: "Firewall", icon: "firewall", help: "doc/guide/firewall.md",
        load: lazy(async () => (await import("./firewall/index.js")).firewallPage) },
    { group: "Resources", path: "devices", title: "Devices", icon: "device", help: "doc/guide/devices.md",
        load: lazy(async () => (await import("./devices/index.js")).devicesPage) },

    { group: "Protection", path: "backups", title: "Backups", icon: "backup", help: "doc/guide/backups.md",
        load: lazy(async () => (await import("./backups/index.js")).backupsPage) },
    { group: "Protection", path: "snapshots", title: "Snapshots", icon: "snapshot", help: "doc/guide/vms.md#snapshots",
        load: lazy(async () => (await import("./snapshots/index.js")).snapshotsPage) },
    { group: "Protection", path: "replicas", title: "Replicas", icon: "replica", help: "doc/guide/replicas.md",
        load: lazy(async () => (await import("./replicas/index.js")).replicasPage) },
    { group: "Protection", path: "rules", title: "Rules", icon: "rule", help: "doc/guide/placement.md",
        load: lazy(async () => (await import("./rules/index.js")).rulesPage) },
    { group: "Protection", path: "trash", title: "Trash", icon: "trash", help: "doc/reference/trash.md",
        load: lazy(async () => (await import("./trash/index.js")).trashPage) },

    { group: "Monitoring", path: "tasks", title: "History", icon: "history", help: "doc/guide/troubleshooting.md",
        load: lazy(async () => (await import("./tasks/index.js")).tasksPage) },
    { group: "Monitoring", path: "events", title: "Events", icon: "list", help: "doc/guide/troubleshooting.md",
        load: lazy(async () => (await import("./events/index.js")).eventsPage) },
    { group: "Monitoring", path: "failovers", title: "Failovers", icon: "failover", help: "doc/guide/fencing.md",
        load: lazy(async () => (await import("./failovers/index.js")).failoversPage) },
    { group: "Monitoring", path: "alerts", title: "Alerts", icon: "bell", help: "doc/guide/alerts.md",
        load: lazy(async () => (await import("./settings/alerts.js")).alertsCard) },
    { group: "Monitoring", path: "check", title: "Check", icon: "ok", help: "doc/reference/check.md",
        load: lazy(async () => (await import("./check/index.js")).checkPage) },

    { group: "Administration", path: "projects", title: "Projects", icon: "folder", help: "doc/guide/projects.md",
        load: lazy(async () => (await import("./projects/index.js")).projectsPage) },
    { group: "Administration", path: "access", title: "Users and API", icon: "user", help: "doc/guide/logins.md",
        load: lazy(async () => (await import("./settings/api.js")).apiCards) },
    { group: "Administration", path: "settings", title: "Settings", icon: "settings", help: "doc/guide/tour.md#settings",
        load: lazy(async () => (await import("./settings/index.js")).settingsPage) },

    { group: "", path: "screen", title: "Screen", icon: "vm", help: "doc/guide/vms.md", alone: true,
        load: lazy(async () => (await import("./vms/tabs/screen.js")).screenWindow) },
];

/** The user's pages in the sidebar. */
export function listedPages() {
    return PAGES.filter(({ path, alone }) => !alone && reachable(path));
}

export function presentPage() {
    const [path = isMember() ? "vms" : ""] = route().path;
    return PAGES.find((page) => page.path === path && reachable(path));
}
