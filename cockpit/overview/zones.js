// SPDX-License-Identifier: GPL-2.0-or-later
// Whether the cluster outlives the loss of each zone.
import { h } from "../lib/dom.js";
import { reasonAndRemedy } from "../lib/forecast.js";
import { count } from "../lib/format.js";
import { may, query, status } from "../lib/store.js";
import { button, card, iconText } from "../lib/widgets.js";
import { changeZone } from "../lib/zone.js";

/** @type {Record<string, [import("../lib/widgets.js").Tone, string]>} */
const VERDICTS = {
    survived: ["ok", "its loss is survived"],
    "not-survived": ["warning", "its loss is not survived"],
    lost: ["warning", "all its hosts are away"],
};

/** @param {import("../lib/types.js").Zone} zone */
function zoneLine({ name, nodes, storages, witness, verdict, lacks }) {
    const [tone, words] = VERDICTS[verdict] ?? ["info", "not known yet"];
    const members = [...nodes, ...storages.map((storage) => `storage ${storage}`), witness && "the witness"].filter(Boolean);
    return h("li", { key: name }, iconText(tone, h("strong", {}, `Zone ${name}: ${words}`), h("p.muted", {}, members.join(", ")),
        lacks.map(({ aspect, text, remedy, vms }) =>
            reasonAndRemedy(`${aspect}${vms > 1 ? ` (${count(vms, "VM")})` : ""}: ${text}`, remedy))));
}

function witnessButton() {
    const quorum = query({ verb: "quorum" }).data;
    const command = (/** @type {string} */ zone) => ({ verb: "quorum device", args: ["set"], options: { zone } });
    const find = (/** @type {{device_zone: string}} */ { device_zone: zone }) => ({ zone });
    return quorum?.device_state && may("quorum device") &&
        button("Zone of the witness", () => changeZone("the witness", find(quorum), { read: { verb: "quorum" }, find }, command), "link");
}

export function zonesCard() {
    const { zones, zone_notes: notes } = status();
    return zones.length > 0 &&
        card("If a zone fails", [h("ul.list", {}, zones.map(zoneLine)), notes.map((note) => h("p.muted", {}, note))], witnessButton());
}
