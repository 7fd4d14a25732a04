// SPDX-License-Identifier: GPL-2.0-or-later
// A terminal. term.js interprets escape sequences and keys. Its own renderer is not used, because that builds markup from the guest's
// text, with style attributes that Cockpit's content security policy refuses.
import { h, redraw } from "../lib/dom.js";

/** A serial line cannot tell the guest a size, so guests assume this one. */
const SIZE = { cols: 80, rows: 24, scrollback: 1000 };
const [BOLD, UNDERLINE, INVERSE, INVISIBLE] = [1, 2, 8, 16];
/** term.js repeats these as often as the guest says. The VM's host drops the other sequences with counts, and all strings (OSC, DCS). */
const PARAMETER_LIMITS = {
    insertChars: SIZE.cols, deleteChars: SIZE.cols, cursorBackwardTab: SIZE.cols,
    insertLines: SIZE.rows, deleteLines: SIZE.rows, scrollUp: SIZE.rows, scrollDown: SIZE.rows, setScrollRegion: SIZE.rows,
};

/** @type {Promise<unknown> | undefined} */
let library;

/** term.js is a classic script, and is loaded when the first console opens. */
export function loadEmulator() {
    library ??= new Promise((resolve, reject) => {
        const onerror = () => {
            library = undefined;
            reject(new Error("The terminal emulator could not be loaded. Is the package libjs-term.js installed?"));
        };
        document.head.append(Object.assign(document.createElement("script"), { src: "vms/term.js", onload: resolve, onerror }));
    });
    return library;
}

/** @param {number} attributes @param {string[]} palette */
function styleOf(attributes, palette) {
    const flags = attributes >> 18;
    const colors = [(attributes >> 9) & 0x1ff, attributes & 0x1ff];
    const [foreground, background] = flags & INVERSE ? colors.reverse() : colors;
    return {
        color: flags & INVISIBLE ? "transparent" : palette[flags & BOLD && foreground < 8 ? foreground + 8 : foreground],
        background: palette[background],
        "font-weight": flags & BOLD ? "bold" : "",
        "text-decoration": flags & UNDERLINE ? "underline" : "",
    };
}

/** @param {TerminalCell[]} cells @param {string[]} palette @param {number} [cursorColumn] */
function lineView(cells, palette, cursorColumn) {
    /** @type {{attributes: number, cursor: boolean, text: string}[]} */
    const runs = [];
    cells.slice(0, SIZE.cols).forEach(([attributes, text], column) => {
        const cursor = column === cursorColumn;
        const last = runs[runs.length - 1];
        if (last?.attributes === attributes && last.cursor === cursor) last.text += text;
        else runs.push({ attributes, cursor, text });
    });
    return h("div", {}, runs.map(({ attributes, cursor, text }) =>
        h("span", { class: cursor && "vm-cursor", style: styleOf(attributes, palette) }, text)));
}

/** A click gives the keyboard to the guest, unless the user has selected text to copy. @param {{currentTarget: HTMLElement}} event */
function focusKeyboard({ currentTarget }) {
    if (!getSelection()?.toString()) currentTarget.querySelector("textarea")?.focus({ preventScroll: true });
}

export class TerminalView {
    emulator = new Terminal({ ...SIZE });
    /** Lines of the scrollback do not change. @type {WeakMap<TerminalCell[], import("../lib/dom.js").View>} */
    scrollback = new WeakMap();

    /** @param {(keys: string) => void} send */
    constructor(send) {
        this.emulator.refresh = redraw;
        this.emulator.handler = send;
        for (const [name, limit] of Object.entries(PARAMETER_LIMITS)) {
            const method = Reflect.get(this.emulator, name).bind(this.emulator);
            Reflect.set(this.emulator, name, (/** @type {number[]} */ counts) => method(counts.map((count) => Math.min(count, limit))));
        }
    }

    /** @param {string} text */
    write(text) {
        try {
            this.emulator.write(text);
        } catch {
            // term.js does not check every position, so garbage on the line can make it throw.
            this.emulator.reset();
        }
    }

    /** @param {KeyboardEvent & {target: HTMLElement}} event */
    onKey(event) {
        // Ctrl-Shift-V and Shift-Insert paste. Windows reports AltGr as Ctrl-Alt.
        if (event.metaKey || (event.ctrlKey && event.altKey) || (event.shiftKey && (event.ctrlKey || event.key === "Insert"))) return;
        if (event.ctrlKey && event.key === "]") /** @type {HTMLElement} */ (event.target.nextSibling).focus();
        else this.emulator.keyDown(event);
    }

    /** Takes typed, composed and pasted text. @param {{target: HTMLTextAreaElement, isComposing?: boolean}} event */
    onText({ target, isComposing }) {
        if (isComposing) return;
        this.emulator.handler(target.value.replace(/\n/g, "\r"));
        target.value = "";
    }

    lines() {
        const { lines, ybase, x, y, cursorHidden, colors } = this.emulator;
        return lines.slice(0, ybase + SIZE.rows).map((cells, row) => {
            if (row >= ybase) return lineView(cells, colors, row === ybase + y && !cursorHidden ? x : undefined);
            if (!this.scrollback.has(cells)) this.scrollback.set(cells, lineView(cells, colors));
            return this.scrollback.get(cells);
        });
    }

    /** @param {boolean} writable */
    view(writable) {
        const keyboard = h("textarea", {
            "aria-label": "Console input", autocapitalize: "off", autocomplete: "off", spellcheck: "false", readonly: !writable,
            onkeydown: this.onKey.bind(this),
            oninput: this.onText.bind(this),
            onmount: (/** @type {HTMLTextAreaElement} */ target) => {
                target.addEventListener("compositionend", () => this.onText({ target }));
                target.focus({ preventScroll: true });
            },
        });
        return h("div.vm-terminal", { onclick: focusKeyboard }, keyboard,
            h("div.vm-screen", { role: "log", "aria-label": "Console output", tabindex: 0 }, h("div", {}, this.lines())));
    }
}
