// SPDX-License-Identifier: GPL-2.0-or-later
// Commands that change the cluster, and how their results reach the user.
import { offerable } from "./added-options.js";
import { adviceView } from "./advice.js";
import { CliError, outcome, run } from "./cli.js";
import { isDialogOpen, openDialog, submittedFields, withAddedOptions } from "./dialog.js";
import { h } from "./dom.js";
import { tryCommand } from "./dry-run.js";
import { hasGraveSideEffect } from "./effects.js";
import { textField } from "./form.js";
import { partsView } from "./hints.js";
import { refresh } from "./store.js";
import { toast } from "./toasts.js";
import { errorText, prose, sentenceView } from "./widgets.js";

/** @typedef {import("./cli.js").Command} Command */
/** @typedef {import("./hints.js").Part} Part */
/** @typedef {import("./advice.js").Advice} Advice */
/** @typedef {{level: string, code: string, text: string, advice: Advice | null, vm?: string, parts?: Part[]}} Notice */

const POLL_MS = 1000;
/** An action without a dialog waits so long for its dry run. After that its message tells the effects. */
const TRIAL_MS = 3000;
/** The numbers of proto/rc.h are part of the JSON, and never change. */
export const RC_CANCELLED = 19;

/** The titles of the running operations that this page has started, by id. @type {Map<number, string>} */
const watched = new Map();
/** Who waits for the success of such an operation. @type {Map<number, (operation: import("./types.js").Operation) => void>} */
const followers = new Map();

/** @param {number} id */
function forget(id) {
    watched.delete(id);
    followers.delete(id);
}

/** Operations are polled one after the other, because a `--wait` for each would use up the user's connections to clusterd. */
async function pollOperations() {
    for (const [id, title] of watched) {
        try {
            /** @type {import("./types.js").Operation} */
            const operation = await run({ verb: "op show", args: [String(id)] });
            if (!operation.ended) continue;
            if (!operation.rc) followers.get(id)?.(operation);
            forget(id);
            const failure = operation.point_made ? "backed up, but the check afterwards did not pass" : "failed";
            if (operation.rc && operation.rc !== RC_CANCELLED) toast("error", `${title}: ${failure}`, prose(operation.text));
            else if (operation.warns) toast("warning", title, prose(operation.text));
        } catch (error) {
            const { code } = /** @type {import("./cli.js").CliError} */ (error);
            if (code === "TRY_AGAIN") continue;     // an archive is silent, which need not concern the other operations
            if (code !== "NOT_FOUND") break;
            forget(id);
        }
    }
    setTimeout(pollOperations, POLL_MS * Math.max(1, watched.size / 4));
}
pollOperations();

/** One toast with an answer's warnings, and its notes that name a default or a next step. @param {string} title @param {Notice[]} all */
export function showNotices(title, all) {
    const notices = all.filter(({ level, code, advice }) => level === "warning" || code === "understood" || advice);
    if (!notices.length) return;
    const warns = notices.some(({ level }) => level === "warning");
    const fieldOf = submittedFields()?.fieldOf;
    // Advice has a button or a link of its own.
    const views = notices.map(({ vm, text, advice, parts }) => h("div", {},
        h("p.lines", {}, vm && `${vm}: `, parts && advice ? partsView(parts, fieldOf) : sentenceView({ text, parts }, fieldOf)),
        adviceView(advice, submit)));
    toast(warns ? "warning" : "info", title, h("div.notices", {}, views), notices.some(({ advice }) => advice));
}

/**
 * Runs a command, and rejects if it is refused. Its notices, and a later failure of its operation, are shown as toasts.
 * @param {string} title as "Drain host1"
 * @param {Command} command
 * @param {(title: string, notices: Notice[]) => void} [onNotices] for a caller that collects those of many commands
 * @returns {Promise<any>}
 */
export async function submit(title, command, onNotices = showNotices) {
    try {
        const result = await run(withAddedOptions(command)).finally(refresh);
        onNotices(title, result.notices ?? []);
        if (result.op && !result.operation) watched.set(result.op, title);
        return result;
    } catch (error) {
        if (error instanceof CliError && error.answer) {
            onNotices(title, error.answer.notices ?? []);
            const { advice } = error.answer.error;
            if (advice?.effect === "changes") error.adviceView = () => adviceView(advice, submit);
        }
        throw error;
    }
}

/**
 * Calls `then` if the command's operation ends well.
 * @param {{op?: number, operation?: import("./types.js").Operation}} result of submit()
 * @param {(operation: import("./types.js").Operation) => void} then
 */
export function onSuccess({ op, operation }, then) {
    if (operation) then(operation);
    else if (op) followers.set(op, then);
}

/** @param {Command} command */
async function needsConsent(command) {
    /** @type {import("./dry-run.js").Result | undefined} */
    const tried = await Promise.race([tryCommand(command), new Promise((resolve) => setTimeout(resolve, TRIAL_MS))]);
    return hasGraveSideEffect(tried?.answer ?? {});
}

/**
 * Like submit(), but shows a refusal as a toast and then resolves to null. A dialog opens instead if an option would overcome the
 * refusal, or if the command would stop a further VM or open a port.
 * @param {string} title
 * @param {Command} command
 * @param {string} [success] a toast, if the page would show no change
 */
export async function act(title, command, success) {
    const dialog = { title, danger: true, body: () => null, command: () => command };
    if (!isDialogOpen() && await needsConsent(command) && !isDialogOpen()) {
        openDialog({ ...dialog, label: "Go on" });
        return null;
    }
    try {
        const result = await submit(title, command);
        if (success) toast("ok", success);
        return result;
    } catch (error) {
        if (error instanceof CliError && offerable(command.verb, error.answer?.error.remedies).length && !isDialogOpen()) {
            openDialog({ ...dialog, label: "Try again" }, error);
        } else {
            toast("error", `${title}: ${outcome(error).toLowerCase()}`, errorText(error));
        }
        return null;
    }
}

/**
 * Asks before a destructive command. `text` names the consequence; `typed` is a name that the user must type.
 * @param {{title: string, text: import("./dom.js").Child, label: string, command: Command, typed?: string,
 *   subjects?: import("./dialog.js").Subject[]}} question
 */
export function confirmAction({ title, text, label, command, typed, subjects }) {
    openDialog({
        title,
        label,
        subjects,
        danger: true,
        body: () => [h("p", {}, text), typed && textField("typed", `Type ${typed} to confirm`)],
        ready: (values) => !typed || values.typed?.trim() === typed,
        command: () => command,
    });
}
