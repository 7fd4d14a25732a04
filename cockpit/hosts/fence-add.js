// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that adds a fence device.
import { submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, selectField, textArea, textField } from "../lib/form.js";
import { status } from "../lib/store.js";

/** @typedef {import("../lib/dialog.js").Values} Values */

const SEVERAL_HOSTS = "*";
const COMMON_AGENTS = ["fence_ipmilan", "fence_redfish", "fence_idrac", "fence_ilo5", "fence_apc", "fence_sbd", "fence_scsi"];
/** The keys that cli/cmd_fence.c refuses. Its refusal would come after the secret has been on a command line. */
const SECRET_KEY = /passw|passphrase|secret|token|community|priv_key|hmac/i;

/** @param {Values} values @returns {import("../lib/cli.js").Command} */
function commandOf({ host, device, agentOptions, password, passwordKey, unfence, ...plain }) {
    const option = agentOptions.split("\n").map((line) => line.trim()).filter(Boolean);
    const secret = option.map((line) => line.split("=")[0]).find((key) => SECRET_KEY.test(key) && !key.includes("script"));
    if (secret) throw new Error(`The option ${secret} is a secret. Enter its value in the field Password.`);
    return {
        verb: "fence add",
        args: host === SEVERAL_HOSTS ? [device] : [host, device],
        options: { ...plain, option, unfence: Boolean(unfence), "secret-stdin": password && (passwordKey || "password") },
        input: password && `${password}\n`,
    };
}

function advancedFields() {
    return h("details", {}, h("summary", {}, "More settings"), h("div.fields", {},
        textField("level", "Level", { type: "number", value: "1", help: "The next level is tried when one fails." }),
        textField("timeout", "Timeout in seconds", { type: "number" }),
        textField("delay", "Delay in seconds", { type: "number" }),
        textField("delay-random", "Random delay in seconds", { type: "number" }),
        selectField("proof", "Success means", [["", "The agent's default"], ["seen", "Seen off"], ["waited", "Waited long enough"]]),
        textField("passwordKey", "Option that takes the secret", { placeholder: "password" }),
        checkField("unfence", "Unfence before the host gets VMs")));
}

/** @param {string} [host] */
export function addDevice(host) {
    const title = "Add fence device";
    const hosts = [...status().nodes.map((node) => node.name), [SEVERAL_HOSTS, "Several hosts"]];
    openDialog({
        title,
        label: "Add",
        body: (values) => [
            h("div.fields", {},
                selectField("host", "Host", hosts, { value: host }),
                textField("device", "Name", { required: true, placeholder: "ipmi" }),
                values.host === SEVERAL_HOSTS && textField("map", "Outlets", { required: true, placeholder: "host1=3,host2=4" })),
            textField("agent", "Agent", { required: true, list: "fence-agents", placeholder: COMMON_AGENTS[0] }),
            h("datalist", { id: "fence-agents" }, COMMON_AGENTS.map((value) => h("option", { value }))),
            textArea("agentOptions", "Options", {
                placeholder: "ip=10.0.9.1\nusername=admin\nlanplus=1",
                help: "One KEY=VALUE on each line; see the agent's man page.",
            }),
            textField("password", "Password", { type: "password", autocomplete: "new-password" }),
            advancedFields(),
        ],
        submit: (values) => submit(title, commandOf(values)),
    });
}
