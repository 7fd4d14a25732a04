// SPDX-License-Identifier: GPL-2.0-or-later
// Puts an entry of the trash back into its own VM.
import { onSuccess, submit } from "../lib/actions.js";
import { run } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField } from "../lib/form.js";
import { dateTime } from "../lib/format.js";
import { may } from "../lib/store.js";
import { toast } from "../lib/toasts.js";
import { button } from "../lib/widgets.js";

/** @typedef {import("./parts.js").Entry} Entry */

/** Each closes the message that offers an entry, by its ID. @type {Map<string, () => void>} */
const offers = new Map();

/** @param {Entry} entry */
export function canUndo({ kind }) {
    return ["replaced", "reverted", "disk"].includes(kind) && may("trash restore");
}

/** @param {Entry} entry */
export function undo({ id, kind, vm, disks, wall_ms: when, was_running: ran }) {
    const title = `Undo: ${vm}`;
    const text = kind === "disk"
        ? `The VM gets its disk ${disks[0] ?? ""} back, with its settings.`
        : `The VM goes back to its state of ${dateTime(when)}. Its present state goes to the trash, so you can undo this, too.`;
    openDialog({
        title,
        label: "Undo",
        danger: kind !== "disk",
        body: () => [
            h("p", {}, text),
            checkField("stop", "If the VM runs, shut it down first"),
            checkField("start", "Start the VM afterwards", { checked: ran }),
        ],
        command: ({ stop, start }) =>
            ({ verb: "trash restore", args: [id], options: { swap: true, yes: true, stop: Boolean(stop), start: Boolean(start) } }),
        async submit(_, command) {
            offerUndo(title, await submit(title, command));
            offers.get(id)?.();
            offers.delete(id);
        },
    });
}

/**
 * When the command's operation has put a VM's former state into the trash, a message offers to undo it.
 * @param {string} title
 * @param {Parameters<typeof onSuccess>[0]} result of submit()
 */
export function offerUndo(title, result) {
    onSuccess(result, async ({ text }) => {
        /** @type {Entry[]} */
        const entries = await run({ verb: "trash list" }).then((trash) => trash.entries, () => []);
        const [entry] = entries.filter((e) => text.includes(e.id) && canUndo(e)).sort((a, b) => b.wall_ms - a.wall_ms);
        if (!entry) return;
        const view = [h("p", {}, "The former state is in the trash."), button("Undo", () => undo(entry))];
        offers.set(entry.id, toast("ok", `${title}: done`, view, true));
    });
}
