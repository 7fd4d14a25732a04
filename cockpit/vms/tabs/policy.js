// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's attributes by topic.
import { optionCards } from "../../lib/options.js";
import { grantTerms, isMember, may } from "../../lib/store.js";
import { empty } from "../../lib/widgets.js";
import { ATTRIBUTES } from "../../settings/words.js";

/** @param {import("../types.js").Details} details */
export function policyTab({ vm, attributes, attribute_help: help, attribute_choices: choices, changed_attributes: changed }) {
    const options = attributes.map(({ key, value }) =>
        ({ key, value, help: help[key] ?? "", choices: choices[key] ?? [], changed: changed.some((item) => item.key === key) }));
    const keys = grantTerms("vm set")?.keys;
    // Of the administrators' attributes, a member sees only those that they have changed.
    const shown = options.filter((option) => !isMember() || option.changed || keys?.includes(option.key));
    if (!shown.length) return empty("The VM has the default policy.");
    return optionCards(shown, ATTRIBUTES, may("vm set", vm) && {
        keys,
        of: `policy: ${vm.name}`,
        command: (key, value) => ({ verb: "vm set", args: [vm.name, `${key}=${value}`] }),
    });
}
