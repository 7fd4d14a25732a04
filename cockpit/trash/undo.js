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

/** The list waits for all hosts, and a silent one must not hold up a command for long. */
const READING_MS = 3000;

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
            await submitWithUndo(title, command);
            offers.get(id)?.();
            offers.delete(id);
        },
    });
}

/** @returns {Promise<Entry[] | null>} */
function readTrash() {
    return run({ verb: "trash list" }, true).then((trash) => trash.entries, () => null);
}

/**
 * Like submit(). When the command's operation has put a VM's former state into the trash, a message offers to undo it.
 * @param {string} title
 * @param {import("../lib/cli.js").Command} command
 */
export async function submitWithUndo(title, command) {
    const reading = readTrash();
    await Promise.race([reading, new Promise((resolve) => setTimeout(resolve, READING_MS))]);
    const result = await submit(title, command);
    onSuccess(result, async ({ vm }) => {
        const [before, after] = await Promise.all([reading, readTrash()]);
        const entry = before && after?.find((one) => one.vm === vm && canUndo(one) && !before.some(({ id }) => id === one.id));
        if (!entry) return;
        const view = [h("p", {}, "The former state is in the trash."), button("Undo", () => undo(entry))];
        offers.set(entry.id, toast("ok", `${title}: done`, view, true));
    });
    return result;
}
