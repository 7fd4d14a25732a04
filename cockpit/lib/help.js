// SPDX-License-Identifier: GPL-2.0-or-later
// The fixed choices of a command's words, options and settings, from `hvcluster help --json`.
import { run } from "./cli.js";
import { grantTerms, query } from "./store.js";

/** @typedef {{name?: string, form: string, choices: string[], help?: string, repeats?: boolean}} Typed */
/** @typedef {Record<"words" | "options" | "keys", Typed[]> & {max_words: number}} Help */

/** Whether a command has --dry-run. @type {Map<string, boolean>} */
const dryRuns = new Map();

/** Undefined until it has answered. @param {string} command @returns {Help | undefined} */
export function commandHelp(command) {
    return query({ verb: "help", args: command.split(" ") }, { everyMs: Infinity, onEvents: false }).data?.commands[0];
}

/** Whether this user can give the command --dry-run. @param {string} command */
export async function hasDryRun(command) {
    if (!dryRuns.has(command)) {
        /** @type {{commands: Help[]}} */
        const { commands: [{ options }] } = await run({ verb: "help", args: command.split(" ") }, true);
        dryRuns.set(command, options.some(({ name }) => name === "dry-run"));
    }
    return dryRuns.get(command) && (grantTerms(command)?.options.includes("dry-run") ?? true);
}

/**
 * Values with their labels. Empty until the help has answered. A value without a label stands for itself.
 * @param {string} command "nic add"
 * @param {string} arg as in the help: a word ("KIND"), an option ("--tls") or a setting ("model=")
 * @param {Record<string, string>} [labels]
 */
export function fixedChoices(command, arg, labels = {}) {
    const help = commandHelp(command);
    const typed = help?.options.find(({ name }) => `--${name}` === arg) ?? help?.keys.find(({ name }) => `${name}=` === arg)
        ?? help?.words.find(({ form }) => form === arg);
    return (typed?.choices ?? []).map((value) => [value, labels[value] ?? value]);
}
