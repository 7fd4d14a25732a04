// SPDX-License-Identifier: GPL-2.0-or-later
// The keys of `hvcluster firewall ... --json` that the page reads. proto/firewall.proto explains them.

/** @typedef {"allow" | "deny" | "block" | "except"} Action */
/**
 * @typedef {{
 *   name: string, project: string, description: string, allow: string[], deny: string[], tags: string[], projects: string[],
 *   block: string[], except: string[], networks: string[], incoming: string, outgoing: string,
 *   vms: number, names: string[], named: string[], editable: boolean, counts: {action: Action, rule: string, packets: number}[]
 * }} Group
 */
/** @typedef {{mac: string, dropped_in: number, dropped_out: number, dropped_by_guard: number, unremembered: number}} NicCount */
/** @typedef {{groups: Group[], nics: NicCount[], upgrading: boolean, notices?: {code: string, text: string}[]}} Groups */

/** @typedef {{side: string, cause: string, group: string, rule: string, text: string}} Step */
/**
 * @typedef {{
 *   reaches: boolean, family: string, client_mac: string, client_address: string, server_mac: string, server_address: string,
 *   depends_on_address: boolean, steps: Step[]
 * }} Path
 */
/** @typedef {{reaches: boolean, client: string, server: string, service: string, paths: Path[], notes: string[]}} Verdict */

export {};
