// SPDX-License-Identifier: GPL-2.0-or-later
// Admission control, the setting survive: how many hosts' loss the cluster keeps room for.
import { h } from "../lib/dom.js";
import { textField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { changeSetting, setting } from "../lib/settings.js";
import { may } from "../lib/store.js";
import { button, iconText } from "../lib/widgets.js";

/** @param {string} present */
function changeSurvive(present) {
    changeSetting("survive", "Admission control", (value) => [
        h("p", {}, "A start, growth, move or rule is refused if VMs would find no place after the loss of this many hosts."),
        textField("value", "Hosts that may fail", { value, inputmode: "numeric", help: "0 turns this off. A failover is never refused." }),
    ], present);
}

/** A broken promise is among the warnings of the status. */
export function surviveLine() {
    const value = setting("survive");
    if (value === undefined) return null;
    const hosts = Number(value);
    const losses = [hosts > 0 && count(hosts, "host"), setting("survive_zone") === "on" && "a zone"].filter(Boolean).join(" or ");
    return iconText("info", h("strong", {}, "Admission control"), h("p.muted", {},
        losses ? `keeps room for the loss of ${losses} ` : "off: no capacity is reserved for a failover ",
        may("set") && button("Change", () => changeSurvive(value), "link", { "aria-label": "Change admission control" })));
}
