// SPDX-License-Identifier: GPL-2.0-or-later
// The state of a VM's backups, and its points.
import { activity, backupBadge } from "../../backups/parts.js";
import { pointsView } from "../../backups/points.js";
import { testCard } from "../../backups/test_boot.js";
import { h } from "../../lib/dom.js";
import { href } from "../../lib/router.js";
import { isMember, may } from "../../lib/store.js";
import { ago, badge, card, empty, facts, prose } from "../../lib/widgets.js";
import { acknowledge, backUp, verify } from "../actions/backups.js";
import { actionButton } from "../perform.js";

/** @param {import("../types.js").Details} details */
export function backupsTab({ vm, backup }) {
    const pageLink = (/** @type {string} */ text) => (isMember() ? text : h("a", { href: href(["backups"]) }, text));
    if (!backup) return card("Backups", empty("The cluster has no backup target. ", may("backups target add") && pageLink("Add one")));
    const verifiedMs = Math.max(0, ...backup.targets.map((record) => record.verified_wall_ms));
    const hasLoss = backup.targets.some((record) => record.vanished_points);
    return [
        card("Backups", facts([
            ["State", [backupBadge(backup.state), " ", prose(backup.text)]],
            ["Last good backup", ago(backup.good_wall_ms) || "never"],
            ["Second copy", backup.copy_state ? [backupBadge(backup.copy_state), " ", prose(backup.copy_text)] : "none"],
            ["Last verification", ago(verifiedMs) || "never"],
            ["Jobs", backup.jobs.length ? pageLink(backup.jobs.join(", ")) : badge("warning", "no job")],
            ["Now", activity(backup)],
        ]), [hasLoss && actionButton(acknowledge, vm), actionButton(verify, vm), actionButton(backUp, vm, {}, "primary")]),
        card("Points", pointsView({ vm: vm.uuid }, () => vm)),
        (backup.test || !isMember() || may("backups test", vm)) && testCard(vm, backup.test),
    ];
}
