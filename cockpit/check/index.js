// SPDX-License-Identifier: GPL-2.0-or-later
// The page Check: `hvcluster check`. It runs on request, and its report stays until the next one.
import { safetyCard } from "../backups/safety.js";
import { run } from "../lib/cli.js";
import { h, redraw } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { go, href } from "../lib/router.js";
import { may } from "../lib/store.js";
import { ago, alertBox, button, card, commaList, empty, errorBox, hostLink, iconText, prose, spinner } from "../lib/widgets.js";

/**
 * @typedef {{
 *   code: string, severity: "error" | "warning", node: string, seen_from: string[], text: string, meaning: string, fix: string
 * }} Finding
 */
/** @typedef {{number: number, code: string, nodes: string[], text: string}} Step */
/**
 * @typedef {{wall_ms: number, nodes: string[], storage: string[], errors: number, warnings: number, findings: Finding[],
 *     nfs_lock_release?: string[], backup_targets?: import("../backups/safety.js").Safety[],
 *     open_steps?: Step[], notices?: import("../lib/actions.js").Notice[]}} Report
 */

/** @type {{running?: boolean, report?: Report, error?: unknown}} */
let latest = {};

export async function checkCluster() {
    go(["check"]);
    if (latest.running) return;
    latest = { running: true };
    latest = await run({ verb: "check" }).then((report) => ({ report }), (error) => ({ error }));
    redraw();
}

/** @param {Finding} finding */
function findingView({ code, severity, seen_from: seenFrom, text, meaning, fix }) {
    return h("li", {}, iconText(severity,
        h("strong", {}, text),
        seenFrom.length > 0 && ` (seen from ${seenFrom.join(", ")})`, " ", h("small", {}, code),
        h("p.muted", {}, prose(meaning)),
        h("p", {}, "Fix: ", prose(fix))));
}

/** @param {Report} report */
function summary({ wall_ms: wallMs, nodes, storage, errors, warnings, findings, nfs_lock_release: released = [] }) {
    const tone = errors ? "error" : "warning";
    return alertBox(findings.length ? tone : "ok", `${count(errors, "error")}, ${count(warnings, "warning")}`,
        ["Checked ", ago(wallMs), ": ", commaList([...nodes.map(hostLink), ...storage]),
            released.length ? `. A fenced host's NFS locks are released at once on: ${released.join(", ")}` : ""]);
}

/** A card for the cluster and for each host with findings. Errors come first. @param {Finding[]} findings */
function findingCards(findings) {
    return [...new Set(findings.map(({ node }) => node))].sort().map((host) => card(host || "Whole cluster", h("ul.list", {},
        findings.filter(({ node }) => node === host).sort((a, b) => a.severity.localeCompare(b.severity)).map(findingView))));
}

/** The page on which a step is taken. @type {Record<string, string>} */
const STEP_PAGES = {
    storage: "storage", "fence-device": "hosts", witness: "hosts", "second-network": "settings", drill: "hosts", "first-vm": "vms",
    "backup-target": "backups", "backup-job": "backups", "backup-test": "backups", "safe-copy": "backups", alerts: "alerts",
    "web-page": "access",
};

/** @param {Step[]} steps */
function stepsCard(steps) {
    return steps.length > 0 && card("Open steps of the checklist", h("ul.list", {}, steps.map(({ number, code, nodes, text }) =>
        h("li", {}, `${number}. `, STEP_PAGES[code] ? h("a", { href: href([STEP_PAGES[code]]) }, text) : text,
            nodes.length > 0 && [": ", commaList(nodes.map(hostLink))]))));
}

export function checkPage() {
    const { running, report, error } = latest;
    return [
        card("Check", h("div.stack", {},
            h("p", {}, "Hosts, network, storage and fencing are tested from each host to each. Running VMs are not disturbed."),
            running && empty(spinner(), " Checking…"),
            Boolean(error) && errorBox("The check has failed", error),
            report && summary(report),
            report?.notices?.some(({ code }) => code === "nobody-alerted") &&
                iconText("warning", "Nobody would be told of a failure. ", h("a", { href: href(["alerts"]) }, "Set up alerts")),
            !running && !report && !error &&
                empty(may("check") ? "No check has run on this page yet." : "The check needs an administrator, and quorum.")),
        may("check") && button(report ? "Check again" : "Run the check", checkCluster, "primary", { disabled: Boolean(running) })),
        report && findingCards(report.findings),
        report && stepsCard(report.open_steps ?? []),
        report && safetyCard(report.backup_targets ?? []),
    ];
}
