// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of term.js (Debian's libjs-term.js) that terminal.js uses.

/** Attributes (flags << 18 | foreground << 9 | background) and character. */
type TerminalCell = [number, string];

declare class Terminal {
    constructor(options: { cols: number; rows: number; scrollback: number });
    /** The scrollback, and from `ybase` on the screen. */
    lines: TerminalCell[][];
    ybase: number;
    x: number;
    y: number;
    cursorHidden: boolean;
    colors: string[];
    refresh: () => void;
    handler: (keys: string) => void;
    write(text: string): void;
    keyDown(event: KeyboardEvent): void;
    reset(): void;
}
