// SPDX-License-Identifier: GPL-2.0-or-later

/**
 * Wraps a function so that it runs again only when an argument differs from the previous call's.
 * @template {unknown[]} A
 * @template R
 * @param {(...args: A) => R} compute
 * @returns {(...args: A) => R}
 */
export function memo(compute) {
    /** @type {{args: A, result: R} | undefined} */
    let last;
    return (...args) => {
        if (!last || last.args.some((value, i) => value !== args[i])) last = { args, result: compute(...args) };
        return last.result;
    };
}
