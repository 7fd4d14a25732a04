// SPDX-License-Identifier: GPL-2.0-or-later
// What the search finds. It needs one command for each kind of object, and none for a keystroke.
import { count, matches } from "../lib/format.js";
import { memo } from "../lib/memo.js";
import { href } from "../lib/router.js";
import { isMember, query, status, vmList } from "../lib/store.js";
import { wideList, withLive } from "../vms/live.js";
import { RANKS, nameRank, vmMatcher, wordsOf } from "./match.js";

/** @typedef {{kind: string, name: string, href: string, note?: string}} Place */
/** @typedef {Place & {rank: number}} Result */
/** @typedef {{path: string, title: string}} Page */

const MOST_RESULTS = 10;

/** @param {Result} a @param {Result} b */
const bestFirst = (a, b) => a.rank - b.rank;

const vmResults = memo((/** @type {import("../vms/live.js").LiveVm[]} */ vms, /** @type {string} */ search) => {
    const matcher = vmMatcher(search);
    return vms.flatMap((vm) => {
        const match = matcher(vm);
        if (!match) return [];
        const note = match.why || (vm.node ? `${vm.state} on ${vm.node}` : vm.state);
        return { kind: vm.state === "template" ? "Template" : "VM", name: vm.name, href: href(["vms", vm.name]), note, rank: match.rank };
    }).sort(bestFirst);
});

/**
 * @type {{kind: string, verb: string, list: string, link: (name: string) => string, note: (item: any) => string, ofMembers?: boolean}[]}
 */
const LISTS = [
    { kind: "Project", verb: "project list", list: "projects", link: (name) => href(["projects", name]), note: (item) => item.description },
    { kind: "Storage", verb: "storage list", list: "storages", link: (name) => href(["storage", name]), note: (item) => item.place },
    { kind: "Network", verb: "network list", list: "networks", link: (name) => href(["networks", name]), note: (item) => item.bridge },
    { kind: "Firewall group", verb: "firewall list", list: "groups", link: (name) => href(["firewall", name]),
        note: (item) => item.description, ofMembers: true },
    { kind: "Device", verb: "device list", list: "devices", link: () => href(["devices"]), note: (item) => item.model },
    { kind: "Backup job", verb: "backups jobs", list: "jobs", link: () => href(["backups"]), note: (item) => item.schedule },
    { kind: "Backup target", verb: "backups targets", list: "targets", link: (name) => href(["backups", name]), note: (t) => t.location },
    { kind: "Rule", verb: "rule list", list: "rules", link: (name) => href(["rules"], { search: name }), note: () => "" },
];

/** A member has no pages for most of these objects. */
const lists = () => LISTS.filter(({ ofMembers }) => ofMembers || !isMember());

/** @param {Page[]} pages @returns {Place[]} */
function otherPlaces(pages) {
    return [
        ...status().nodes.map(({ name }) => ({ kind: "Host", name, href: href(["hosts", name]) })),
        ...lists().flatMap(({ kind, verb, list, link, note }) => (query({ verb }).data?.[list] ?? [])
            .map((/** @type {{name: string}} */ item) => ({ kind, name: item.name, href: link(item.name), note: note(item) }))),
        ...pages.map(({ path, title }) => ({ kind: "Page", name: title, href: href([path]) })),
    ];
}

/** Starts the commands. False while one has not answered. */
export function sourcesAnswered() {
    return [vmList(), wideList(), ...lists().map(({ verb }) => query({ verb }))].every(({ data, error }) => data || error);
}

/** The best results. If VMs are left out, the last one leads to all of them. @param {string} search @param {Page[]} pages */
export function resultsOf(search, pages) {
    const phrase = wordsOf(search).join(" ");
    if (!phrase) return [];
    const listed = vmList().data?.vms;
    const vms = listed ? vmResults(withLive(listed), search) : [];
    const others = otherPlaces(pages).filter(({ name, note }) => matches(`${name} ${note ?? ""}`, phrase))
        .map((place) => ({ ...place, rank: nameRank(place.name, phrase) ?? RANKS.part }));
    /** @type {Place[]} */
    const best = [...vms.slice(0, MOST_RESULTS), ...others].sort(bestFirst).slice(0, MOST_RESULTS);
    if (vms.length > 0 && !best.includes(vms[vms.length - 1])) {
        best.push({ kind: "List", name: `All ${count(vms.length, "matching VM")}`, href: href(["vms"], { search }) });
    }
    return best;
}
