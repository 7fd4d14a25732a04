// SPDX-License-Identifier: GPL-2.0-or-later
// The next step that an answer advises (cli/output/advice.h), as a button or a link.
import { openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { pageOfCommand } from "./hints.js";
import { may } from "./store.js";
import { button } from "./widgets.js";

/** @typedef {import("./cli.js").Command} Command */
/** @typedef {Required<Omit<Command, "input">> & {effect: "shows" | "changes" | "dangerous"}} Advice */
/** @typedef {(title: string, command: Command) => Promise<unknown>} Submit */

/** Advice has no word that a shell would need quoted. @param {Advice} advice */
function commandLine({ verb, args, options }) {
    const flags = Object.entries(options).map(([name, value]) => (value === true ? `--${name}` : `--${name} ${value}`));
    return ["hvcluster", verb, ...args, ...flags].join(" ");
}

/** @param {Advice} advice @param {Submit} submit */
function ask(advice, submit) {
    const title = [advice.verb, ...advice.args].join(" ");
    openDialog({
        title: "Run this command?",
        label: "Run",
        body: () => h("p", {}, h("code", {}, commandLine(advice))),
        command: () => advice,
        submit: () => submit(title, advice),
    });
}

/**
 * A dangerous command gets no button, because its own dialog names the loss.
 * @param {Advice | null | undefined} advice
 * @param {Submit} submit
 */
export function adviceView(advice, submit) {
    if (advice?.effect === "changes" && may(advice.verb)) return h("p", {}, button(`Run ${advice.verb}…`, () => ask(advice, submit)));
    const address = advice?.effect === "shows" && pageOfCommand(advice);
    return address && h("p", {}, h("a", { href: address }, "Open its page"));
}
