// SPDX-License-Identifier: GPL-2.0-or-later
// The table of backup targets; adding, changing and removing one.
import { confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, textField } from "../lib/form.js";
import { bytes, sizeWord } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { may } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, button, card, iconText, loaded } from "../lib/widgets.js";
import { showIfLost } from "./if_lost.js";
import { roomMeter, targetList, targetNames } from "./parts.js";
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

/** @param {Values} [present] */
function limitFields({ bandwidth, parallel, capacity, keepRemoved } = {}) {
    return h("div.fields", { key: "limits" },
        textField("bandwidth", "Bandwidth", { value: bandwidth, placeholder: "No limit", help: "Bytes a second for each backup: 50M" }),
        textField("parallel", "Backups at a time", { value: parallel, type: "number", min: 1, placeholder: "2" }),
        textField("capacity", "Capacity", { value: capacity, placeholder: "Not known", help: "Of a bucket or quota, for the alert: 20T" }),
        textField("keepRemoved", "Days to keep removed VMs", { value: keepRemoved, type: "number", min: 0, placeholder: "For ever" }),
        checkField("force", "Go on although some hosts cannot use the target"));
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
            h("details", { key: "more" }, h("summary", {}, "More settings"), limitFields()),
        ],
        ready: (values) => !isTaken(values) && (values.source === "own" || Boolean(values.stored)),
        command: (values) => commandOf(values, made),
        submit: (_, command) => submit(title, command).then(tellSafety),
    });
}

/** An emptied field gives the default again, for which the command needs a value. @param {string} name @param {Values} values */
function changeOf(name, { bandwidth, parallel, capacity, keepRemoved, force, keyId, secretKey, region }) {
    const limits = { bandwidth: bandwidth.trim() || "0", parallel: parallel || "2", capacity: capacity.trim() || "0" };
    const s3 = { region: region?.trim(), "key-id": keyId?.trim(), "secret-key-file": secretKey && "-" };
    const options = { ...limits, ...s3, "keep-removed": keepRemoved || "0", force: Boolean(force) };
    return { verb: "backups target set", args: [name], options, input: secretKey && `${secretKey}\n` };
}

/** @param {Target} target */
function limitsOf(target) {
    return {
        bandwidth: sizeWord(target.bytes_per_s, ""),
        parallel: String(target.parallel),
        capacity: sizeWord(target.capacity_bytes, ""),
        keepRemoved: String(target.keep_removed_days || ""),
    };
}

/** @param {Target} shown */
function editTarget(shown) {
    openEdit({
        title: `Edit backup target ${shown.name}`,
        label: "Save",
        of: shown,
        source: listed("backups targets", "targets", shown.name),
        body: (_, target) => [
            h("p", {}, `The location, ${target.location}, and the password stay.`),
            isS3({ location: target.location }) && h("div.fields", { key: "s3" },
                textField("keyId", "Access key", { value: target.key_id, required: true }),
                textField("secretKey", "Secret key", { ...SECRET, required: false, placeholder: "Unchanged" }),
                textField("region", "Region", { value: target.region })),
            limitFields(limitsOf(target)),
        ],
        command: (values) => changeOf(shown.name, values),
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
        title: "Space",
        width: "13rem",
        cell: (target) => [
            roomMeter(target, "Space"),
            target.room_problem && h("div", {}, iconText("warning", "nearly full")),
            target.pruning > 0 && h("div.muted", {}, `${target.pruning} to prune`),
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
            !target.as_of_wall_ms && may("backups target set") && { label: "Edit", run: () => editTarget(target) },
            !target.as_of_wall_ms && may("backups prune") && { label: "Prune", run: () => pruneTarget(target.name) },
            may("recover") && { label: "What would be lost today", run: () => showIfLost(target.name) },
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
