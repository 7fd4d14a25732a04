// SPDX-License-Identifier: GPL-2.0-or-later
// The dialogs that add a fence device, and change one.
import { fieldError } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { openEdit } from "../lib/edit.js";
import { checkField, selectField, textArea, textField } from "../lib/form.js";
import { status } from "../lib/store.js";

/** @typedef {import("../lib/dialog.js").Values} Values */
/** @typedef {import("../lib/types.js").FenceDevice} FenceDevice */

const SEVERAL_HOSTS = "*";
const COMMON_AGENTS = ["fence_ipmilan", "fence_redfish", "fence_idrac", "fence_ilo5", "fence_apc", "fence_sbd", "fence_scsi"];
/** The keys that cli/fence/cmd_fence.c refuses. Its refusal would come after the secret has been on a command line. */
const SECRET_KEY = /passw|passphrase|secret|token|community|priv_key|hmac/i;

/** @param {string} line KEY=VALUE */
const keyOf = (line) => line.split("=")[0];

/** @param {string} text the field Options */
function optionLines(text) {
    const lines = text.split("\n").map((line) => line.trim()).filter(Boolean);
    const secret = lines.map(keyOf).find((key) => SECRET_KEY.test(key) && !key.includes("script"));
    if (secret) throw fieldError("agentOptions", `The option ${secret} is a secret. Enter its value in the field Password.`);
    const repeated = lines.map(keyOf).find((key, i, keys) => keys.indexOf(key) < i);
    if (repeated) throw fieldError("agentOptions", `The option ${repeated} is given twice. Delete one of its lines.`);
    return lines;
}

/**
 * @param {string} verb
 * @param {string[]} args
 * @param {string[]} option the agent's options
 * @param {Values} values
 * @returns {import("../lib/cli.js").Command}
 */
function commandOf(verb, args, option, values) {
    const { agent, map, level, timeout, delay, randomDelay, proof, unfence, password, passwordKey } = values;
    const options = {
        agent, map, option, level, timeout, delay, "delay-random": randomDelay, proof, unfence: Boolean(unfence),
        "secret-stdin": password && (passwordKey || "password"),
    };
    return { verb, args, options, input: password && `${password}\n` };
}

/** @param {FenceDevice} [device] */
function advancedFields(device) {
    const number = (/** @type {number | undefined} */ value) => ({ type: "number", value: value ? String(value) : "" });
    const proofs = [["", device ? "Unchanged" : "The agent's default"], ["seen", "Seen off"], ["waited", "Waited long enough"]];
    return h("details", {}, h("summary", {}, "More settings"), h("div.fields", {},
        textField("level", "Level", { ...number(device?.level ?? 1), help: "The next level is tried when one fails." }),
        textField("timeout", "Timeout in seconds", number(device?.timeout_s)),
        textField("delay", "Delay in seconds", number(device?.delay_s)),
        textField("randomDelay", "Random delay in seconds", { ...number(device?.delay_random_s), arg: "--delay-random" }),
        selectField("proof", "Success means", proofs),
        textField("passwordKey", "Option that takes the secret", { value: device?.secret_names[0], placeholder: "password" }),
        !device && checkField("unfence", "Unfence before the host gets VMs")));
}

/** @param {FenceDevice} [device] */
function agentFields(device) {
    return [
        textField("agent", "Agent", { value: device?.agent, required: true, list: "fence-agents", placeholder: COMMON_AGENTS[0] }),
        h("datalist", { id: "fence-agents" }, COMMON_AGENTS.map((value) => h("option", { value }))),
        textArea("agentOptions", "Options", {
            arg: "agentOptions --option",
            value: device?.options.map(({ key, value }) => `${key}=${value}`).join("\n"),
            placeholder: "ip=10.0.9.1\nusername=admin\nlanplus=1",
            help: "One KEY=VALUE on each line; see the agent's man page.",
        }),
        textField("password", "Password", {
            type: "password", autocomplete: "new-password", placeholder: device?.secret_names.length ? "Unchanged" : null,
            arg: "--secret-stdin --secret-file",
        }),
        advancedFields(device),
    ];
}

/** @param {string} [host] */
export function addDevice(host) {
    const hosts = [...status().nodes.map((node) => node.name), [SEVERAL_HOSTS, "Several hosts"]];
    openDialog({
        title: "Add fence device",
        label: "Add",
        body: (values) => [
            h("div.fields", {},
                selectField("host", "Host", hosts, { value: host }),
                textField("device", "Name", { required: true, placeholder: "ipmi" }),
                values.host === SEVERAL_HOSTS && textField("map", "Outlets", { required: true, placeholder: "host1=3,host2=4" })),
            agentFields(),
        ],
        command(values) {
            const args = values.host === SEVERAL_HOSTS ? [values.device] : [values.host, values.device];
            return commandOf("fence add", args, optionLines(values.agentOptions), values);
        },
    });
}

/** `fence set` keeps what it is not given, so a deleted option is sent as KEY=, and a deleted delay as 0. @param {FenceDevice} shown */
export function editDevice(shown) {
    const isShown = (/** @type {FenceDevice} */ { node, device }) => node === shown.node && device === shown.device;
    openEdit({
        title: `Edit ${shown.device} of ${shown.node}`,
        label: "Save",
        of: shown,
        source: { read: { verb: "fence list" }, find: (/** @type {{devices: FenceDevice[]}} */ { devices }) => devices.find(isShown) },
        body: (_, device) => [
            h("p", {}, "The changed device is tested like a new one, and counts as a proof again when it has seen its host on.",
                device.shared && " The other hosts of this device keep their settings."),
            agentFields(device),
        ],
        command(values, device) {
            const lines = optionLines(values.agentOptions);
            const changed = lines.filter((line) => !device.options.some(({ key, value }) => line === `${key}=${value}`));
            const deleted = device.options.filter(({ key }) => !lines.map(keyOf).includes(key)).map(({ key }) => `${key}=`);
            const delays = { delay: values.delay || "0", randomDelay: values.randomDelay || "0" };
            return commandOf("fence set", [device.node, device.device], [...changed, ...deleted], { ...values, ...delays });
        },
    });
}
