// SPDX-License-Identifier: GPL-2.0-or-later
// The serial console: `vm console --json`, which follows the VM to other hosts by itself.
import { declaredError, errorOf, followLines } from "../../lib/cli.js";
import { h, redraw } from "../../lib/dom.js";
import { permitted } from "../../lib/store.js";
import { badge, button, card, empty, errorBox } from "../../lib/widgets.js";
import { loadEmulator, TerminalView } from "../terminal.js";

/** Keys that phones lack. */
const KEYS = { Esc: "\x1b", Tab: "\t", "Ctrl-C": "\x03", "Ctrl-D": "\x04", Up: "\x1b[A", Down: "\x1b[B" };
/** Ctrl-] would end the command. */
const ESCAPE = "\x1d";

class Session {
    /** @type {CockpitProcess | null} */
    process = null;
    /** @type {{node: string, writable: boolean, writer: string} | null} */
    link = null;
    /** @type {unknown} */
    error = null;
    /** @type {TerminalView | null} */
    terminal = null;
    wasConnected = false;

    /** @param {string} name */
    constructor(name) {
        this.name = name;
    }

    /** @param {boolean} readOnly @param {boolean} [force] */
    connect(readOnly, force) {
        this.close();
        this.terminal ??= new TerminalView((keys) => this.send(keys));
        const command = { verb: "vm console", args: [this.name], options: { "read-only": readOnly, force } };
        const process = followLines(command, (line) => this.process === process && this.onLine(line));
        this.process = process;
        process.fail((failure) => {
            if (this.process !== process) return;
            this.close();
            this.error ??= errorOf(failure);
            redraw();
        });
    }

    /** @param {any} line */
    onLine(line) {
        if (line.event === "output") this.terminal?.write(line.text);
        if (line.event === "connected") this.link = line;
        if (line.event === "disconnected") this.link = null;
        this.wasConnected ||= Boolean(this.link);
        this.error = line.error && declaredError(line.error);
        redraw();
    }

    /** @param {string} keys */
    send(keys) {
        if (this.link?.writable) this.process?.input(keys.split(ESCAPE).join(""), true);
    }

    close() {
        const { process } = this;
        this.process = this.link = null;
        process?.close("cancelled");
    }
}

/** @type {Session | null} */
let session = null;

/** Returns the function that ends the session. @param {string} name @param {boolean} mayType */
function open(name, mayType) {
    const opened = new Session(name);
    session = opened;
    loadEmulator().then(() => session === opened && opened.connect(!mayType))
        .catch((error) => (opened.error = error)).finally(redraw);
    return () => {
        opened.close();
        session = null;
    };
}

/** @param {Session} current @param {boolean} mayType */
function controls(current, mayType) {
    const { link, process, terminal } = current;
    if (!process) return terminal && button("Connect again", () => current.connect(!mayType));
    if (!link) return badge("warning", "connecting");
    if (link.writable) return [badge("ok", `connected to ${link.node}`), button("Only watch", () => current.connect(true))];
    return [
        badge("info", link.writer ? `${link.writer} has the keyboard` : `watching on ${link.node}`),
        mayType && button("Take keyboard", () => current.connect(false, true)),
    ];
}

/** @param {Session} current */
function sessionView(current) {
    const writable = Boolean(current.link?.writable);
    const keepFocus = { onmousedown: (/** @type {Event} */ event) => event.preventDefault() };
    return [
        Boolean(current.error) && errorBox("Not connected", current.error),
        current.wasConnected && current.terminal?.view(writable),
        writable && h("div.row.vm-keys", {},
            Object.entries(KEYS).map(([label, keys]) => button(label, () => current.send(keys), "secondary", keepFocus))),
        current.link && h("small.muted", {}, "Earlier output is not shown. ",
            writable && "Press Enter for a prompt, Ctrl-Shift-V to paste, and Ctrl-] to leave the terminal."),
    ];
}

/** @param {import("../types.js").Details} details */
export function consoleTab({ vm }) {
    const current = session?.name === vm.name ? session : null;
    // A session that is still trying survives a failover, and so keeps the guest's last output.
    const alive = current?.process || (vm.node && vm.state !== "starting");
    if (!alive) return card("Serial console", empty(`${vm.name} is ${vm.state}. The console opens when the VM runs.`));
    const mayType = permitted("vm console", vm);
    return h("div", { onmount: () => open(vm.name, mayType) },
        card("Serial console", h("div.stack", {}, current && sessionView(current)), current && controls(current, mayType)));
}
