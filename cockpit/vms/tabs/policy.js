// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's attributes by topic.
import { optionCards } from "../../lib/options.js";
import { grantTerms, isMember, may } from "../../lib/store.js";
import { empty } from "../../lib/widgets.js";
import { ATTRIBUTES } from "../../settings/words.js";
import { fromDetails } from "../source.js";

/** @param {import("../types.js").Details} details */
function optionsOf({ attributes, attribute_help: help, attribute_choices: choices, changed_attributes: changed }) {
    return attributes.map(({ key, value }) =>
        ({ key, value, help: help[key] ?? "", choices: choices[key] ?? [], changed: changed.some((item) => item.key === key) }));
}

/** @param {import("../types.js").Details} details */
export function policyTab(details) {
    const { vm } = details;
    const keys = grantTerms("vm set")?.keys;
    // Of the administrators' attributes, a member sees only those that they have changed.
    const shown = optionsOf(details).filter((option) => !isMember() || option.changed || keys?.includes(option.key));
    if (!shown.length) return empty("The VM has the default policy.");
    return optionCards(shown, ATTRIBUTES, may("vm set", vm) && {
        keys,
        of: `policy: ${vm.name}`,
        source: fromDetails(vm, optionsOf),
        command: (key, value) => ({ verb: "vm set", args: [vm.name, `${key}=${value}`] }),
    });
}
