// SPDX-License-Identifier: GPL-2.0-or-later
// The files of a point. One `backups files --stdin` lists all folders, since opening a point boots a small VM.
import { CliError, declaredError, errorOf, followLines, spawn } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h, redraw } from "../lib/dom.js";
import { checkField, textField } from "../lib/form.js";
import { bytes, count, dateTime, matches } from "../lib/format.js";
import { table } from "../lib/table.js";
import { alertBox, button, empty, errorBox, spinner } from "../lib/widgets.js";

/** @typedef {import("./types.js").Point} Point */
/** @typedef {import("./types.js").GuestFile} GuestFile */

const MOST_ROWS = 300;
/** The browser gets a file only when it is whole, so the page holds it until then. */
const MOST_BYTES = 2 ** 31;
const SAVE_MS = 60000;

/** @param {string} folder @param {string} name */
function pathIn(folder, name) {
    return `${folder === "/" ? "" : folder}/${name}`;
}

/** @param {Blob[]} pieces @param {string} name */
function save(pieces, name) {
    const href = URL.createObjectURL(new Blob(pieces, { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), SAVE_MS);
}

class Session {
    /** @type {CockpitProcess | null} */
    process = null;
    /** @type {import("./types.js").Listing | null} */
    listing = null;
    /** @type {{name: string, bytes: number, process: CockpitProcess<Uint8Array<ArrayBuffer>>} | null} */
    download = null;
    /** @type {unknown} */
    error = null;
    /** The path whose listing is awaited. */
    asked = "";
    byFilesystem = false;

    /** @param {Point} point */
    constructor(point) {
        this.point = point;
    }

    /** @param {string} verb @param {string} path @param {import("../lib/cli.js").Command["options"]} options */
    command(verb, path, options) {
        const { uuid, id, target } = this.point;
        return { verb, args: [uuid, path], options: { target, point: id, "by-filesystem": this.byFilesystem, ...options } };
    }

    /** @param {string} path */
    list(path) {
        this.asked = path;
        this.error = null;
        redraw();
        if (this.process) {
            this.process.input(`${path}\n`, true);
            return;
        }
        const process = followLines(this.command("backups files", path, { stdin: true }),
            (line) => this.process === process && this.onLine(line));
        this.process = process;
        process.fail((failure) => this.process === process && this.fail(errorOf(failure)));
    }

    /** A link may lead to a file. @param {any} line */
    onLine(line) {
        if (line.error) this.fail(declaredError(line.error));
        else if (line.file.type === "folder") this.listing = line;
        else this.fetch(this.asked, line.file);
        this.asked = "";
        redraw();
    }

    /** After other errors the next click opens the point again. @param {CliError} error */
    fail(error) {
        if (error.code !== "NOT_FOUND" || !this.listing) this.endListing();
        this.error = error;
        this.asked = "";
        redraw();
    }

    /** @param {string} path @param {GuestFile} file */
    fetch(path, file) {
        const name = (path.split("/").pop() || this.point.vm) + (file.type === "folder" ? ".tar" : "");
        const extract = `hvcluster backups extract ${this.point.vm} PATH --point ${this.point.id} --to FILE`;
        const tooLarge = new CliError("TOO_LARGE", `The page downloads up to ${bytes(MOST_BYTES)}; '${extract}' has no such limit.`,
            "choose “Restore as a copy”, and take the file from that VM");
        this.error = file.bytes > MOST_BYTES ? tooLarge : null;
        if (this.error) return;
        /** @type {Blob[]} */
        const pieces = [];
        /** @type {CockpitProcess<Uint8Array<ArrayBuffer>>} */
        const process = spawn(this.command("backups extract", path, { json: false, to: "-" }), { binary: true, batch: 2 ** 18 });
        const download = { name, bytes: 0, process };
        this.download = download;
        process.stream((chunk) => {
            pieces.push(new Blob([chunk]));
            download.bytes += chunk.length;
            if (download.bytes > MOST_BYTES) this.endDownload(tooLarge);
            redraw();
        });
        process.done(() => {
            if (this.download !== download) return;
            save(pieces, name);
            this.endDownload();
        });
        process.fail((failure) => this.download === download && this.endDownload(errorOf(failure)));
    }

    /** @param {unknown} [error] */
    endDownload(error) {
        const { download } = this;
        this.download = null;
        this.error = error;
        download?.process.close("cancelled");
        redraw();
    }

    endListing() {
        const { process } = this;
        this.process = null;
        process?.close("cancelled");
    }

    /** Returns the function that ends the session. @param {boolean} byFilesystem */
    open(byFilesystem) {
        Object.assign(this, { byFilesystem, listing: null });
        this.list("/");
        return () => {
            this.endListing();
            this.endDownload();
        };
    }
}

/** @param {Session} session @param {string} folder @returns {import("../lib/table.js").Column<GuestFile>[]} */
function columnsOf(session, folder) {
    const disabled = Boolean(session.asked || session.download);
    const nameCell = (/** @type {GuestFile} */ { name, type, link }) => [
        type === "folder" || type === "link" ? button(name, () => session.list(pathIn(folder, name)), "link", { disabled }) : name,
        link && h("span.muted", {}, ` → ${link}`),
    ];
    const downloadCell = (/** @type {GuestFile} */ file) => (file.type === "file" || file.type === "folder") &&
        button("Download", () => session.fetch(pathIn(folder, file.name), file), "link",
            { disabled, "aria-label": `Download ${file.name}` });
    return [
        { title: "Name", sort: ({ name }) => name, cell: nameCell },
        { title: "Type", class: "wide-only", sort: ({ type }) => type, cell: ({ type }) => type },
        { title: "Size", class: "number", sort: (file) => file.bytes, cell: (file) => file.type === "file" && bytes(file.bytes) },
        { title: "Changed", sort: (file) => file.time_s, cell: (file) => file.time_s > 0 && dateTime(file.time_s * 1000) },
        { title: "Actions", class: "actions", cell: downloadCell },
    ];
}

/** @param {Session} session @param {import("./types.js").Listing} listing @param {string} [search] */
function folderView(session, { file: { name: folder }, entries, notes }, search) {
    const parts = folder.split("/").filter(Boolean);
    const disabled = Boolean(session.asked || session.download);
    const rows = entries.filter(({ name }) => matches(name, search));
    return h("div.stack", { key: folder },
        notes.length > 0 && alertBox("info", "Not all file systems are shown", notes.map((note) => h("p", {}, note))),
        h("nav.row", { "aria-label": "Folder" }, ["/", ...parts].map((part, i) =>
            button(part, () => session.list(`/${parts.slice(0, i).join("/")}`), "link", { disabled }))),
        textField("search", "Search this folder"),
        table({ label: "Files", columns: columnsOf(session, folder), rows, key: ({ name }) => name, limit: MOST_ROWS, empty: "No files." }),
        rows.length > MOST_ROWS && h("p.muted", {}, `And ${count(rows.length - MOST_ROWS, "more file")}; the search finds them.`));
}

/** @param {Session} session @param {import("../lib/dialog.js").Values} values */
function sessionView(session, { filesystems, search }) {
    const { listing, download, error, asked } = session;
    return [
        checkField("filesystems", "By file system", { help: "Also shows those that the guest's own tree lacks, such as Windows' D:." }),
        Boolean(error) && errorBox("Not read", error),
        download && h("div.row", { role: "status" }, spinner(), `Fetching ${download.name}: ${bytes(download.bytes)}`,
            button("Stop", () => session.endDownload(), "link")),
        asked && empty(spinner(), listing ? " Reading…" : " Opening the restore point…"),
        h("div", { key: Boolean(filesystems), onmount: () => session.open(Boolean(filesystems)) },
            listing && folderView(session, listing, search)),
    ];
}

/** @param {Point} point */
export function browseFiles(point) {
    const session = new Session(point);
    const title = `Files of ${point.vm} from ${dateTime(point.time_s * 1000)}`;
    openDialog({ title, wide: true, body: (values) => sessionView(session, values) });
}
