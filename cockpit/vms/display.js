// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's live screen: noVNC, on the standard input and output of `vm display`. A VNC session ends with its QEMU, so after a migration,
// a failover or a restart a new one is made.
import { CliError, errorOf, spawn } from "../lib/cli.js";
import { redraw } from "../lib/dom.js";

/** install-page copies noVNC there, if it is installed. */
const NOVNC = "../novnc/core/rfb.js";
const RECONNECT_MS = 200;
/** Each session is in the audit trail, so sessions that end at once are not repeated for ever. */
const SHORT_SESSION_MS = 3000;
const SHORT_SESSIONS_MAX = 4;
/** In other states the VM runs, or is about to. */
const OFF_STATES = ["stopped", "saved", "template", "failed", "blocked", "frozen"];
const NEWLINE = 10;
/** The keysym of each code. @type {Record<string, number>} */
const MODIFIERS = {
    ShiftLeft: 0xffe1, ShiftRight: 0xffe2, ControlLeft: 0xffe3, ControlRight: 0xffe4,
    AltLeft: 0xffe9, AltRight: 0xffea, MetaLeft: 0xffeb, MetaRight: 0xffec,
};
/** A session outlasts the guest's move to another host by up to this long, and its keys reach nobody. */
const DEAF_MS = 3000;

/** @returns {Promise<typeof RFB>} */
async function loadNoVnc() {
    try {
        return (await import(NOVNC)).default;
    } catch {
        throw new Error("noVNC could not be loaded. Install the package novnc, and then this page again.");
    }
}

/** The part of a WebSocket that noVNC uses. */
class Socket {
    binaryType = "arraybuffer";
    protocol = "";
    /** @type {number} */
    readyState = WebSocket.OPEN;
    onopen = null;
    onerror = null;
    /** @type {(event: {data: Uint8Array}) => void} */
    onmessage = () => {};
    /** @type {(event: object) => void} */
    onclose = () => {};

    /** @param {CockpitProcess<Uint8Array>} process */
    constructor(process) {
        this.process = process;
    }

    /** noVNC uses its buffer again. @param {Uint8Array} data */
    send(data) {
        this.process.input(data.slice(), true);
    }

    close() {
        this.readyState = WebSocket.CLOSED;
        this.process.close("cancelled");
    }
}

export class Display {
    /** @type {CockpitProcess<Uint8Array> | null} */
    process = null;
    /** @type {RFB | null} */
    rfb = null;
    /** @type {Socket | null} */
    socket = null;
    /** The host whose picture is shown; "": none. */
    node = "";
    /** @type {unknown} */
    error = null;
    /** The VM's state and host when it was last looked at. */
    place = "";
    wanted = false;
    shortSessions = 0;
    /** When the latest session ended. */
    endedAt = Infinity;
    /** When each modifier was last released; Infinity: it is held. @type {Map<string, number>} */
    released = new Map();

    /** @param {string} name @param {HTMLElement} stage the element for the picture */
    constructor(name, stage) {
        this.name = name;
        this.stage = stage;
        stage.addEventListener("focus", () => this.rfb?.focus({ preventScroll: true }));
        stage.addEventListener("keydown", (event) => this.leaveOnEscapeKey(event), true);
        stage.addEventListener("keydown", ({ code }) => code in MODIFIERS && this.released.set(code, Infinity), true);
        stage.addEventListener("keyup", ({ code }) => code in MODIFIERS && this.released.set(code, Date.now()), true);
    }

    /** Connects when the VM starts, and after an error when it has changed. @param {import("../lib/types.js").Vm} vm */
    follow({ state, node }) {
        if (this.place === `${state} ${node}`) return;
        this.place = `${state} ${node}`;
        this.wanted = !OFF_STATES.includes(state);
        this.retry();
    }

    retry() {
        this.error = null;
        this.shortSessions = 0;
        if (this.wanted) this.connect();
        else this.disconnect();
    }

    async connect() {
        const Viewer = await loadNoVnc().catch((error) => void (this.error = error));
        redraw();
        if (!Viewer || !this.wanted || this.process) return;
        /** @type {CockpitProcess<Uint8Array>} */
        const process = spawn({ verb: "vm display", args: [this.name], options: { wait: true } }, { binary: true });
        const decoder = new TextDecoder();
        const began = Date.now();
        let line = "";
        this.process = process;
        process.stream((data) => {
            if (this.process !== process) return;
            // A line of JSON comes first: the host, or an error.
            const end = this.socket ? -1 : data.indexOf(NEWLINE);
            if (!this.socket) line += decoder.decode(end < 0 ? data : data.subarray(0, end), { stream: true });
            if (end >= 0) this.attach(Viewer, process, JSON.parse(line).node);
            if (data.length > end + 1) this.socket?.onmessage({ data: data.subarray(end + 1) });
        });
        process.done(() => this.process === process && this.ended(began, null));
        process.fail((failure) => this.process === process && this.ended(began, errorOf(failure, line)));
    }

    /** @param {typeof RFB} Viewer @param {CockpitProcess<Uint8Array>} process @param {string} [node] none after an error */
    attach(Viewer, process, node) {
        if (!node) return;
        this.socket = new Socket(process);
        const rfb = Object.assign(new Viewer(this.stage, this.socket), { scaleViewport: true, showDotCursor: true, background: "#000" });
        this.rfb = rfb;
        rfb.addEventListener("connect", () => {
            this.node = node;
            this.releaseModifiers();
            this.focus();
            redraw();
        });
        rfb.addEventListener("disconnect", () => {
            if (this.rfb !== rfb) return;
            this.rfb = null;
            this.disconnect();
            this.error = new CliError("PROTOCOL", "noVNC has ended the session. The browser's console says why.");
            redraw();
        });
    }

    /** @param {number} began @param {CliError | null} error */
    ended(began, error) {
        this.disconnect();
        this.shortSessions = Date.now() - began < SHORT_SESSION_MS ? this.shortSessions + 1 : 0;
        this.error = error ?? (this.shortSessions >= SHORT_SESSIONS_MAX ? new Error("The host ends each session at once.") : null);
        if (!this.error) setTimeout(() => this.connect(), RECONNECT_MS);
        redraw();
    }

    disconnect() {
        const { process, rfb, socket } = this;
        const hadFocus = this.stage.contains(document.activeElement);
        this.process = this.rfb = this.socket = null;
        if (this.node) this.endedAt = Date.now();
        this.node = "";
        if (rfb) {
            rfb.disconnect();
            socket?.onclose({});
        } else {
            process?.close("cancelled");
        }
        // Keys that are typed meanwhile must not reach a button.
        if (hadFocus) this.stage.focus({ preventScroll: true });
    }

    close() {
        this.wanted = false;
        this.disconnect();
    }

    /** A guest that has migrated still holds the keys that were down. Its new QEMU passes on a release only after a press. */
    releaseModifiers() {
        for (const [code, at] of this.released) {
            if (at <= this.endedAt - DEAF_MS) continue;
            for (const down of [true, false]) this.rfb?.sendKey(MODIFIERS[code], code, down);
        }
        this.released.clear();
    }

    /** Gives the keyboard to the guest, unless the user is busy elsewhere. */
    focus() {
        if (document.hasFocus() && !document.querySelector("dialog[open], [role=menu]")) this.rfb?.focus({ preventScroll: true });
    }

    /** The guest gets Tab, so Ctrl-] leaves, as in the serial console. @param {KeyboardEvent} event */
    leaveOnEscapeKey(event) {
        if (!event.ctrlKey || event.altKey || event.key !== "]") return;
        event.stopPropagation();
        for (const code of ["ControlLeft", "ControlRight"]) this.rfb?.sendKey(MODIFIERS[code], code, false);
        this.stage.closest("section")?.querySelector("button")?.focus();
    }
}
