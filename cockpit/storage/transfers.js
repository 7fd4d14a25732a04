// SPDX-License-Identifier: GPL-2.0-or-later
// Uploads and downloads of images: `image add`, which lasts only while the page is open.
import { showNotices } from "../lib/actions.js";
import { progressView } from "../frame/tasks.js";
import { CliError, connection, errorOf, spawn } from "../lib/cli.js";
import { h, redraw } from "../lib/dom.js";
import { bytes } from "../lib/format.js";
import { refresh } from "../lib/store.js";
import { toast } from "../lib/toasts.js";
import { button } from "../lib/widgets.js";

/** @typedef {import("./types.js").Image} Image */

const PIECE_BYTES = 2 ** 20;
/** Cockpit buffers without a limit, so no more than this is sent beyond what the command has reported as written. */
const AHEAD_BYTES = 8 * PIECE_BYTES;

/** @type {Set<Transfer>} */
export const transfers = new Set();
let lastKey = 0;

addEventListener("beforeunload", (event) => transfers.size > 0 && event.preventDefault());

export class Transfer {
    key = ++lastKey;
    /** Null until the command has accepted the image's name and size. @type {{bytes: number, total_bytes: number} | null} */
    progress = null;
    cancelled = false;
    /** The latest line of the output that is no progress. */
    answer = "";
    /** @type {CliError | null} */
    unreadable = null;
    wake = () => {};

    /**
     * @param {File | string} source a URL as a string
     * @param {{storage?: string, name?: string, checksum?: string}} [options]
     */
    constructor(source, options = {}) {
        if (connection.lost) throw new CliError("NOT_SENT", "There is no connection to the host.");
        const file = typeof source === "string" ? null : source;
        const name = options.name || file?.name;
        this.title = name ?? String(source).split(/[?#]/)[0].split("/").pop() ?? "";
        /** @type {CockpitProcess<Uint8Array>} */
        this.process = spawn({
            verb: "image add",
            args: [file ? "-" : String(source)],
            options: { ...options, name, size: file?.size || undefined, progress: true },
        }, { binary: true });
        transfers.add(this);
        /** Resolves to null after a cancel. */
        this.result = this.follow();
        if (file) this.send(file);
    }

    /** @returns {Promise<Image | null>} */
    async follow() {
        const decoder = new TextDecoder();
        let rest = "";
        this.process.stream((chunk) => {
            const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
            rest = lines.pop() ?? "";
            for (const line of lines) {
                if (line.startsWith('{"progress"')) this.progress = JSON.parse(line).progress;
                else this.answer = line;
            }
            this.wake();
            redraw();
        });
        /** @type {CockpitFailure | null} */
        const failure = await new Promise((resolve) => this.process.done(() => resolve(null)).fail(resolve));
        transfers.delete(this);
        this.wake();
        refresh();
        redraw();
        if (failure && this.cancelled) return null;
        if (failure) throw this.unreadable ?? errorOf(failure, this.answer);
        const { image, notices } = JSON.parse(this.answer);
        toast("ok", `${image.id} was added`);
        showNotices(image.id, notices);
        return image;
    }

    /** @param {File} file */
    async send(file) {
        try {
            for (let sent = 0; sent < file.size; sent += PIECE_BYTES) {
                const piece = new Uint8Array(await file.slice(sent, sent + PIECE_BYTES).arrayBuffer());
                while (transfers.has(this) && (!this.progress || sent - this.progress.bytes >= AHEAD_BYTES)) await this.news();
                if (!transfers.has(this)) return;
                this.process.input(piece, true);
            }
            this.process.input(null);
        } catch {
            this.unreadable = new CliError("IO", `The browser cannot read ${file.name}. Was it changed or moved?`);
            this.process.close("terminated");
        }
    }

    /** @returns {Promise<void>} */
    news() {
        return new Promise((resolve) => (this.wake = resolve));
    }

    cancel() {
        this.cancelled = true;
        this.process.close("cancelled");
    }

    view() {
        const { bytes: done = 0, total_bytes: total = 0 } = this.progress ?? {};
        return transfers.has(this) && h("div.transfer", { key: this.key },
            h("strong", {}, this.title),
            progressView({ title: this.title, done: 0, total: 0, permille: total && 1000 * done / total }),
            h("span.muted", {}, total ? `${bytes(done)} of ${bytes(total)}` : done > 0 && bytes(done)),
            button("Cancel", () => this.cancel(), "link", { "aria-label": `Cancel ${this.title}` }));
    }
}
