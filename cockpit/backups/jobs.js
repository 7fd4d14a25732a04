// SPDX-License-Identifier: GPL-2.0-or-later
// The table of backup jobs; adding, changing, running, pausing and removing one.
import { act, confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { textField } from "../lib/form.js";
import { count, moment } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { button, card, iconText, loaded } from "../lib/widgets.js";
import { tagChips } from "../vms/labels.js";
import { editJob, PERIODS } from "./job_dialog.js";
import { lastRunCell } from "./job_runs.js";
import { calendarOf } from "./schedule.js";

/** @typedef {import("./types.js").Job} Job */

const NAMES_SHOWN = 5;
/** `backups jobs` has only so many of the VMs that a job names. */
const NAMES_LISTED = 200;

/** @param {import("./types.js").Keep} keep */
function keepText(keep) {
    return PERIODS.filter((p) => keep[p]).map((p) => `${p} ${keep[p]}`).join(", ") || "every restore point";
}

/** @param {Job} job */
function jobMenu(job) {
    const args = [job.name];
    const remove = () => openDialog({
        title: `Remove backup job ${job.name}`,
        label: "Remove",
        danger: true,
        body: () => [
            textField("expire", "Delete its restore points after (days)",
                { placeholder: "Never", help: "Pinned ones stay, and so does each VM's newest good one" }),
        ],
        command: ({ expire }) =>
            ({ verb: "backups job remove", args, options: expire?.trim() ? { expire: expire.trim(), yes: true } : {} }),
    });
    const run = () => act(`Run ${job.name}`, { verb: "backups job run", args }, `Job ${job.name} is due now`);
    const pause = () => confirmAction({
        title: `Pause backup job ${job.name}`,
        text: "Its VMs are not backed up by it until you resume it. Backups that have begun go on.",
        label: "Pause",
        command: { verb: "backups job pause", args },
    });
    const resume = () => act(`Resume ${job.name}`, { verb: "backups job resume", args }, `Job ${job.name} runs again`);
    const complete = (job.vms.length < NAMES_LISTED || job.vms.length === job.vm_count) && job.excluded_vms.length < NAMES_LISTED;
    return menu(`Actions for job ${job.name}`, [
        may("backups job run") && { label: "Run now", run },
        may("backups job add") && { label: "Edit", run: () => editJob([], job), reason: !complete && "Too many VMs for the page" },
        may("backups job pause") && (job.paused ? { label: "Resume", run: resume } : { label: "Pause", run: pause }),
        may("backups job remove") && { label: "Remove", danger: true, run: remove },
    ]);
}

/** @param {Job} job */
function chosenVms({ all, vms, tags, vm_count: total }) {
    if (all) return "all";
    if (tags.length) return [tagChips(tags), vms.length > 0 && `and ${vms.length} by name `, `(${count(total, "VM")})`];
    return total > 0 && total <= NAMES_SHOWN ? vms.join(", ") : count(total, "VM");
}

/** @param {Job} job */
function vmsCell(job) {
    const excluded = [...job.excluded_vms, ...job.excluded_tags.map((tag) => `tag ${tag}`)];
    const text = excluded.length > NAMES_SHOWN ? `${excluded.length} VMs and tags` : excluded.join(", ");
    return [chosenVms(job), text && h("div.muted", {}, `but ${text}`)];
}

/** @param {Job} job */
function nextCell({ problem, paused, next_wall_ms: nextMs, running, waiting }) {
    if (paused) return iconText("warning", "paused");
    if (problem) return iconText("error", problem);
    return [nextMs > 0 && moment(nextMs), running + waiting > 0 && h("div.muted", {}, `now: ${running} running, ${waiting} waiting`)];
}

/** @type {import("../lib/table.js").Column<Job>[]} */
const COLUMNS = [
    { title: "Job", cell: ({ name }) => h("strong", {}, name) },
    { title: "VMs", cell: vmsCell },
    { title: "Target", cell: ({ target, copy_to: second }) => [target, second && h("div.muted", {}, `backup copy on ${second}`)] },
    { title: "Schedule", cell: calendarOf },
    { title: "Keeps", cell: ({ keep, copy_keep: own }) => [keepText(keep), own && h("div.muted", {}, `backup copies: ${keepText(own)}`)] },
    { title: "Verifies", class: "wide-only", cell: ({ verify_days: days }) => (days ? `every ${count(days, "day")}` : "never") },
    { title: "Test boot", class: "wide-only", cell: ({ test_days: days }) => (days ? `every ${count(days, "day")}` : "never") },
    { title: "Last run", cell: lastRunCell },
    { title: "Next", cell: nextCell },
    { title: "Actions", class: "actions", cell: jobMenu },
];

/** @param {number} everyMs */
export function jobsCard(everyMs) {
    /** @type {import("../lib/store.js").Answer<{jobs: Job[]}>} */
    const answer = query({ verb: "backups jobs" }, { everyMs });
    const empty = "No jobs. VMs are backed up only by hand.";
    const add = () => editJob(answer.data?.jobs.map(({ name }) => name) ?? []);
    return card("Jobs",
        loaded(answer, ({ jobs }) => table({ label: "Jobs", columns: COLUMNS, rows: jobs, key: ({ name }) => name, empty })),
        may("backups job add") && button("Add job", add, "primary"));
}
