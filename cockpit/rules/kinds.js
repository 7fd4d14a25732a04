// SPDX-License-Identifier: GPL-2.0-or-later
// The kinds of rules.

/** `takes` is what a rule names beside its VMs. @type {Record<string, {label: string, takes?: "hosts" | "vm"}>} */
export const KINDS = {
    apart: { label: "Keep apart" },
    together: { label: "Keep together" },
    nodes: { label: "Run on these hosts", takes: "hosts" },
    ban: { label: "Avoid these hosts", takes: "hosts" },
    follow: { label: "Follow another VM", takes: "vm" },
    after: { label: "Start after another VM", takes: "vm" },
};

/** As the column STRENGTH of `hvcluster rule list`. @param {import("../lib/types.js").Rule} rule */
export function isHard({ kind, hard, mandatory }) {
    return kind === "after" ? mandatory : hard || kind === "follow";
}
