// SPDX-License-Identifier: GPL-2.0-or-later
// The points of a VM or of a target, and what can be done with each.
import { act, confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { selectField, textField } from "../lib/form.js";
import { bytes, dateTime, matches } from "../lib/format.js";
import { itemButton, menu } from "../lib/menu.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, alertBox, badge, loaded } from "../lib/widgets.js";
import {
    restoreCopy, restoreForeign, restoreFormer, restoreInPlace, restoreLost, restoreManyInPlace, testPoint,
} from "../vms/actions/backups.js";
import { actionButton, actionItem } from "../vms/perform.js";
import { browseFiles } from "./files.js";
import { writableTargetNames } from "./parts.js";

/** @typedef {import("./types.js").Point} Point */
/** @typedef {import("../lib/table.js").Column<Point>} Column */
/** @typedef {(point: Point) => import("../lib/types.js").Vm | null | undefined} VmOf null: the VM is gone; undefined: not known yet */

/** Each answer reads the target. */
const EVERY_MS = 60000;
const MOST_ROWS = 500;

/** @type {Record<string, string>} */
const CONSISTENCY = { frozen: "file systems frozen", crash: "crash-consistent", stopped: "VM stopped", "disk-damaged": "disk damaged" };

/**
 * With `wait`, so that the list is read again when the point has changed.
 * @param {string} verb @param {Point} point @param {string[]} [words] @returns {import("../lib/cli.js").Command}
 */
function commandOf(verb, { uuid, id, target }, words = []) {
    return { verb, args: [uuid, id, ...words], options: { target, wait: true } };
}

/** @param {Point} point */
function pin(point) {
    const help = `Why it stays. Retention leaves a pinned restore point alone, but only on target ${point.target}.`;
    openDialog({
        title: `Pin restore point ${point.id}`,
        label: "Pin",
        body: () => textField("note", "Note", { required: true, help }),
        command: ({ note }) => commandOf("backups pin", point, [note]),
    });
}

/** @param {Point} point @param {string[]} others the other targets */
function copy(point, others) {
    const command = commandOf("backups copy", point);
    openDialog({
        title: `Copy restore point ${point.id}`,
        label: "Copy",
        body: () => selectField("to", "To target", others),
        command: ({ to }) => ({ ...command, options: { target: point.target, to } }),
    });
}

/** @param {Point} point */
function forget(point) {
    confirmAction({
        title: `Forget restore point ${point.id}`,
        text: `The backup of ${point.vm} from ${dateTime(point.time_s * 1000)} is deleted from target ${point.target} for good.`,
        label: "Forget",
        command: commandOf("backups forget", point),
    });
}

/** The VM may have moved to another cluster since the point. @param {Point} point @param {Point[]} points */
function mayRunElsewhere(point, points) {
    const same = points.filter(({ uuid, target }) => uuid === point.uuid && target === point.target);
    return point.foreign || same.reduce((newest, other) => (other.time_s > newest.time_s ? other : newest), point).foreign;
}

/** @param {Point} point @param {VmOf} vmOf @param {Point[]} points */
function pointActions(point, vmOf, points) {
    const gone = vmOf(point) === null;
    const vm = vmOf(point) ?? undefined;
    const { id, uuid, target, damaged } = point;
    const initial = { VM: uuid, POINT: id, "--target": target, subject: `${point.vm} of ${dateTime(point.time_s * 1000)}` };
    const others = writableTargetNames().filter((name) => name !== target);
    const unpin = () => act(`Unpin restore point ${id}`, commandOf("backups unpin", point));
    const writable = writableTargetNames().includes(target);
    const unreadable = damaged && "It is damaged";
    /** @param {import("../vms/actions/action.js").Action} action @param {string | false} [reason] */
    const reading = (action, reason) => {
        const salvages = damaged && action.command === "vm restore" && may("backups acknowledge", vm);
        const fields = action.fields?.map((field) => (field.arg === "--salvage" ? { ...field, checked: damaged } : field));
        const item = actionItem({ ...action, fields }, undefined, initial, vm);
        return item && { ...item, reason: (!salvages && unreadable) || reason };
    };
    const actions = menu(`Actions for restore point ${id}`, [
        gone && reading(mayRunElsewhere(point, points) ? restoreForeign : restoreFormer),
        reading(restoreCopy),
        reading(restoreInPlace, gone && "The cluster does not have the VM"),
        writable && reading(testPoint),
        may("backups copy", vm) && {
            label: "Copy to another target", run: () => copy(point, others), reason: unreadable || (!others.length && "No other target"),
        },
        may("backups files", vm) && { label: "Browse files", run: () => browseFiles(point) },
        writable && !point.pin && may("backups pin", vm) && { label: "Pin", run: () => pin(point) },
        writable && point.pin && may("backups unpin", vm) && { label: "Unpin", run: unpin },
        writable && may("backups forget", vm) &&
            { label: "Forget", danger: true, run: () => forget(point), reason: point.pin && "It is pinned" },
    ]);
    return [itemButton(reading(restoreCopy), "link", { class: "wide-only" }), actions];
}

/** @param {Point} point */
function remarks({ damaged, pin: note, foreign, cluster, copied_from: source }) {
    return h("div.row", {},
        damaged && badge("error", "damaged"),
        note && badge("info", `pinned: ${note}`),
        source && badge("neutral", `copy from ${source}`),
        foreign && badge("neutral", `from cluster ${cluster}`));
}

/** @type {Column[]} */
const COLUMNS = [
    { title: "Date", sort: (point) => point.time_s, cell: ({ time_s: s }) => [dateTime(s * 1000), h("div.muted", {}, ago(s * 1000))] },
    { title: "Size", class: "number wide-only", cell: (point) => bytes(point.bytes) },
    { title: "Stored", class: "number", sort: (point) => point.stored_bytes, cell: (point) => bytes(point.stored_bytes) },
    { title: "Consistency", class: "wide-only", cell: ({ consistency }) => CONSISTENCY[consistency] ?? consistency },
    { title: "Job", cell: ({ job }) => job || "by hand" },
    { title: "Remarks", cell: remarks },
];

/**
 * @param {{vm?: string, target?: string, search?: string}} of `vm` is a UUID
 * @param {VmOf} vmOf
 */
export function pointsView({ vm, target, search }, vmOf) {
    /** @type {import("../lib/store.js").Answer<import("./types.js").Points>} */
    const answer = query({ verb: "backups list", args: vm ? [vm] : [], options: { target } }, { everyMs: EVERY_MS });
    /** @type {Column[]} */
    const columns = [
        { title: "Restore point", cell: ({ id }) => h("strong", {}, id) },
        vm ? { title: "Target", cell: (point) => point.target } : { title: "VM", sort: (point) => point.vm, cell: (point) => point.vm },
        ...COLUMNS,
        { title: "Actions", class: "actions", cell: (point) => pointActions(point, vmOf, answer.data?.points ?? []) },
    ];
    return loaded(answer, ({ points, more, unreadable }) => {
        const rows = points.filter((p) => matches(`${p.id} ${p.vm} ${p.uuid} ${p.job} ${p.pin}`, search))
            .sort((a, b) => b.time_s - a.time_s);
        const empty = points.length ? "No restore point matches." : "No backups yet.";
        const key = (/** @type {Point} */ point) => `${point.target} ${point.uuid} ${point.id}`;
        return [
            unreadable.length > 0 && alertBox("error", "The list is incomplete", unreadable.map((text) => h("p", {}, text))),
            !vm && target && h("div.row", {},
                [restoreLost, restoreManyInPlace].map((action) => actionButton(action, undefined, { "--target": target }))),
            table({ label: "Restore points", columns, rows, key, limit: MOST_ROWS, empty }),
            (more || rows.length > MOST_ROWS) && h("p.muted", {}, "Older restore points are left out."),
        ];
    });
}
