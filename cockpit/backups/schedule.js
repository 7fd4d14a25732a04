// SPDX-License-Identifier: GPL-2.0-or-later
// A job's schedule as days, a time of day and a time zone. Any other calendar of systemd is typed.
// The command judges it, and tells its dates.
import { h } from "../lib/dom.js";
import { optionViews, selectField, textField } from "../lib/form.js";

/** @typedef {import("./types.js").Job} Job */
/** @typedef {import("../lib/dialog.js").Values} Values */

const OTHER = "other";
const HOURLY = "hourly";
const WEEKDAYS = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
/** What stands before the time in a calendar. */
const DAYS = [
    ["", "Every day"], ["Mon..Fri", "Monday to Friday"], ...WEEKDAYS.map((day) => [day.slice(0, 3), `Every ${day}`]),
    ["*-*-01", "On the first of each month"],
];
const ZONES = optionViews([...new Set(["UTC", ...Intl.supportedValuesOf("timeZone")])]);

/** With its zone, because a calendar without one would be in the zone of the host that saves it. @param {Job} job */
export function calendarOf({ schedule, keep }) {
    return schedule.includes(keep.time_zone) ? schedule : `${schedule} ${keep.time_zone}`;
}

/** @param {Job} job */
const withoutZone = ({ schedule, keep }) => schedule.replace(keep.time_zone, "").trim();

/** @param {Job} [job] */
function initialOf(job) {
    const bare = job ? withoutZone(job) : "02:30";
    const [, days = "", time] = /^(?:(\S+) )?(\d\d:\d\d)$/.exec(bare) ?? [];
    if (time && DAYS.some(([value]) => value === days)) return { days, time };
    return { days: bare === HOURLY ? HOURLY : OTHER, time: "02:30" };
}

/** @param {Values} values */
export function scheduleOf({ days, time = "", calendar = "", zone = "" }) {
    const when = days === OTHER ? [calendar] : [days, days === HOURLY ? "" : time];
    return [...when, zone].map((word) => word.trim()).filter(Boolean).join(" ");
}

/** @param {Values} values @param {Job | undefined} job @param {string[]} [dates] the next ones */
export function scheduleFields(values, job, dates = []) {
    const initial = initialOf(job);
    const { days = initial.days } = values;
    const choices = [...DAYS, [HOURLY, "Every hour"], [OTHER, "Other calendar…"]];
    const help = "A calendar of systemd: Mon,Thu 22:00";
    return h("div.fields", { key: "schedule" },
        selectField("days", "Schedule", choices, { value: initial.days }),
        days === OTHER && textField("calendar", "Calendar", { required: true, value: job && withoutZone(job), arg: "--schedule", help }),
        days !== OTHER && days !== HOURLY &&
            textField("time", "Time of day", { required: true, value: initial.time, placeholder: "02:30", arg: "--schedule" }),
        textField("zone", "Time zone", { value: job?.keep.time_zone, placeholder: "This host's", list: "time-zones" }),
        h("datalist", { key: "zones", id: "time-zones" }, ZONES),
        h("div.job-dates", { key: "dates", role: "status" }, h("strong", {}, "Next runs"), dates.map((date) => h("small", {}, date))));
}
