// SPDX-License-Identifier: GPL-2.0-or-later
// The dry run that follows a dialog's form. One runs at a time, after a pause in the typing. effects.js shows its answer.
import { CliError, isUnknown, run } from "./cli.js";
import { redraw } from "./dom.js";
import { hasUnseenHarm } from "./effects.js";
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
/** The button waits so long for its dry run. A cluster in trouble must still take commands, at a second click. */
const RECHECK_MS = 10000;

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

/** @param {Command[]} commands @param {() => boolean} isWanted @returns {Promise<Result?>} null if none was tried */
async function tryAll(commands, isWanted) {
    const results = [];
    for (const command of commands.slice(0, MOST_COMMANDS)) {
        if (isWanted()) results.push(await tryCommand(command));
    }
    return results.length ? joined(results, commands.length) : null;
}

/** @param {Command[]} commands */
const hasSecret = (commands) => commands.some(({ input }) => input?.trim() && input !== STAND_IN);

/** @param {Result} result */
const isAccepted = ({ error, answer }) => !error && !answer.refusal;

export class DryRun {
    /** @type {Command[]} */
    wanted = [];
    /** Of `wanted` and the state that it is tried on. */
    key = "";
    /** The latest one that was still wanted when it ended. @type {(Result & {key: string, wanted?: Command[]})?} */
    latest = null;
    /** The key whose repetition at the button got no answer in time. */
    unanswered = "";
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
        this.onRequest = Boolean(key) && (secret || hasSecret(wanted));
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
            const result = await tryAll(wanted, isWanted);
            if (!isWanted() || !result) return;
            this.latest = { ...result, key, wanted };
            if (this.everyMs) this.timer = setTimeout(() => this.ask(), this.everyMs);
            redraw();
        });
    }

    /**
     * Tries once more at the button, since the cluster may have changed, or the user was faster than the answer. True: `latest` now has
     * a harm that was not shown, or the answer is late for the first time. A refusal is left to the real command. No secret is sent
     * twice, because wrong ones are counted.
     * @param {Command[]} wanted
     * @param {{secret?: boolean, state?: unknown}} terms as for follow()
     */
    async findsUnseenHarm(wanted, { secret = false, state }) {
        if (secret || hasSecret(wanted)) return false;
        const shown = this.latest;
        const end = Date.now() + RECHECK_MS;
        /** @type {Result | null | undefined} */
        const fresh = await Promise.race([tryAll(wanted, () => Date.now() < end), new Promise((done) => setTimeout(done, RECHECK_MS))]);
        const key = JSON.stringify([wanted, state]);
        if (fresh === undefined && this.unanswered !== key) {
            Object.assign(this, { wanted, key, unanswered: key });
            return true;
        }
        this.unanswered = "";
        if (!fresh) return false;
        Object.assign(this, { wanted, key, latest: { ...fresh, key, wanted } });
        const isSameCommand = shown !== null && isAccepted(shown) && JSON.stringify(shown.wanted) === JSON.stringify(wanted);
        return isAccepted(fresh) && hasUnseenHarm(fresh.answer, shown?.answer ?? {}, isSameCommand);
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
