// SPDX-License-Identifier: GPL-2.0-or-later
// The hint of an error, for somebody who has no terminal: a command that it names becomes a link to the page that does the same.
import { h } from "./dom.js";
import { href, reachable } from "./router.js";
import { status } from "./store.js";

/** @typedef {import("./dom.js").Child} Child */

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
const ONLY_TYPED = /^(host replace|backups (extract|configuration)|vm display|api ca)\b/;
const SHOWS = ["list", "show", "status", "explain", "history", "jobs", "targets"];
/** Commands of these nouns name an object that has a page of its own. */
const NAMES_OBJECT =
    /^(?:(?:vm (?:snapshot|cloud-init)|disk|nic|media|vm(?! (?:list|create|add|import|restore|adopt)\b)) \S+|(?:host|storage) show) /;
const COMMAND = /('hvcluster [^']+'|(?<![\w'])hvcluster (?:(?! (?:then|for|and|if|there|first|shows|or)\b)[^;,])+)/;
const FLAGS = / (?:--?[a-z][\w-]*)(?: [A-Z\d]+\b)?/g;

/** @param {string} line "vm show web1" */
function pathOf(line) {
    const [noun, verb] = line.split(" ");
    const name = line.slice(NAMES_OBJECT.exec(line)?.[0].length ?? line.length).split(" ")[0];
    const isName = /^\w[\w.-]*$/.test(name) && !/^[A-Z]+$/.test(name);
    return [PAGES[noun][0], ...isName ? [name, TABS[noun] ?? TABS[verb] ?? ""] : []].filter(Boolean);
}

/** The address of the page that has this command; "" if the user has none, as before the login. @param {string} line without "hvcluster" */
export function pageOfCommand(line) {
    const [noun] = line.split(" ");
    if (!Object.hasOwn(PAGES, noun) || ONLY_TYPED.test(line) || !status()) return "";
    return reachable(PAGES[noun][0]) ? href(pathOf(line)) : "";
}

/** @param {string} line without "hvcluster" @returns {Child} */
function commandView(line) {
    const address = pageOfCommand(line);
    if (!address) return h("code", {}, `hvcluster ${line}`);
    const [noun, ...words] = line.replace(FLAGS, "").split(" ");
    const link = h("a", { href: address }, `the page ${PAGES[noun][1]}`);
    if ((!words.length && noun !== "arm") || words.slice(0, 2).some((word) => SHOWS.includes(word))) return link;
    return [`“${[noun, ...words.filter((word) => !/^[A-Z][A-Z=.]+$/.test(word))].join(" ")}” on `, link];
}

/** A sentence of hvcluster, with links in place of the commands that it quotes. @param {string} text */
export function withLinks(text) {
    return text.split(/'hvcluster ([^']+)'/).map((part, i) => (i % 2 ? commandView(part) : part));
}

/** The alternatives that a hint names. A dialog is its command's help, so that one is left out. @param {string} hint */
export function waysOf(hint) {
    return hint.split(/; or,? |, or (?=--|hvcluster |add --)/).filter((way) => way && !way.startsWith("hvcluster help"));
}

/** The options that a way names, except those of other commands. @param {string} way */
export function optionsIn(way) {
    return way.split(COMMAND).filter((_, i) => i % 2 === 0).join(" ").match(/(?<![\w'-])--[a-z][a-z\d-]*/g) ?? [];
}

/** @param {string} way */
function wayView(way) {
    if (/^(sudo|systemctl|journalctl|apt-get) (?!.*, )/.test(way)) return h("code", {}, way);
    return way.replace(/the same command again|repeat the command/, "try it again").split(COMMAND)
        .map((part, i) => (i % 2 ? commandView(part.replace(/^'?hvcluster |'$/g, "")) : part));
}

/** @param {string[]} ways */
export function waysView(ways) {
    return ways.length > 0 && h("p", {}, "Next step: ", ways.map((way, i) => [i > 0 && "; or ", wayView(way)]));
}
