// SPDX-License-Identifier: GPL-2.0-or-later
// What the login screen and the screen Account share.
import { declaredError } from "../lib/cli.js";
import { errorBox } from "../lib/widgets.js";

/** The options of a field that has the focus at first. */
export const FOCUSED = { onmount: (/** @type {HTMLElement} */ input) => input.focus() };
export const PASSWORD = { type: "password", required: true, autocomplete: "current-password" };
export const CODE = { required: true, autocomplete: "one-time-code", help: "From your authenticator app, or one of your recovery codes." };

/** @param {SubmitEvent} event @returns {Record<string, string>} */
export function submitted(event) {
    event.preventDefault();
    const fields = new FormData(/** @type {HTMLFormElement} */ (event.target));
    return Object.fromEntries([...fields].map(([name, value]) => [name, String(value)]));
}

/** @param {string} title @param {RemoteError} failure */
export function failureBox(title, failure) {
    return errorBox(title, declaredError(failure));
}
