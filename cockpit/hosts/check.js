// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog of `hvcluster check`.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { query } from "../lib/store.js";
import { alertBox, iconText, loaded, prose } from "../lib/widgets.js";

/** @typedef {{severity: "error" | "warning", node: string, seen_from: string[], text: string, meaning: string, fix: string}} Finding */

/** @param {Finding} finding */
function findingView({ severity, node, seen_from: seenFrom, text, meaning, fix }) {
    return h("li", {}, iconText(severity,
        h("strong", {}, node && `${node}: `, text),
        seenFrom.length > 0 && ` (seen from ${seenFrom.join(", ")})`,
        h("p.muted", {}, prose(meaning)),
        h("p", {}, "Fix: ", prose(fix))));
}

/** @param {{errors: number, warnings: number, findings: Finding[]}} report */
function reportView({ errors, warnings, findings }) {
    const tone = errors ? "error" : "warning";
    return [
        alertBox(findings.length ? tone : "ok", `${count(errors, "error")}, ${count(warnings, "warning")}`),
        h("ul.list", {}, findings.map(findingView)),
    ];
}

export function checkCluster() {
    openDialog({
        title: "Check the cluster",
        wide: true,
        body: () => [
            h("p", {}, "Hosts, network, storage and fencing are tested from each host to each. Running VMs are not disturbed."),
            loaded(query({ verb: "check" }, { everyMs: Infinity, onEvents: false }), reportView),
        ],
    });
}
