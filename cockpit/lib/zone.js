// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that puts a host, a storage or the witness into a zone.
import { openEdit } from "./edit.js";
import { textField } from "./form.js";

/**
 * @param {string} subject
 * @param {{zone: string}} object
 * @param {import("./edit.js").Source<{zone: string}>} source
 * @param {(zone: string) => import("./cli.js").Command} command
 */
export function changeZone(subject, object, source, command) {
    openEdit({
        title: `Set the zone of ${subject}`,
        label: "Set",
        of: object,
        source,
        body: (_, { zone }) => textField("zone", "Zone", { value: zone, help: "The room or rack with which it fails. Empty for none." }),
        command: ({ zone }) => command(zone.trim() || "none"),
    });
}
