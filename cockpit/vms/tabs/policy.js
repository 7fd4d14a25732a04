// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's attributes. Keys, values and meanings all come from `vm show`.
import { h } from "../../lib/dom.js";
import { table } from "../../lib/table.js";
import { button, card } from "../../lib/widgets.js";
import { offered, perform } from "../perform.js";

/** @param {import("../../lib/types.js").Vm} vm @param {string} key @param {string} value @param {string} help */
function editButton(vm, key, value, help) {
    // The help of an enumeration ends with its words: "...: report, reset".
    const choices = help.match(/: ([a-z-]+(?:, [a-z-]+)+)$/)?.[1].split(", ");
    const arg = `${key}=`;
    const action = { command: "vm set", label: "Edit policy", submit: "Apply", fields: [{ arg, label: key, help, choices }] };
    return offered(action) && button("Edit", () => perform(action, vm, { [arg]: value }), "link", { "aria-label": `Edit ${key}` });
}

/** @param {import("../types.js").Details} details */
export function policyTab({ vm, attributes, attribute_help: help }) {
    return card("Attributes", table({
        label: "Attributes",
        rows: attributes,
        key: ({ key }) => key,
        columns: [
            { title: "Attribute", width: "12rem", cell: ({ key }) => key },
            { title: "Value", width: "7rem", cell: ({ value }) => h("strong", {}, value) },
            { title: "Meaning", cell: ({ key }) => h("span.muted", {}, help[key]) },
            { title: "Actions", class: "actions", cell: ({ key, value }) => editButton(vm, key, value, help[key] ?? "") },
        ],
    }));
}
