// SPDX-License-Identifier: GPL-2.0-or-later
// The dry run that follows a dialog's form. One runs at a time, after a pause in the typing. effects.js shows its answer.
import { CliError, isUnknown, run } from "./cli.js";
import { redraw } from "./dom.js";
import { hasDryRun } from "./help.js";
import { problemOf } from "./problems.js";

/** @typedef {import("./cli.js").Command} Command */
/** @typedef {import("./problems.js").Problem} Problem */
/**
 * `answer` is the JSON, also of an error. `untried`: the command has no dry run.
 * @typedef {{command: Command, answer: any, error?: unknown, untried?: boolean}} Result
 */

const TYPING_MS = 500;
const MOST_COMMANDS = 8;

/** As a command's input, in place of a password on which the answer does not depend. */
export const STAND_IN = "only for the dry run";

/** Never rejects. @param {Command} command @returns {Promise<Result>} */
export async function tryCommand(command) {
    try {
        if (!await hasDryRun(command.verb)) return { command, answer: {}, untried: true };
        return { command, answer: await run({ ...command, options: { ...command.options, "dry-run": true } }) };
    } catch (error) {
        return { command, answer: (error instanceof CliError && error.answer) || {}, error };
    }
}

/** The results for several objects as one. @param {Result[]} results @param {number} total of commands @returns {Result} */
function joined(results, total) {
    if (total === 1) return results[0];
    const failures = results.filter(({ error }) => error)
        .map(({ error }) => ({ ...problemOf(error), error: undefined, code: isUnknown(error) ? "not-computed" : "obstacle" }));
    const rest = total > results.length ? [{ code: "not-computed", text: "Only the first of the selection were checked." }] : [];
    const all = (/** @type {string} */ key) => results.flatMap(({ answer }) => answer[key] ?? []);
    return { ...results[0], error: undefined, answer: { effects: all("effects"), notices: [...all("notices"), ...failures, ...rest] } };
}

export class DryRun {
    /** @type {Command[]} */
    wanted = [];
    /** Of `wanted` and the state that it is tried on. */
    key = "";
    /** The latest one that was still wanted when it ended. @type {(Result & {key: string})?} */
    latest = null;
    /** It waits for ask(), because it would send a secret. */
    onRequest = false;
    /** Nothing is tried, because the real command runs or the dialog has closed. */
    held = false;
    asked = false;
    timer = 0;
    /** @type {DryRun | undefined} */
    second;

    /** @param {number} [everyMs] repeats it @param {{end: Promise<unknown>}} [queue] */
    constructor(everyMs, queue = { end: Promise.resolve() }) {
        this.everyMs = everyMs;
        this.queue = queue;
    }

    /**
     * @param {Command | Command[] | false | undefined} commands
     * @param {{secret?: boolean, state?: unknown}} [terms] another `state` outdates the answer
     */
    follow(commands, { secret = false, state } = {}) {
        const wanted = commands ? [commands].flat() : [];
        const key = wanted.length ? JSON.stringify([wanted, state]) : "";
        if (this.held || key === this.key) return;
        clearTimeout(this.timer);
        this.onRequest = Boolean(key) && (secret || wanted.some(({ input }) => input?.trim() && input !== STAND_IN));
        if (!key || this.onRequest) this.latest = null;
        else this.timer = setTimeout(() => this.ask(), this.asked ? TYPING_MS : 0);
        if (this.onRequest) this.offer(key, wanted[0]);
        Object.assign(this, { wanted, key });
        redraw();
    }

    /** No check is offered that does not exist. @param {string} key @param {Command} command */
    async offer(key, command) {
        if (await hasDryRun(command.verb).catch(() => true) || key !== this.key) return;
        this.onRequest = false;
        this.latest = { command, answer: {}, untried: true, key };
        redraw();
    }

    ask() {
        const { key, wanted } = this;
        const isWanted = () => !this.held && key === this.key;
        this.onRequest = false;
        this.asked = true;
        this.queue.end = this.queue.end.then(async () => {
            const results = [];
            for (const command of wanted.slice(0, MOST_COMMANDS)) {
                if (isWanted()) results.push(await tryCommand(command));
            }
            if (!isWanted() || !results.length) return;
            this.latest = { ...joined(results, wanted.length), key };
            if (this.everyMs) this.timer = setTimeout(() => this.ask(), this.everyMs);
            redraw();
        });
    }

    /** @param {boolean} held */
    hold(held) {
        this.held = held;
        this.second?.hold(held);
        clearTimeout(this.timer);
        if (!held && !this.onRequest && !this.isCurrent()) this.ask();
    }

    /** The latest answer of a further dry run, for a preview that the dialog's own command lacks. @param {Command | false} command */
    aside(command) {
        if (!this.held) (this.second ??= new DryRun(undefined, this.queue)).follow(command);
        return this.second?.latest?.answer;
    }

    /** Whether `latest` is about the form as it is now. */
    isCurrent() {
        return this.latest?.key === this.key;
    }

    /** @param {...string} codes @returns {(Problem & {code: string})[]} */
    notices(...codes) {
        return (this.latest?.answer.notices ?? []).filter((/** @type {{code: string}} */ { code }) => codes.includes(code));
    }

    /** @returns {Problem[]} */
    problems() {
        const { command, error } = this.latest ?? {};
        const obstacles = this.notices("obstacle").map((obstacle) => ({ ...obstacle, command }));
        return error && !isUnknown(error) ? [problemOf(error), ...obstacles] : obstacles;
    }
}
