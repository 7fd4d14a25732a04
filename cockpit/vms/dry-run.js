// SPDX-License-Identifier: GPL-2.0-or-later
// Results of --dry-run in a dialog: the obstacles to a migration, the definition of a new VM, or the plan of a restore.
import { placesView, restoredVmsView } from "../backups/restore_plan.js";
import { h } from "../lib/dom.js";
import { STAND_IN } from "../lib/dry-run.js";
import { mib } from "../lib/format.js";
import { alertBox, facts, iconText, prose } from "../lib/widgets.js";

/** @typedef {import("../lib/cli.js").Command} Command */

/** @param {import("../lib/types.js").MoveTarget} target */
function targetView({ obstacles, unchecked, free_mib: free }) {
    if (obstacles.length) return obstacles.map(({ text }) => h("div", {}, iconText("error", prose(text))));
    return unchecked ? iconText("warning", `not checked: ${unchecked}`) : iconText("ok", `no obstacle, ${mib(free)} free`);
}

/** @param {import("../lib/types.js").MovePlan} plan */
function moveView({ refusal, method, targets }) {
    if (refusal) return iconText("error", prose(refusal));
    return [
        method === "restart" && alertBox("warning", "The VM is shut down, and started on the other host."),
        h("div.vm-hosts", {}, facts(targets.map((target) => [target.node, targetView(target)]))),
    ];
}

/** The plan that some commands have. Obstacles and effects are the dialog's. @param {import("../lib/dry-run.js").DryRun} dryRun */
export function planView(dryRun) {
    const { answer: plan = {}, error, command } = dryRun.latest ?? {};
    const parts = [
        command?.verb === "vm migrate" && plan.targets && moveView(plan),
        command?.verb === "backups restore" && plan.vms && restoredVmsView(plan.vms),
        command?.verb === "vm restore" && !error && placesView(plan),
        plan.xml && h("details", {}, h("summary", {}, "Preview the definition"), h("pre.vm-output", { tabindex: 0 }, plan.xml)),
    ];
    return h("div.stack", { key: "plan", "aria-busy": Boolean(dryRun.key) && !dryRun.isCurrent() }, parts);
}

/** A guest's password is not needed for a dry run. @param {Command} command @param {Record<string, string>} values @returns {Command} */
export function withoutPassword(command, values) {
    return command.input && command.input === values["--password-file"] ? { ...command, input: STAND_IN } : command;
}
