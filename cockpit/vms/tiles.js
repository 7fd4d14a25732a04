// SPDX-License-Identifier: GPL-2.0-or-later
import { h } from "../lib/dom.js";

/** Key figures side by side. @param {[label: string, value: string, note?: string][]} figures */
export function tiles(figures) {
    return h("div.figures", {}, figures.map(([label, value, note = "\u00a0"]) =>
        h("div.figure", {}, h("span.muted", {}, label), h("strong", {}, value), h("small", {}, note))));
}
