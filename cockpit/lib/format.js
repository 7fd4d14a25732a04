// SPDX-License-Identifier: GPL-2.0-or-later
// Numbers and times as text.

const DATE_TIME = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium", hourCycle: "h23" });
const NATURAL = new Intl.Collator(undefined, { numeric: true });
const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

/** @param {number} value */
function rounded(value) {
    return Number(value.toFixed(value < 100 ? 1 : 0));
}

/** @param {number | null} value null: not known */
export function bytes(value) {
    if (value === null) return "";
    const units = ["B", "KiB", "MiB", "GiB", "TiB"];
    const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
    return `${rounded(value / 1024 ** power)} ${units[power]}`;
}

/** @param {number} value in bytes a second */
export function rate(value) {
    return `${bytes(value)}/s`;
}

/** @param {number} value */
export function mib(value) {
    return value ? bytes(value * 2 ** 20) : "0";
}

/** A size as the CLI takes it, without rounding. @param {number} value in bytes @param {string} [zero] the word for no limit */
export function sizeWord(value, zero = "unlimited") {
    const power = [4, 3, 2, 1].find((candidate) => value % 1024 ** candidate === 0) ?? 0;
    return value ? `${value / 1024 ** power}${"BKMGT"[power]}` : zero;
}

/** @param {number} permille */
export function percent(permille) {
    return `${Math.round(permille / 10)}%`;
}

/** @param {number} ms */
export function duration(ms) {
    if (ms < 1000) return `${rounded(ms)} ms`;
    if (ms < 60000) return `${rounded(ms / 1000)} s`;
    const minutes = Math.floor(ms / 60000);
    if (minutes < 60) return `${minutes} min ${Math.floor(ms / 1000) % 60} s`;
    const hours = Math.floor(minutes / 60);
    return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** A duration in its largest unit. @param {number} ms */
export function age(ms) {
    const seconds = Math.max(0, Math.floor(ms / 1000));
    if (seconds < 60) return `${seconds} s`;
    if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
    return seconds < 2 * 86400 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
}

/** @param {number} wallMs */
export function dateTime(wallMs) {
    return DATE_TIME.format(wallMs);
}

/** The time, with the date unless it is today's. @param {number} wallMs */
export function moment(wallMs) {
    return new Date(wallMs).toDateString() === new Date().toDateString() ? TIME.format(wallMs) : dateTime(wallMs);
}

/**
 * "1 VM", "5,000 VMs"
 * @param {number} number
 * @param {string} noun
 */
export function count(number, noun) {
    return `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
}

/** Orders names as people count: vm2 before vm10. */
export const compareNames = NATURAL.compare;

/** @type {Record<string, string>} */
const SOURCES = { "token": "token", "local": "cluster user", "ldap-user": "directory", "user": "single sign-on" };

/**
 * The audit trail's "token:ci@host1" as "ci (token) on host1". The source stays, because namesakes of two sources are two users.
 * @param {string} user
 */
export function userText(user) {
    return user.replace(/^(token|local|ldap-user|user):(.+)@([\w-]+)$/,
        (_, source, name, host) => `${name} (${SOURCES[source]}) on ${host}`);
}

/**
 * Whether the text has every word of a search.
 * @param {string} text
 * @param {string} [search]
 */
export function matches(text, search = "") {
    return search.toLowerCase().split(/\s+/).every((word) => text.toLowerCase().includes(word));
}
