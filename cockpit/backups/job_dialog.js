// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that adds a backup job, or changes one.
import { submit } from "../lib/actions.js";
import { fieldError } from "../lib/cli.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, pickField, picked, selectField, textField } from "../lib/form.js";
import { fixedChoices } from "../lib/help.js";
import { vmList } from "../lib/store.js";
import { toast } from "../lib/toasts.js";
import { tagField, tagsOf } from "../vms/labels.js";
import { writableTargetNames } from "./parts.js";
import { scheduleFields, scheduleOf } from "./schedule.js";

/** @typedef {import("./types.js").Job} Job */
/** @typedef {import("../lib/cli.js").Command} Command */
/** @typedef {import("../lib/dialog.js").Values} Values */

/** @type {("last" | "hourly" | "daily" | "weekly" | "monthly" | "yearly")[]} */
export const PERIODS = ["last", "hourly", "daily", "weekly", "monthly", "yearly"];
const SUMMARIES = { problems: "One for a run with problems", always: "One for each run", off: "One for each VM with a problem" };
const TEST_TIMEOUT = "300";
const USUAL_KEEP = { last: 0, hourly: 0, daily: 7, weekly: 4, monthly: 0, yearly: 0 };

const number = (/** @type {number} */ value) => ({ type: "number", min: 0, value: value ? String(value) : "" });

/** @param {Values} values @returns {Command} */
function addCommand(values) {
    const { name, target, copyTo, all, tags, verifyDays, summary } = values;
    const keep = Object.fromEntries(PERIODS.map((period) => [`keep-${period}`, values[period]]));
    const copyKeep = copyTo && values.ownKeep && Object.fromEntries(PERIODS.map((p) => [`copy-keep-${p}`, values[`copy-${p}`] || "0"]));
    const excluded = { exclude: picked(values, "except").join(), "exclude-tag": tagsOf(values.excludedTags).join() };
    const tests = Number(values.testDays) ? { "test-days": values.testDays, "test-timeout": values.testTimeout } : {};
    return {
        verb: "backups job add",
        args: [name.trim(), all ? "" : picked(values, "vm").join()].filter(Boolean),
        options: {
            target, "copy-to": copyTo, schedule: scheduleOf(values), all: Boolean(all), ...keep, ...tests, "verify-days": verifyDays,
            tag: all ? [] : tagsOf(tags), summary, ...copyKeep, ...excluded,
        },
    };
}

/** @param {string[]} names @param {string[]} others */
const without = (names, others) => names.filter((name) => !others.includes(name));

/** The options of `job set` for the job's VMs. Null: it has none for this change. @param {Values} values @param {Job} job */
function choiceOptions(values, job) {
    const all = Boolean(values.all);
    const tags = all ? [] : tagsOf(values.tags);
    const named = all ? [] : picked(values, "vm"), except = picked(values, "except");
    const joining = without(named, job.vms), leaving = without(job.vms, named);
    const excluded = without(except, job.excluded_vms), readmitted = without(job.excluded_vms, except);
    const common = { all, tag: !all && (tags.join() || "none"), "exclude-tag": tagsOf(values.excludedTags).join() || "none" };
    if (all) return { ...common, add: readmitted.join(), exclude: excluded.join() };
    // Beside tags, --exclude also keeps the tags from selecting the VM, and --add also names it.
    if (tags.length) return leaving.length || readmitted.length ? null : { ...common, add: joining.join(), exclude: excluded.join() };
    return job.all || job.tags.length ? null : { ...common, add: joining.join(), exclude: leaving.join() };
}

/** @param {Values} values @param {Job} [job] @returns {Command} */
function commandOf(values, job) {
    const choice = job && choiceOptions(values, job);
    if (!choice) return addCommand(values);
    const { target, copyTo, ownKeep, summary, verifyDays, testDays, testTimeout } = values;
    const keep = Object.fromEntries(PERIODS.map((p) => [`keep-${p}`, values[p] || "0"]));
    const copyKeep = copyTo &&
        (ownKeep ? Object.fromEntries(PERIODS.map((p) => [`copy-keep-${p}`, values[`copy-${p}`] || "0"])) : { "copy-keep-same": true });
    return {
        verb: "backups job set",
        args: [job.name],
        options: {
            target, "copy-to": copyTo || "none", schedule: scheduleOf(values), summary, ...choice, ...keep, ...copyKeep,
            "verify-days": verifyDays || "0", "test-days": testDays || "0", "test-timeout": testTimeout || TEST_TIMEOUT,
        },
    };
}

/**
 * The dates are of use before the job has a name, and the dry run of `job set` has none.
 * @param {Values} values @param {import("../lib/dry-run.js").DryRun} dryRun
 */
function nextRuns(values, dryRun) {
    const schedule = "days" in values && scheduleOf(values);
    const options = { schedule, all: true, target: values.target };
    return dryRun.aside(Boolean(schedule) && { verb: "backups job add", args: ["new"], options })?.next_runs;
}

/** @param {Values} values @param {Job} [job] */
function vmFields(values, job) {
    const names = (vmList().data?.vms ?? []).map(({ name }) => name).sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
    const { all, tags } = "name" in values ? values : { all: job?.all ?? true, tags: job?.tags.join() };
    const selects = Boolean(all || tags);
    return [
        checkField("all", "All VMs, also those that are added later", { checked: job?.all ?? true }),
        !all && h("div.job-vms", { key: "vms" },
            pickField("vm", "VMs", names, values, { ticked: job?.vms, arg: "VM" }),
            tagField("Tags", values, { value: job?.tags.join(", "), help: "Also the VMs with one of these, now or later." })),
        selects && h("div.job-vms", { key: "except" },
            pickField("except", "Except these VMs", names, values, { ticked: job?.excluded_vms, arg: "--exclude" }),
            textField("excludedTags", "Except these tags", { value: job?.excluded_tags.join(", "), arg: "--exclude-tag" })),
    ];
}

/** @param {Values} values @param {Job} [job] */
function retentionFields(values, job) {
    const keep = job?.keep ?? USUAL_KEEP;
    const copyKeep = job?.copy_keep ?? keep;
    const { copyTo, ownKeep } = "name" in values ? values : { copyTo: job?.copy_to, ownKeep: job?.copy_keep };
    return [
        h("div", { key: "keep" },
            h("div.fields.short", {}, PERIODS.map((p) => textField(p, `Keep ${p}`, { ...number(keep[p]), arg: `--keep-${p}` }))),
            h("small", {}, "A restore point stays if any of these numbers keeps it. If all are empty, every one stays.")),
        Boolean(copyTo) && checkField("ownKeep", "The backup copy has a retention of its own", { checked: Boolean(job?.copy_keep) }),
        Boolean(copyTo && ownKeep) && h("div.fields.short", { key: "copy-keep" },
            PERIODS.map((p) => textField(`copy-${p}`, `Copies: ${p}`, { ...number(copyKeep[p]), arg: `--copy-keep-${p}` }))),
    ];
}

/** @param {string[]} taken the names of all jobs @param {Job} [shown] */
export function editJob(taken, shown) {
    const title = shown ? `Edit backup job ${shown.name}` : "Add backup job";
    const summaries = () => fixedChoices("backups job add", "--summary", SUMMARIES);
    openEdit({
        title,
        label: shown ? "Save" : "Add",
        wide: true,
        of: shown,
        source: listed("backups jobs", "jobs", shown?.name),
        lists: { tags: ", ", excludedTags: ", " },
        body: (values, job, dryRun) => [
            h("div.fields.medium", {},
                textField("name", "Name", { required: true, value: job?.name, readonly: Boolean(job) }),
                selectField("target", "Target", writableTargetNames(), { value: job?.target }),
                writableTargetNames().length > 1 &&
                    selectField("copyTo", "Backup copy on", [["", "No backup copy"], ...writableTargetNames()], { value: job?.copy_to }),
                selectField("summary", "Alerts", summaries(), { value: job?.summary ?? "problems" })),
            scheduleFields(values, job, nextRuns(values, dryRun)),
            vmFields(values, job),
            retentionFields(values, job),
            h("div.fields", { key: "tests" },
                textField("verifyDays", "Verify every N days", number(job?.verify_days ?? 30)),
                textField("testDays", "Test boot every N days", number(job?.test_days ?? 0)),
                textField("testTimeout", "Seconds for a test boot", { ...number(job?.test_timeout_s ?? 0), placeholder: TEST_TIMEOUT })),
        ],
        command: commandOf,
        async submit(values, command) {
            // The command would replace that job.
            if (!shown && taken.includes(values.name.trim())) throw fieldError("name", "There is a job of that name already.");
            const answer = await submit(title, command);
            const next = answer.next_runs.length ? `Next runs: ${answer.next_runs.join(", ")}` : "";
            toast("ok", `Job ${values.name.trim()} ${answer.outcome}`, next);
        },
    });
}
