// SPDX-License-Identifier: GPL-2.0-or-later
// The dry run that follows a dialog's form. One runs at a time, after a pause in the typing.
import { CliError, run } from "./cli.js";
import { h, redraw } from "./dom.js";
import { problemOf } from "./problems.js";
import { alertBox, sentenceView } from "./widgets.js";

/** @typedef {import("./cli.js").Command} Command */
/** @typedef {import("./problems.js").Problem} Problem */

const TYPING_MS = 500;

/** @param {Command} command @returns {Command} */
export function asDryRun(command) {
    return { ...command, options: { ...command.options, "dry-run": true } };
}

export class DryRun {
    /** @type {Command | null} */
    wanted = null;
    /** The latest one that has ended. `answer` is the JSON, also of an error. @type {{command: Command, answer: any, error?: unknown}?} */
    latest = null;
    running = false;
    timer = 0;

    /** @param {Command | false | undefined} command */
    follow(command) {
        if (JSON.stringify(command || null) === JSON.stringify(this.wanted)) return;
        clearTimeout(this.timer);
        if (command) this.timer = setTimeout(() => this.ask(), this.wanted ? TYPING_MS : 0);
        else this.latest = null;
        this.wanted = command || null;
    }

    async ask() {
        const command = this.wanted;
        if (this.running || !command || this.isCurrent()) return;
        this.running = true;
        const result = await run(asDryRun(command)).then(
            (answer) => ({ answer }),
            (error) => ({ answer: (error instanceof CliError && error.answer) || {}, error }));
        this.running = false;
        this.latest = this.wanted && { command, ...result };
        redraw();
        this.ask();
    }

    /** Whether `latest` is about the form as it is now. */
    isCurrent() {
        return Boolean(this.wanted) && JSON.stringify(this.latest?.command) === JSON.stringify(this.wanted);
    }

    /** @param {...string} codes @returns {(Problem & {code: string})[]} */
    notices(...codes) {
        return (this.latest?.answer.notices ?? []).filter((/** @type {{code: string}} */ { code }) => codes.includes(code));
    }

    /** @returns {Problem[]} */
    problems() {
        const { command, error } = this.latest ?? {};
        return [...error ? [problemOf(error)] : [], ...this.notices("obstacle").map((obstacle) => ({ ...obstacle, command }))];
    }

    /** What the command would destroy, the defaults that it has chosen, and its warnings. */
    remarksView() {
        const lines = (/** @type {Problem[]} */ notices) => notices.map((notice) => h("p.lines", {}, sentenceView(notice)));
        /** @type {(Problem & {level: string, code: string})[]} */
        const all = this.latest?.answer.notices ?? [];
        const warnings = all.filter(({ level, code }) => level === "warning" && code !== "obstacle");
        return [
            this.notices("loss").length > 0 && h("div.dialog-loss", {}, lines(this.notices("loss"))),
            this.notices("understood").length > 0 && h("div.muted", {}, lines(this.notices("understood"))),
            warnings.length > 0 && alertBox("warning", "Before you go on", lines(warnings)),
        ];
    }
}
