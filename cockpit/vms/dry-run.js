// SPDX-License-Identifier: GPL-2.0-or-later
// Results of --dry-run in a dialog: the obstacles to a migration, the definition of a new VM, or the plan of a restore.
import { placesView, restoredVmsView } from "../backups/restore_plan.js";
import { run } from "../lib/cli.js";
import { h, redraw } from "../lib/dom.js";
import { mib } from "../lib/format.js";
import { query } from "../lib/store.js";
import { alertBox, errorBox, facts, iconText, loaded, prose, spinner } from "../lib/widgets.js";

/** @typedef {import("../lib/cli.js").Command} Command */

/** @param {Command} command @returns {Command} */
function asDryRun(command) {
    return { ...command, options: { ...command.options, "dry-run": true } };
}

/** @param {import("../lib/types.js").MoveTarget} target */
function targetView({ obstacles, unchecked, free_mib: free }) {
    if (obstacles.length) return obstacles.map(({ text }) => h("div", {}, iconText("error", prose(text))));
    return unchecked ? iconText("warning", `not checked: ${unchecked}`) : iconText("ok", `no obstacle, ${mib(free)} free`);
}

/** @param {Command} command a `vm migrate` */
export function movePlan(command) {
    return loaded(query(asDryRun(command), { onEvents: false }), (/** @type {import("../lib/types.js").MovePlan} */ plan) => {
        if (plan.refusal) return iconText("error", prose(plan.refusal));
        return [
            plan.method === "restart" && alertBox("warning", "The VM is shut down, and started on the other host."),
            h("div.vm-hosts", {}, facts(plan.targets.map((target) => [target.node, targetView(target)]))),
        ];
    });
}

/** A check on request, whose result is shown until the form changes. */
export class DefinitionPreview {
    /** @type {Map<string, import("../lib/dom.js").Child>} */
    results = new Map();

    /** @param {Command} command */
    async check(command) {
        const key = JSON.stringify(command);
        this.results.set(key, spinner());
        const onmount = (/** @type {HTMLElement} */ element) => element.scrollIntoView({ block: "nearest" });
        const result = await run(asDryRun(command)).then(
            (plan) => (plan.vms ? restoredVmsView(plan.vms) : [placesView(plan), h("pre.vm-output", { tabindex: 0 }, plan.xml)]),
            (error) => errorBox("The check has failed", error));
        this.results.set(key, h("div", { onmount }, result));
        redraw();
    }

    /** @param {Command} command */
    view(command) {
        const onclick = (/** @type {{target: HTMLButtonElement}} */ { target }) => target.form?.reportValidity() && this.check(command);
        return [
            h("div", {}, h("button.button.secondary", { type: "button", onclick }, "Check and preview")),
            this.results.get(JSON.stringify(command)),
        ];
    }
}
