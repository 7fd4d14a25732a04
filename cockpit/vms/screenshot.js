// SPDX-License-Identifier: GPL-2.0-or-later
// A picture of a VM's screen, which is taken again while it is shown.
import { spawn } from "../lib/cli.js";
import { h, redraw } from "../lib/dom.js";
import { href } from "../lib/router.js";
import { ago, card, empty, prose, spinner } from "../lib/widgets.js";

const EVERY_MS = 5000;
const THUMBNAIL_MS = 15000;

/** @type {{url?: string, wallMs?: number, error?: string}} */
let latest = {};

/** Cockpit's content security policy allows images from data: URLs, but not from blob: URLs. @param {Uint8Array} png */
export function dataUrl(png) {
    return `data:image/png;base64,${btoa(Array.from(png, (byte) => String.fromCharCode(byte)).join(""))}`;
}

/** Returns the function that stops. @param {string} name @param {number} everyMs */
function watch(name, everyMs) {
    /** @type {CockpitProcess<Uint8Array> | null} */
    let process = null;
    let stopped = false;
    /** @param {typeof latest} result */
    function show(result) {
        process = null;
        if (!stopped) latest = result;
        redraw();
    }
    function take() {
        if (process || cockpit.hidden) return;
        process = spawn({ verb: "vm screenshot", args: [name, "-"], options: { json: false } }, { binary: true });
        process.done((png) => show({ url: dataUrl(png), wallMs: Date.now() }));
        process.fail(({ message }) => show({ error: message.replace(/^hvcluster: /, "") }));
    }
    const timer = setInterval(take, everyMs);
    take();
    return () => {
        stopped = true;
        latest = {};
        clearInterval(timer);
    };
}

/** @param {string} name */
export function screenshotCard(name) {
    const { url, wallMs = 0, error } = latest;
    const picture = url && h("img.vm-screenshot", { src: url, alt: `Screen of ${name}` });
    return card("Screenshot",
        h("div", { onmount: () => watch(name, EVERY_MS) }, picture || empty(error ? h("p.lines", {}, prose(error)) : spinner())),
        url && [h("span.muted", {}, ago(wallMs)), h("a", { href: url, download: `${name}.png` }, "Download")]);
}

/** A small picture that leads to the tab Screen. @param {string} name */
export function thumbnailCard(name) {
    const { url, error } = latest;
    const props = { href: href(["vms", name, "screen"]), "aria-label": "Open the screen", onmount: () => watch(name, THUMBNAIL_MS) };
    return card("Screen", h("a.vm-thumbnail", props,
        url ? h("img", { src: url, alt: `Thumbnail of ${name}` }) : empty(error ? error.split("\n")[0] : spinner())));
}
