// SPDX-License-Identifier: GPL-2.0-or-later
// Which VMs a search finds, and why. The masthead's search and the list of VMs share it.
import { remark } from "../vms/live.js";

/** @typedef {import("../vms/live.js").LiveVm} Vm */
/** @typedef {{label: string, text: string, lower: string}} Fact */
/** @typedef {{rank: number, why: string}} Match the lowest rank is the best; `why` is empty for the name */

export const RANKS = { name: 0, whole: 1, nameBegins: 2, inName: 3, part: 4 };
const EXCERPT_CHARS = 30;

/** The VMs' objects last until the next answer, so a keystroke lowers no text again. @type {WeakMap<Vm, Fact[]>} */
const known = new WeakMap();

/** @param {Vm} vm */
function factsOf(vm) {
    const facts = known.get(vm) ?? Object.entries({
        address: [...vm.addresses, ...vm.given_addresses], tag: vm.tags, notes: [vm.notes], host: [vm.node], state: [vm.state],
        project: [vm.project], remark: [remark(vm)],
    }).flatMap(([label, texts]) => texts.map((text) => ({ label, text, lower: text.toLowerCase() })));
    known.set(vm, facts);
    return facts;
}

/**
 * The digits of a whole or partial MAC address: 52:54:00:0a, 52-54-00-0a, 5254.000a, 525400-0a0b0c, 5254000a, or 52:54:0:a:b:c.
 * Empty for other words, because short ones such as "db" would occur in many addresses.
 * @param {string} word
 */
function macDigits(word) {
    if (/^([\da-f]{1,2}[:-]){5}[\da-f]{2}$|^(?=.*\b[\da-f][:-])([\da-f]{1,2}[:-]){5}[\da-f]$/.test(word)) {
        return word.split(/[:-]/).map((part) => part.padStart(2, "0")).join("");
    }
    const spelled = /^([\da-f]{2}[:-])+[\da-f]{0,2}$|^([\da-f]{4}[.-]){1,2}[\da-f]{0,4}$|^[\da-f]{6}[:-]?[\da-f]{0,6}$/.test(word);
    const digits = word.replace(/[:.-]/g, "");
    return spelled && digits.length >= 4 ? digits : "";
}

/** @param {Fact} fact @param {string} word */
function excerpt({ text, lower }, word) {
    const at = lower.indexOf(word);
    const [from, to] = [Math.max(0, at - EXCERPT_CHARS), at + word.length + EXCERPT_CHARS];
    return `${from > 0 ? "…" : ""}${text.slice(from, to)}${to < text.length ? "…" : ""}`;
}

/** @param {string} name @param {string} word in lower case @returns {number | undefined} */
export function nameRank(name, word) {
    const at = name.toLowerCase().indexOf(word);
    if (at < 0) return undefined;
    return name.length === word.length ? RANKS.name : at ? RANKS.inName : RANKS.nameBegins;
}

/** @param {Vm} vm @param {string} word @param {string} digits @returns {Match | null} */
function matchWord(vm, word, digits) {
    const rank = vm.uuid === word ? RANKS.name : nameRank(vm.name, word);
    if (rank !== undefined) return { rank, why: "" };
    const mac = digits && vm.macs.find((address) => address.replaceAll(":", "").includes(digits));
    if (mac) return { rank: digits.length === 12 ? RANKS.whole : RANKS.part, why: `MAC address: ${mac}` };
    const found = factsOf(vm).filter(({ lower }) => lower.includes(word));
    const whole = found.find(({ lower }) => lower === word);
    const fact = whole ?? found[0];
    return fact ? { rank: whole ? RANKS.whole : RANKS.part, why: `${fact.label}: ${excerpt(fact, word)}` } : null;
}

/** An address loses its prefix length, and a MAC address with spaces becomes one word. @param {string} search */
export function wordsOf(search) {
    const text = search.trim().toLowerCase();
    if (/^([\da-f]{2} ){5}[\da-f]{2}$/.test(text)) return [text.replaceAll(" ", ":")];
    return text.split(/\s+/).filter(Boolean).map((word) => word.replace(/^([\da-f]*[.:][\da-f.:]+)\/\d+$/, "$1"));
}

/** A VM must have each word of the search. @param {string} search @returns {(vm: Vm) => Match | null} */
export function vmMatcher(search) {
    const words = wordsOf(search).map((word) => [word, macDigits(word)]);
    return (vm) => {
        const all = { rank: 0, why: "" };
        for (const [word, digits] of words) {
            const match = matchWord(vm, word, digits);
            if (!match) return null;
            all.rank = Math.max(all.rank, match.rank);
            all.why ||= match.why;
        }
        return all;
    };
}
