// SPDX-License-Identifier: GPL-2.0-or-later
// The card of an upgrade of hvcluster that is not finished: each host's release, and the button that finishes it.
import { confirmAction } from "../lib/actions.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { alertBox, button, card, hostLink, prose } from "../lib/widgets.js";

/** @typedef {{name: string, version: string, missing: string}} UpgradeHost */
/** @typedef {{text: string, ends_in_ms: number, hosts: UpgradeHost[]}} Upgrade */

/** @type {import("../lib/table.js").Column<UpgradeHost>[]} */
const COLUMNS = [
    { title: "Host", cell: (host) => hostLink(host.name) },
    { title: "Release", cell: (host) => host.version },
    { title: "Remark", width: "60%", cell: (host) => prose(host.missing) },
];

function finishUpgrade() {
    confirmAction({
        title: "Finish the upgrade",
        text: "The new features work from now on, and no host can go back to the former release.",
        label: "Finish",
        command: { verb: "upgrade finish" },
    });
}

export function upgradeCard() {
    /** @type {Upgrade | undefined} */
    const upgrade = query({ verb: "upgrade" }).data;
    const ready = Boolean(upgrade?.ends_in_ms);
    if (!upgrade || !(ready || upgrade.hosts.some((host) => host.missing))) return null;
    return card("Upgrade", [
        alertBox("info", ready ? "The upgrade can be finished" : "The upgrade is not complete", prose(upgrade.text)),
        table({ label: "Releases", columns: COLUMNS, rows: upgrade.hosts, key: (host) => host.name, empty: "No hosts." }),
    ], [ready && may("upgrade finish") && button("Finish upgrade", finishUpgrade)]);
}
