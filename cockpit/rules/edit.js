// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that adds or changes a rule.
import { submit } from "../lib/actions.js";
import { EMPTY, fieldError, run } from "../lib/cli.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, selectField, textField } from "../lib/form.js";
import { fixedChoices } from "../lib/help.js";
import { status, vmList } from "../lib/store.js";
import { tagField, tagsOf } from "../vms/labels.js";
import { KINDS, isHard } from "./kinds.js";

/** @typedef {import("../lib/types.js").Rule} Rule */
/** @typedef {import("../lib/dialog.js").Values} Values */

const SUGGESTIONS = 20;

/**
 * A field for names of VMs, which suggests completions of the last name.
 * @param {string} name
 * @param {string} label
 * @param {Values} values
 * @param {import("../lib/form.js").FieldOptions} options
 */
function vmField(name, label, values, options) {
    const typed = values[name] ?? "";
    const earlier = typed.split(/[\s,]+/);
    const last = earlier.pop() ?? "";
    const found = (vmList().data?.vms ?? []).filter((vm) => vm.name.startsWith(last) && !earlier.includes(vm.name)).slice(0, SUGGESTIONS);
    return h("div", {},
        textField(name, label, { required: true, list: `${name}-names`, ...options }),
        h("datalist", { id: `${name}-names` }, found.map((vm) => h("option", { value: typed + vm.name.slice(last.length) }))));
}

/** A rule has either named VMs or tags. @param {Values} values @param {Rule} [rule] */
function memberFields(values, rule) {
    const byTags = "name" in values ? values.byTags : rule?.tags.length;
    return [
        checkField("byTags", "Select the VMs by tag", { checked: Boolean(rule?.tags.length) }),
        byTags
            ? tagField("Tags", values, { required: true, value: rule?.tags.join(", "), help: "VMs with one of them, also those to come." })
            : vmField("vms", "VMs", values, { value: rule?.vms.join(", "), help: "Names, separated by commas." }),
    ];
}

/** @param {Values} values @param {Rule} [rule] */
function hostFields(values, rule) {
    const ranked = values.kind === "nodes";
    const rows = status().nodes.map(({ name }) => {
        const entry = rule?.nodes.find(({ node }) => node === name);
        const priority = { type: "number", name: `priority:${name}`, placeholder: "Priority", defaultValue: String(entry?.priority || "") };
        return h("div.choice", { key: name },
            checkField(`host:${name}`, name, { checked: Boolean(entry) }),
            ranked && values[`host:${name}`] && h("input", { ...priority, "aria-label": `Priority of ${name}` }));
    });
    return h("fieldset", {}, h("legend", {}, "Hosts"), rows, ranked && h("small", {}, "The host with the highest priority is preferred."));
}

/** @param {Rule} [rule] */
function readinessFields(rule) {
    return h("fieldset", { key: "readiness" }, h("legend", {}, "Wait until the other VM is ready"),
        checkField("agent", "Wait for its guest agent", { checked: rule?.agent }),
        h("div.fields", {},
            textField("delay", "Delay (seconds)", {
                type: "number", min: 0, value: String(rule?.delay_s || ""), help: "After its start, or after its agent's answer.",
            }),
            textField("limit", "Limit (seconds)", {
                type: "number", min: 1, value: String(rule?.limit_s || ""), help: "Then the VM starts anyway. Default: the delay plus 300.",
            })));
}

/** The help says "hosts" for the kind that the JSON calls "nodes"; the command takes both. */
function kindChoices() {
    return fixedChoices("rule add", "KIND").map(([word]) => (word === "hosts" ? "nodes" : word))
        .map((kind) => [kind, KINDS[kind]?.label ?? kind]);
}

/** @param {Values} values @param {Rule} [rule] */
function fields(values, rule) {
    const kind = values.kind ?? rule?.kind ?? "apart";
    const takes = KINDS[kind]?.takes;
    return [
        h("div.fields", {},
            textField("name", "Name", { required: true, value: rule?.name, readonly: Boolean(rule) }),
            selectField("kind", "Kind", kindChoices(), { required: true, value: rule?.kind ?? "apart" })),
        takes === "vm"
            ? vmField("vm", "VM", values, { value: rule?.vms[0], arg: "VM --vms" })
            : memberFields(values, rule),
        takes === "vm" && vmField("other", "Other VM", values, { value: rule?.vms[1] }),
        takes === "hosts" && hostFields(values, rule),
        kind === "after" && readinessFields(rule),
        kind === "after" && checkField("hard", "Also stop the VM while the other VM does not run", {
            checked: rule?.kind === "after" && isHard(rule),
            help: "This makes it a hard rule: stopping the other VM shuts this one down. Without it the rule only orders their starts.",
        }),
        kind !== "follow" && kind !== "after" && checkField("soft", "Soft rule", {
            checked: rule && !isHard(rule),
            help: "A soft rule is a preference. A hard rule can move running VMs, or keep a VM from running.",
        }),
    ];
}

/** @param {Values} values @param {Rule} [rule] @returns {import("../lib/cli.js").Command} */
function commandOf(values, rule) {
    const { name, kind, vm, other, agent, delay, limit } = values;
    const takes = KINDS[kind]?.takes;
    const tag = takes !== "vm" && values.byTags ? tagsOf(values.tags) : [];
    const vms = (takes === "vm" ? `${vm} ${other}` : values.vms ?? "").split(/[\s,]+/).filter(Boolean).join();
    const hosts = status().nodes.filter((host) => takes === "hosts" && values[`host:${host.name}`])
        .map((host) => [host.name, values[`priority:${host.name}`]].filter(Boolean).join("=")).join();
    const soft = kind === "after" ? !values.hard : Boolean(values.soft);
    if (kind === rule?.kind) {
        const readiness = kind === "after" && { [agent ? "agent" : "no-agent"]: true, delay: delay || "0", limit: limit || "0" };
        const members = tag.length ? { tag } : { vms: vms || EMPTY };
        const options = { ...members, hosts: takes === "hosts" && (hosts || EMPTY), [soft ? "soft" : "hard"]: true, ...readiness };
        return { verb: "rule set", args: [name], options };
    }
    // `rule set` cannot change the kind.
    const words = takes === "vm" ? [vm?.trim(), other?.trim()] : [tag.length ? "" : vms, hosts];
    const readiness = agent || Number(delay) ? { agent: Boolean(agent), delay, limit } : {};
    return { verb: "rule add", args: [name, kind, ...words.filter(Boolean)], options: { soft, tag, ...readiness } };
}

/** `rule add` replaces a rule of the same name without asking. @param {string} name */
async function checkUnused(name) {
    /** @type {{rules: Rule[]}} */
    const { rules } = await run({ verb: "rule list" });
    if (rules.some((rule) => rule.name === name)) {
        throw fieldError("name", `The rule ${name} exists already. Choose another name, or edit it.`);
    }
}

/** @param {Rule} [rule] none for a new rule */
export function editRule(rule) {
    const title = rule ? `Edit rule ${rule.name}` : "Add rule";
    openEdit({
        title,
        label: rule ? "Save" : "Add",
        of: rule,
        source: listed("rule list", "rules", rule?.name),
        lists: { vms: ", ", tags: ", " },
        body: fields,
        command: commandOf,
        submit: async (values, command) => {
            if (!rule) await checkUnused(values.name);
            await submit(title, command);
        },
    });
}
