// SPDX-License-Identifier: GPL-2.0-or-later
// The result of a VM's latest test boot, and the picture of its screen.
import { spawn } from "../lib/cli.js";
import { h, redraw } from "../lib/dom.js";
import { may } from "../lib/store.js";
import { ago, badge, card, empty, facts, prose, spinner } from "../lib/widgets.js";
import { testBoot } from "../vms/actions/backups.js";
import { actionButton } from "../vms/perform.js";
import { dataUrl } from "../vms/screenshot.js";

/** @typedef {import("./types.js").BootTest} BootTest */

/** @type {Record<string, string>} */
const WORDS = { "no-answer": "no answer", "not-started": "did not start", "not-tested": "not tested" };

/** @type {{url?: string, error?: string}} */
let picture = {};

/** @param {BootTest | null} test */
export function testBadge(test) {
    return test && badge(test.failed ? "error" : test.result === "passed" ? "ok" : "warning", WORDS[test.result] ?? test.result);
}

/** Returns the function that drops the picture. @param {string} uuid @param {string} target */
function fetchPicture(uuid, target) {
    /** @type {typeof picture} */
    const mine = {};
    picture = mine;
    /** @type {CockpitProcess<Uint8Array>} */
    const process = spawn({ verb: "backups screenshot", args: [uuid, "-"], options: { target, json: false } }, { binary: true });
    process.done((png) => {
        mine.url = dataUrl(png);
        redraw();
    });
    process.fail(({ message }) => {
        mine.error = message.replace(/^hvcluster: /, "");
        redraw();
    });
    return () => {
        if (picture === mine) picture = {};
    };
}

/** @param {import("../lib/types.js").Vm} vm @param {BootTest} test */
function screen({ name, uuid }, { target, wall_ms: wallMs }) {
    const { url, error } = picture;
    return h("div", { key: `${uuid} ${wallMs}`, onmount: () => fetchPicture(uuid, target) }, url
        ? h("img.vm-screenshot", { src: url, alt: `Screen of the test boot of ${name}` })
        : empty(error ? h("p.lines", {}, prose(error)) : spinner()));
}

/** @param {import("../lib/types.js").Vm} vm @param {BootTest | null} test */
export function testCard(vm, test) {
    return card("Test boot", test ? [
        facts([["Result", [testBadge(test), " ", prose(test.text)]], ["Tested", ago(test.wall_ms)], ["Target", test.target]]),
        test.screenshot && may("backups screenshot", vm) && screen(vm, test),
    ] : empty("No backup of this VM has been booted yet."), actionButton(testBoot, vm));
}
