// SPDX-License-Identifier: GPL-2.0-or-later
// The table of backup targets; adding and removing one.
import { confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, textField } from "../lib/form.js";
import { bytes } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { may } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, button, card, iconText, loaded } from "../lib/widgets.js";
import { targetList, targetNames } from "./parts.js";
import { newPassword, passwordFields, passwordItems, SECRET, targetBadges, tellSafety, viewButton } from "./safety.js";
import { pruneTarget } from "./usage.js";

/** @typedef {import("./types.js").Target} Target */
/** @typedef {import("../lib/dialog.js").Values} Values */

/** @param {Values} values */
function isS3({ location = "" }) {
    return location.trim().startsWith("s3:");
}

/** The command would change that target. @param {Values} values */
function isTaken({ name = "" }) {
    return targetNames().includes(name.trim());
}

/** @param {Values} values @param {string} made @returns {import("../lib/cli.js").Command} */
function commandOf(values, made) {
    const { name, location, region, keyId, secretKey, bandwidth, parallel, capacity, keepRemoved, force } = values;
    const room = { capacity: capacity.trim(), "keep-removed": keepRemoved };
    const s3 = isS3(values) && { region: region.trim(), "key-id": keyId.trim(), "secret-key-file": "-" };
    return {
        verb: "backups target add",
        args: [name.trim(), location.trim()],
        options: { ...s3, ...room, "password-file": "-", bandwidth: bandwidth.trim(), parallel, force: Boolean(force) },
        input: `${values.source === "own" ? values.password : made}\n${s3 ? `${secretKey}\n` : ""}`,
    };
}

function addTarget() {
    const title = "Add backup target";
    const made = newPassword();
    const help = "A folder that all hosts share, the name of a storage, or s3:https://HOST/BUCKET.";
    openDialog({
        title,
        label: "Add",
        body: (values) => [
            textField("name", "Name", { required: true, help: isTaken(values) ? "The cluster has a target of this name." : undefined }),
            textField("location", "Location", { required: true, help }),
            isS3(values) && h("div.fields", { key: "s3" },
                textField("keyId", "Access key", { required: true }),
                textField("secretKey", "Secret key", SECRET),
                textField("region", "Region", { placeholder: "us-east-1" })),
            passwordFields(values, made, "With my password, or that of existing backups"),
            h("details", { key: "more" }, h("summary", {}, "More settings"), h("div.fields", {},
                textField("bandwidth", "Bandwidth", { placeholder: "No limit", help: "Bytes a second for each backup: 50M" }),
                textField("parallel", "Backups at a time", { type: "number", min: 1, placeholder: "2" }),
                textField("capacity", "Capacity", { placeholder: "Not known", help: "Of a bucket or a quota, for the alert: 20T" }),
                textField("keepRemoved", "Days to keep removed VMs", { type: "number", min: 0, placeholder: "For ever" }),
                checkField("force", "Go on although some hosts cannot use the target"))),
        ],
        ready: (values) => !isTaken(values) && (values.source === "own" || Boolean(values.stored)),
        async submit(values) {
            tellSafety(await submit(title, commandOf(values, made)));
        },
    });
}

/** @param {Target} target */
function removeTarget({ name, location }) {
    confirmAction({
        title: `Remove backup target ${name}`,
        text: `The cluster forgets its password. The backups in ${location} stay, but are of no use unless you have that password. `
            + "If the target is added again, they count as another cluster's, and retention never deletes them.",
        label: "Remove",
        typed: name,
        command: { verb: "backups target remove", args: [name], options: { yes: true } },
    });
}

/** @type {import("../lib/table.js").Column<Target>[]} */
const COLUMNS = [
    { title: "Target", cell: ({ name }) => h("strong", {}, h("a", { href: href(["backups", name]) }, name)) },
    { title: "Location", cell: (target) => [target.location, targetBadges(target)] },
    { title: "Used", class: "number", cell: (target) => (target.measured_wall_ms ? bytes(target.used_bytes) : "") },
    {
        title: "Free",
        cell: ({ size_bytes: size, free_bytes: free, room_problem: why, pruning }) => [
            size > 0 && `${bytes(free)} of ${bytes(size)}`,
            why && h("div", {}, iconText("warning", "nearly full")),
            pruning > 0 && h("div.muted", {}, `${pruning} to prune`),
        ],
    },
    { title: "Bandwidth", class: "number wide-only", cell: ({ bytes_per_s: limit }) => (limit ? `${bytes(limit)}/s` : "no limit") },
    { title: "Parallel", class: "number wide-only", cell: ({ parallel }) => String(parallel) },
    { title: "Running", class: "number", cell: ({ running }) => String(running) },
    {
        title: "Configuration stored",
        cell: ({ configuration_wall_ms: ms, configuration_problem: why }) => [ago(ms), why && h("div", {}, iconText("error", why))],
    },
    { title: "Jobs", cell: ({ jobs }) => jobs.join(", ") },
    {
        title: "Actions",
        class: "actions",
        cell: (target) => menu(`Actions for target ${target.name}`, [
            !target.as_of_wall_ms && may("backups prune") && { label: "Prune", run: () => pruneTarget(target.name) },
            ...passwordItems(target),
            may("backups target remove") && { label: "Remove", danger: true, run: () => removeTarget(target) },
        ]),
    },
];

export function targetsCard() {
    const empty = "No VM is backed up, because the cluster has no target.";
    return card("Targets",
        loaded(targetList(), ({ targets }) => table({ label: "Targets", columns: COLUMNS, rows: targets, key: ({ name }) => name, empty })),
        [viewButton(), may("backups target add") && button("Add target", addTarget, "primary")]);
}
