// SPDX-License-Identifier: GPL-2.0-or-later
// Settings of the cluster, for the cards that show their effect.
import { openEdit } from "./edit.js";
import { query } from "./store.js";

/**
 * @typedef {{key: string, value: string, preset: string, help: string, choices: string[], no_limit?: boolean,
 *   preset_no_limit?: boolean}} Setting
 */

/** @returns {import("./store.js").Answer<{settings: Setting[]}>} */
export function settingList() {
    return query({ verb: "settings" });
}

/** @param {Setting[]} settings @param {string} key */
const valueIn = (settings, key) => settings.find((item) => item.key === key)?.value;

/** Undefined until the cluster has answered, and for a setting that it does not know. @param {string} key */
export function setting(key) {
    return valueIn(settingList().data?.settings ?? [], key);
}

/**
 * @param {string} key
 * @param {string} title
 * @param {(value: string | undefined) => import("./dom.js").Child} body has a field "value"
 * @param {string | undefined} value the present one; undefined: the body proposes another
 */
export function changeSetting(key, title, body, value) {
    openEdit({
        title,
        label: "Save",
        of: value,
        source: { read: { verb: "settings" }, find: (/** @type {{settings: Setting[]}} */ { settings }) => valueIn(settings, key) },
        body: (_, present) => body(present),
        ready: (values) => Boolean(values.value?.trim()),
        command: (values) => ({ verb: "set", args: [key, values.value.trim()] }),
    });
}
