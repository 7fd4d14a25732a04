// SPDX-License-Identifier: GPL-2.0-or-later
// What a dialog makes sure of between the click on its button and its command, since the cluster may have changed while it was open.
import { submit } from "./actions.js";
import { CliError, run } from "./cli.js";

/** @typedef {import("./cli.js").Command} Command */
/** @typedef {import("./dialog.js").OpenDialog} OpenDialog */
/** @typedef {import("./dialog.js").Subject} Subject */
/** @typedef {import("./dialog.js").Values} Values */

/**
 * A dialog with a password field may make the cluster send that password, or a stored one, to an address that is only half typed.
 * @param {OpenDialog} dialog
 */
export function termsOf({ check, form, edit }) {
    return { secret: !check && Boolean(form?.querySelector("[type=password]")), state: edit?.present.values };
}

/** @param {OpenDialog} dialog @param {Command | Command[] | false | undefined} commands @param {Values} values */
export function completed({ added }, commands, values) {
    return [commands || []].flat().map((command) => added.complete(command, values));
}

/** @param {Subject[]} subjects */
async function requireSubjects(subjects) {
    for (const { read, lost } of subjects) {
        const [first] = lost(await run(read, true));
        if (!first) continue;
        throw new CliError("NOT_FOUND", `${first} was changed, renamed or removed meanwhile. Close this dialog, and look again.`);
    }
}

/** Resolves to the reason for which the dialog has to ask first, or to "". @param {OpenDialog} dialog @param {Values} values */
export async function send(dialog, values) {
    const { edit, check, dryRun } = dialog;
    if (edit && !await edit.maySave(values)) return "Somebody else has changed the same meanwhile.";
    const command = /** @type {Command | false} */ (dialog.command?.(values));
    if (command === false) return "";
    const hasNews = await dryRun.findsUnseenHarm(completed(dialog, check ? check(values, true) : command, values), termsOf(dialog));
    await requireSubjects(dialog.subjects ?? []);
    if (hasNews) {
        dialog.unseen = dryRun.key;
        return dryRun.unanswered ? "Its effects could not be checked." : "It has effects that were not shown.";
    }
    await (dialog.submit ? dialog.submit(values, command) : submit(dialog.title, command));
    return "";
}
