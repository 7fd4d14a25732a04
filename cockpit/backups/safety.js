// SPDX-License-Identifier: GPL-2.0-or-later
// Targets against an attack: whether they are safe, a view of a date, and a new password.
import { submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, selectField, textField } from "../lib/form.js";
import { dateTime } from "../lib/format.js";
import { may } from "../lib/store.js";
import { toast } from "../lib/toasts.js";
import { badge, button, card, iconText, prose } from "../lib/widgets.js";
import { targetNames } from "./parts.js";

/** @typedef {import("./types.js").Target} Target */
/** @typedef {{name: string, safety: "safe" | "unsafe" | "unknown", text: string, fix: string}} Safety */
/** @typedef {import("../lib/dialog.js").Values} Values */

const LETTERS = "23456789abcdefghijkmnpqrstuvwxyz";
export const SECRET = { type: "password", autocomplete: "new-password", required: true };

/** @type {Record<Safety["safety"], [import("../lib/widgets.js").Tone, string]>} */
const VERDICTS = { safe: ["ok", "safe"], unsafe: ["info", "not safe"], unknown: ["info", "not known to be safe"] };

/** As the CLI's. The page shows a password before any target has it, so a connection that breaks cannot lose it. */
export function newPassword() {
    const group = () => Array.from(crypto.getRandomValues(new Uint8Array(4)), (byte) => LETTERS[byte % LETTERS.length]).join("");
    return Array.from({ length: 7 }, group).join("-");
}

/** @param {Values} values @param {string} made @param {string} own the words for a password that is typed */
export function passwordFields(values, made, own) {
    const help = "It is shown only now. When the hosts are lost, nobody can read the backups without it.";
    return [
        selectField("source", "Encryption", [["new", "With a new password"], ["own", own]]),
        values.source === "own" ? textField("password", "Password", SECRET) : [
            textField("made", "New password", { value: made, readonly: true, help }),
            checkField("stored", "I have stored the password outside the cluster"),
        ],
    ];
}

/** @param {Safety} safety */
function heading({ name, safety }) {
    return `${name} is ${VERDICTS[safety][1]} from a host that was broken into`;
}

/** @param {Safety} safety */
function reason({ text, fix }) {
    return prose(fix ? `${text}. Next: ${fix}.` : `${text}.`);
}

/** @param {Safety[]} targets */
export function safetyCard(targets) {
    return targets.length > 0 && card("Backup targets", h("ul.list", {}, targets.map((target) =>
        h("li", {}, iconText(VERDICTS[target.safety][0], heading(target)), h("p.muted", {}, reason(target))))));
}

/** @param {{safety: Safety | null}} added the answer of `target add` */
export function tellSafety({ safety }) {
    if (safety) toast(VERDICTS[safety.safety][0], heading(safety), reason(safety));
}

/** @param {Target} target */
export function targetBadges({ as_of_wall_ms: date, password_changing: changing }) {
    return [
        date > 0 && h("div", {}, badge("info", `read-only, as of ${dateTime(date)}`)),
        changing && h("div", {}, badge("warning", "the change of its password is not finished")),
    ];
}

/** @param {string} name @param {string} [password] none finishes a change that has begun */
function passwordCommand(name, password) {
    const given = password === undefined ? {} : { options: { "password-file": "-" }, input: `${password}\n` };
    return { verb: "backups target password", args: [name], ...given };
}

/** @param {string} title @param {string} name @param {import("../lib/cli.js").Command} command */
async function sendPassword(title, name, command) {
    const { not_undone: rest } = await submit(title, command);
    toast("warning", `Target ${name} has its new password`, rest.map((/** @type {string} */ text) => h("p", {}, prose(text))));
}

/** @param {Target} target */
function changePassword({ name }) {
    const title = `Change the password of ${name}`;
    const made = newPassword();
    openDialog({
        title,
        label: "Change",
        body: (values) => passwordFields(values, made, "With my password"),
        ready: (values) => values.source === "own" || Boolean(values.stored),
        command: (values) => passwordCommand(name, values.source === "own" ? values.password : made),
        submit: (_, command) => sendPassword(title, name, command),
    });
}

/** @param {Target} target */
function finishChange({ name }) {
    const title = `Finish the change of the password of ${name}`;
    openDialog({
        title,
        label: "Finish",
        body: () => h("p", {}, "Afterwards only the password with which the change began opens the backups."),
        command: () => passwordCommand(name),
        submit: (_, command) => sendPassword(title, name, command),
    });
}

/** The items of a target's menu. @param {Target} target */
export function passwordItems(target) {
    if (!may("backups target password") || target.as_of_wall_ms) return [];
    return [
        target.password_changing && { label: "Finish the change of the password", run: () => finishChange(target) },
        { label: "Change password", run: () => changePassword(target) },
    ];
}

function addView() {
    const title = "Read a bucket as of a date";
    openDialog({
        title,
        label: "Add",
        body: () => [
            textField("name", "Name", { required: true, help: "One that no target of the cluster has or had." }),
            textField("location", "Location", { required: true, help: "s3:https://HOST/BUCKET. Nothing is written there." }),
            textField("date", "Date",
                { arg: "--as-of", required: true, help: "Before the damage, in the host's time: 2026-11-05T14:30, or 2h." }),
            textField("keyId", "Access key", { required: true }),
            textField("secretKey", "Secret key", SECRET),
            textField("region", "Region", { placeholder: "us-east-1" }),
            textField("password", "Password at that date", SECRET),
        ],
        ready: ({ name = "" }) => !targetNames().includes(name.trim()),
        command({ name, location, date, keyId, secretKey, region, password }) {
            const key = { region: region.trim(), "key-id": keyId.trim(), "secret-key-file": "-" };
            return {
                verb: "backups target add",
                args: [name.trim(), location.trim()],
                options: { "as-of": date.trim(), ...key, "password-file": "-" },
                input: `${password}\n${secretKey}\n`,
            };
        },
        submit: (_, command) => submit(title, command).then(tellSafety),
    });
}

export function viewButton() {
    return may("backups target add") && button("Read a bucket as of a date", addView);
}
