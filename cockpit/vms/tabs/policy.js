// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's attributes by topic.
import { optionCards } from "../../lib/options.js";
import { grantTerms, may } from "../../lib/store.js";
import { ATTRIBUTES } from "../../settings/words.js";

/** @param {import("../types.js").Details} details */
export function policyTab({ vm, attributes, attribute_help: help, attribute_choices: choices, changed_attributes: changed }) {
    const options = attributes.map(({ key, value }) =>
        ({ key, value, help: help[key] ?? "", choices: choices[key] ?? [], changed: changed.some((item) => item.key === key) }));
    return optionCards(options, ATTRIBUTES, may("vm set", vm) && {
        keys: grantTerms("vm set")?.keys,
        of: `policy: ${vm.name}`,
        command: (key, value) => ({ verb: "vm set", args: [vm.name, `${key}=${value}`] }),
    });
}
