// SPDX-License-Identifier: GPL-2.0-or-later
// The part of a dialog that tells what its command would do: effects (proto/effect_list.h), warnings, and what is not known.
import { isUnknown } from "./cli.js";
import { h } from "./dom.js";
import { problemOf } from "./problems.js";
import { alertBox, button, iconText, prose, sentenceView, spinner } from "./widgets.js";

/** @typedef {{kind: string, text: string, asked: boolean, vms: string[], vms_total: number, object: string, detail: string}} Effect */
/** @typedef {{effects?: Effect[], notices?: {level: string, code: string}[]}} Trial */
/** @typedef {import("./dry-run.js").DryRun} DryRun */

/** The kinds by their weight. All others are warnings, also those of a later release. */
const GRAVE = ["vm-stops", "vm-restarts", "port-opens"];
const NOTE = ["role-lost", "role-gained", "vm-moves", "vm-starts", "vm-adopted", "data-set-aside", "room-needed", "vm-rejoins"];
/** Their object and detail follow the placement, which may differ from one trial to the next. */
const PLACED = ["vm-stops", "vm-restarts", "vm-cannot-start", "vm-stuck", "vm-unprotected", "survive-broken"];

/** @param {Effect} effect */
const toneOf = ({ kind }) => (GRAVE.includes(kind) ? "error" : NOTE.includes(kind) ? "info" : "warning");

/** Whether a person should be asked first. @param {{effects?: Effect[]}} answer */
export function hasGraveSideEffect({ effects = [] }) {
    return effects.some(({ kind, asked }) => !asked && GRAVE.includes(kind));
}

/** A key for each VM of each effect that nobody should get unwarned. @param {Effect[]} effects */
function harms(effects) {
    return effects.filter(({ kind }) => kind === "data-set-aside" || !NOTE.includes(kind)).flatMap((effect) => {
        const { kind, vms, vms_total: total, object, detail } = effect;
        const victims = vms.length > 0 && total === vms.length ? vms : [...vms, total];
        return victims.map((victim) => JSON.stringify([kind, victim, !PLACED.includes(kind) && [object, detail]]));
    });
}

/**
 * Whether `fresh` tells of a harm that `shown` did not. If that is no answer to the same command, the user has only the dialog's own
 * words for what is asked, so only side effects count.
 * @param {Trial} fresh @param {Trial} shown @param {boolean} isSameCommand
 */
export function hasUnseenHarm(fresh, shown, isSameCommand) {
    const keys = (/** @type {Trial} */ { effects = [], notices = [] }) => (isSameCommand
        ? [...harms(effects), ...notices.filter(({ level }) => level === "warning").map(({ code }) => code)]
        : harms(effects.filter(({ asked }) => !asked)));
    const seen = new Set(keys(shown));
    return keys(fresh).some((key) => !seen.has(key));
}

/** @param {Effect[]} effects */
function sideEffectsView(effects) {
    const tone = effects.every((effect) => toneOf(effect) === "info") ? "info" : "warning";
    const line = (/** @type {Effect} */ effect) => h("li", { "data-kind": effect.kind },
        iconText(toneOf(effect), h(toneOf(effect) === "error" ? "strong" : "span", {}, prose(effect.text))));
    return effects.length > 0 && alertBox(tone, "This also happens", h("ul.effects", {}, effects.map(line)));
}

/**
 * @param {DryRun} dryRun
 * @param {boolean | string} [ownWarnings] the dialog shows them in its plan: all, or those with this code
 * @param {import("./hints.js").FieldOf} [fieldOf]
 */
export function effectsView(dryRun, ownWarnings, fieldOf) {
    const lines = (/** @type {import("./problems.js").Problem[]} */ list) =>
        list.map((notice) => h("p.lines", {}, sentenceView(notice, fieldOf)));
    /** @type {{effects?: Effect[], notices?: (import("./problems.js").Problem & {level: string, code: string})[]}} */
    const { effects = [], notices = [] } = dryRun.latest?.answer ?? {};
    // For scripts, some plans repeat their effects as a warning.
    const isNews = (/** @type {string} */ text) => effects.every((effect) => effect.text !== text);
    const warnings = notices.filter(({ level, code, text }) => level === "warning" && code !== "obstacle" && isNews(text))
        .filter(({ code }) => ownWarnings !== true && ownWarnings !== code);
    const asked = effects.filter((effect) => effect.asked);
    const remarks = dryRun.notices("understood", "not-computed", "truncated");
    return [
        sideEffectsView(effects.filter((effect) => !effect.asked)),
        warnings.length > 0 && alertBox("warning", "Before you go on", lines(warnings)),
        dryRun.notices("loss").length > 0 && h("div.dialog-loss", {}, lines(dryRun.notices("loss"))),
        asked.length > 0 && h("div.dialog-asked.muted", {}, h("span", {}, "As asked:"),
            h("ul.effects", {}, asked.map(({ kind, text }) => h("li", { "data-kind": kind }, prose(text))))),
        remarks.length > 0 && h("div.muted", {}, lines(remarks)),
    ];
}

/**
 * One line on how far the dry run has got.
 * @param {DryRun} dryRun
 * @param {{idle: string, refused: boolean}} state `idle` stands while there is nothing to try
 */
export function progressView(dryRun, { idle, refused }) {
    const { latest, key, onRequest, held } = dryRun;
    if (!key) return idle;
    if (onRequest) return ["Not checked while you type, to keep secrets safe. ", button("Check now", () => dryRun.ask(), "link")];
    if (!latest || !dryRun.isCurrent()) return !held && h("span", { "aria-hidden": true }, spinner(), " Checking…");
    if (latest.untried) return "This action cannot be checked beforehand.";
    if (isUnknown(latest.error)) return iconText("info", "The effects are not known. ", sentenceView(problemOf(latest.error)));
    if (refused) return iconText("warning", "The cluster would refuse this.");
    if (latest.error) return idle;
    const { effects, notices = [], refusal } = latest.answer;
    const tells = (/** @type {{level: string, code: string}} */ { level, code }) => level === "warning" || code === "not-computed";
    const isCalm = effects?.every((/** @type {Effect} */ { asked }) => asked) && !notices.some(tells) && !refusal;
    return isCalm && iconText("ok", "Checked: no side effect was found.");
}
