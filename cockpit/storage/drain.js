// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that drains a storage: which files would move, and which cannot.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, selectField, textField } from "../lib/form.js";
import { table } from "../lib/table.js";
import { iconText, prose } from "../lib/widgets.js";
import { LISTS } from "../vms/choices.js";

/** @typedef {{name: string, moves: string[], stays: string[], refusal: string, warning: string}} DrainedVm */

/** @param {DrainedVm} vm */
function files({ moves, stays, refusal, warning }) {
    if (refusal) return iconText("error", prose(refusal));
    const lines = [...moves, ...stays, warning].filter(Boolean);
    return iconText(stays.length || warning ? "warning" : "ok", lines.map((line) => h("p", {}, prose(line))));
}

/** @type {import("../lib/table.js").Column<DrainedVm>[]} */
const COLUMNS = [{ title: "VM", width: "25%", cell: (vm) => vm.name }, { title: "Files", cell: files }];

/** @param {{vms?: DrainedVm[]}} [plan] */
const planView = ({ vms } = {}) =>
    vms && table({ label: "Planned moves", columns: COLUMNS, rows: vms, key: (vm) => vm.name, empty: "No VM to move." });

/** @param {string} name */
export function drainStorage(name) {
    openDialog({
        title: `Drain storage ${name}`,
        label: "Drain",
        wide: true,
        body: (_, dryRun) => [
            h("p", {}, "The VMs' disks move one after the other. The drain goes on if you close this page."),
            selectField("to", "To storage", [["", "Choose…"], ...LISTS.storages.choices().filter(([other]) => other !== name)]),
            textField("bandwidth", "Bandwidth", { help: "Bytes a second, such as 100M. Empty for no limit." }),
            checkField("keep", "Keep the old files", { arg: "--keep-old" }),
            checkField("force", "Go on although some hosts lack that storage"),
            planView(dryRun.latest?.answer),
        ],
        ready: (values) => Boolean(values.to),
        command: ({ to, force, bandwidth, keep }) => ({
            verb: "storage drain",
            args: [name],
            options: { to, force: Boolean(force), bandwidth: bandwidth.trim(), "keep-old": Boolean(keep), "no-wait": true },
        }),
    });
}
