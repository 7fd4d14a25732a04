// SPDX-License-Identifier: GPL-2.0-or-later
// The declared parts of an error or a notice (cli/output/parts.h). A command stays as it is, and a link to its page follows the
// sentence. Only a dialog, where no option can be typed, names an option by the label of its field.
import { h } from "./dom.js";
import { href, reachable } from "./router.js";
import { status } from "./store.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {{kind: string, text: string, option?: string, verb?: string, args?: string[], shows?: boolean}} Part */
/** @typedef {{parts: Part[]}} Way */
/** @typedef {(option: string) => {label: string, isBox: boolean} | undefined} FieldOf */

/** The page for a command's first word. @type {Record<string, [path: string, title: string]>} */
const PAGES = {
    vm: ["vms", "VMs"], disk: ["vms", "VMs"], nic: ["vms", "VMs"], media: ["vms", "VMs"], tag: ["vms", "VMs"], template: ["vms", "VMs"],
    host: ["hosts", "Hosts"], node: ["hosts", "Hosts"], fence: ["hosts", "Hosts"], roll: ["hosts", "Hosts"], arm: ["hosts", "Hosts"],
    storage: ["storage", "Storage"], image: ["storage", "Storage"], network: ["networks", "Networks"], device: ["devices", "Devices"],
    backups: ["backups", "Backups"], trash: ["trash", "Trash"], replica: ["replicas", "Replicas"], site: ["replicas", "Replicas"],
    project: ["projects", "Projects"], rule: ["rules", "Rules"], op: ["tasks", "History"], events: ["events", "Events"],
    settings: ["settings", "Settings"], alert: ["alerts", "Alerts"], access: ["access", "Users and API"], api: ["access", "Users and API"],
    firewall: ["firewall", "Firewall"], check: ["check", "Check"], status: ["", "Overview"],
};
/** The tab of a VM's page. @type {Record<string, string>} */
const TABS = { disk: "hardware", nic: "hardware", media: "hardware", snapshot: "snapshots", "cloud-init": "hardware" };
const ONLY_TYPED = ["host replace", "backups extract", "backups configuration", "vm display", "api ca"];
/** The first argument of these commands is an object that has a page of its own. */
const NAMES_OBJECT = /^(?:disk|nic|media|vm(?! (?:list|create|add|import|restore|adopt)$)) |^(?:host|storage|network) show$/;
const PLACEHOLDER = /^[A-Z][A-Z=.,]+$/;

/**
 * The address of the page that has this command; "" if the user has none, as before the login.
 * @param {{verb?: string, args?: string[]}} command
 */
export function pageOfCommand({ verb = "", args = [] }) {
    const [noun, second] = verb.split(" ");
    if (!Object.hasOwn(PAGES, noun) || ONLY_TYPED.includes(verb) || !status() || !reachable(PAGES[noun][0])) return "";
    const [name = ""] = NAMES_OBJECT.test(verb) ? args : [];
    const isName = /^\w[\w.-]*$/.test(name) && !PLACEHOLDER.test(name);
    return href([PAGES[noun][0], ...isName ? [name, TABS[noun] ?? TABS[second] ?? ""] : []].filter(Boolean));
}

/** One link for each page that has one of the commands. @param {Part[]} parts @returns {Child} */
export function linksView(parts) {
    const nouns = new Map(parts.map((part) => [pageOfCommand(part), part.verb?.split(" ")[0] ?? ""]));
    return [...nouns].map(([address, noun]) => address && [" ", h("a.page-link", { href: address }, `Open ${PAGES[noun][1]}`)]);
}

/** @param {Part[]} parts @param {FieldOf} [fieldOf] @returns {Child} */
export function partsView(parts, fieldOf = () => undefined) {
    const fieldAt = (/** @type {number} */ i) => parts[i]?.option ? fieldOf(parts[i].option) : undefined;
    const isDeed = (/** @type {number} */ i) => ["add", "drop"].includes(parts[i]?.kind) && fieldAt(i + 1);
    return parts.map((part, i) => {
        const field = fieldAt(i);
        if (field) return `“${field.label}”${part.kind === "lead" ? ": " : ""}`;
        if (isDeed(i)) return part.kind === "drop" ? "clear " : fieldAt(i + 1)?.isBox ? "tick " : "set ";
        if (part.kind === "same" && isDeed(i + 1)) return "";
        if (part.kind === "command" || part.kind === "shell") return h("code", {}, part.text.replace(/^'(.*)'$/, "$1"));
        return part.kind === "terminal" ? "" : part.text;
    });
}

/** A hint without ways, such as the page's own, is one way of words. @param {{hint?: string, ways?: Way[]}} error @returns {Way[]} */
export function waysOf({ hint, ways }) {
    return ways ?? (hint ? [{ parts: [{ kind: "words", text: hint }] }] : []);
}

/** A dialog is its command's help, so that way is left out. @param {Way[]} ways @param {FieldOf} [fieldOf] */
export function waysView(ways, fieldOf) {
    const shown = ways.filter(({ parts }) => parts.find(({ kind }) => kind !== "or")?.verb !== "help").flatMap(({ parts }) => parts);
    const parts = shown[0]?.kind === "or" ? shown.slice(1) : shown;
    return parts.length > 0 && h("p", {}, "Next step: ", partsView(parts, fieldOf), linksView(parts));
}
