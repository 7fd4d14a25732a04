// SPDX-License-Identifier: GPL-2.0-or-later
// A rule's text (proto/firewall_rule.h) as the parts of a row, and back. The cluster alone judges what is typed.
import { ACTIONS } from "./parts.js";

/** @typedef {import("./types.js").Action} Action */
/** @typedef {"any" | "address" | "vm" | "nic" | "tag" | "project" | "group"} PeerKind "nic" is a VM on one network */
/**
 * `stored` is the text that the row was read from. `ports` is a protocol's number for the service "ip". `typed`: the peer's name is
 * not taken from a list.
 * @typedef {{
 *   id: string, stored: string, action: Action, way: string, service: string, ports: string, kind: PeerKind, peer: string,
 *   network: string, comment: string, typed?: boolean
 * }} Row
 */

const PARTS = /^(.*?)(?:, *(from|to)=([^,]*))?(?:, *comment=(.*))?$/s;
const SERVICE = /^([^/,]*)[/,]?(.*)$/s;
const NAMED_PEER = /^(vm|tag|project|group):([^@]*)@?(.*)$/s;

export const WITH_PORTS = ["tcp", "udp", "tcp+udp"];

/** @param {string} text */
export function partsOf(text) {
    const [, service = "", way = "from", peer = "any", comment = ""] = PARTS.exec(text) ?? [];
    return { service: service.trim(), way, peer: peer.trim(), comment };
}

/** @param {Action} action @param {string} stored "" for a new rule @param {string} [id] @returns {Row} */
export function rowOf(action, stored, id = `${action} ${stored}`) {
    const { service, way, peer, comment } = partsOf(stored);
    const [, name = "", ports = ""] = SERVICE.exec(service.toLowerCase()) ?? [];
    const [, kind = peer === "any" ? "any" : "address", other = peer === "any" ? "" : peer, network = ""] = NAMED_PEER.exec(peer) ?? [];
    return {
        id, stored, action, way, service: name.trim().replace(/^all$/, "any"), ports: ports.trim(),
        kind: /** @type {PeerKind} */ (network ? "nic" : kind), peer: kind === "tag" ? other.toLowerCase() : other, network, comment,
    };
}

/** A member may see two rules as the same text, because other projects' names are hidden. @param {import("./types.js").Group} group */
export function rowsOf(group) {
    return ACTIONS.flatMap((action) => group[action].map((text, i, all) =>
        rowOf(action, text, `${action} ${all.indexOf(text) === i ? 0 : i} ${text}`)));
}

/** @param {Row} row */
function peerText({ kind, peer, network }) {
    if (kind === "any") return "any";
    if (kind === "nic") return `vm:${peer.trim()}@${network}`;
    return kind === "address" ? peer.trim() : `${kind}:${peer.trim()}`;
}

/** @param {Row} row */
function composed(row) {
    const { service, way, kind } = row;
    const ports = row.ports.trim(), comment = row.comment.trim();
    // Without a peer before it, the cluster takes such a comment for a misplaced peer.
    const namesPeer = kind !== "any" || way === "to" || /(from|to)=/i.test(comment);
    return [
        [service, ports].filter(Boolean).join([...WITH_PORTS, "ip"].includes(service) ? "/" : ","),
        namesPeer && `${way}=${peerText(row)}`,
        comment && `comment=${comment}`,
    ].filter(Boolean).join();
}

/** An untouched rule keeps its spelling, and so its counter. @param {Row} row */
export function textOf(row) {
    const text = composed(row);
    return text === composed(rowOf(row.action, row.stored)) ? row.stored : text;
}

/** Whether the removal of `removed` may take `rule` along, which only has a comment more. @param {string} rule @param {string} removed */
const isTwin = (rule, removed) => rule.startsWith(removed) && /^,[, ]*comment=/.test(rule.slice(removed.length));

/**
 * The options of `firewall add` or `firewall set` that leave the group with these rules.
 * @param {Row[]} rows @param {import("./types.js").Group} [group] @returns {Record<string, string[]>}
 */
export function ruleOptions(rows, group) {
    return Object.fromEntries(ACTIONS.flatMap((action) => {
        const wanted = [...new Set(rows.filter((row) => row.action === action).map(textOf))];
        const present = group?.[action] ?? [];
        const removed = present.filter((text) => !wanted.includes(text));
        const added = wanted.filter((text) => !present.includes(text) || removed.some((other) => isTwin(text, other)));
        return [[action, added], [`remove-${action}`, removed]];
    }));
}
