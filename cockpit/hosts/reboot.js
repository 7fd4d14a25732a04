// SPDX-License-Identifier: GPL-2.0-or-later
// The dialogs that take a host down: Reboot, and "Prepare for shutdown".
import { submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, radioField } from "../lib/form.js";
import { may, query } from "../lib/store.js";
import { toast } from "../lib/toasts.js";
import { loaded } from "../lib/widgets.js";
import { downtimeFields, downtimeOptions } from "./roll.js";

/** @typedef {import("../lib/types.js").Host} Host */

const KEEP_OPEN = "Keep this page open until then. Its connection will end.";

/** @param {string} name */
function policyView(name) {
    const settingView = (/** @type {{settings: {key: string, value: string, help: string}[]}} */ { settings }) => {
        const setting = settings.find(({ key }) => key === "node_shutdown");
        return setting && h("p.muted", {}, h("code", {}, `${setting.key}=${setting.value}`), " ", setting.help);
    };
    return [
        h("p", {}, `The VMs of ${name} are shut down or moved, and the host is not fenced for going down.`),
        loaded(query({ verb: "settings" }), settingView),
    ];
}

/** @param {string} title @param {string} name @param {"shutdown" | "reboot"} kind @param {boolean} execute */
async function announce(title, name, kind, execute) {
    await submit(title, { verb: `node ${kind}`, args: [name], options: { execute } });
    toast("ok", `${name} may go down now`);
}

/** `host reboot --execute` works only on the host itself. Another host is rebooted by a roll, which also updates it. @param {Host} host */
function waysToReboot({ name, self }) {
    const login = self ? "" : ` To reboot it without updates from here, log in to ${name}.`;
    return [
        ...self ? [["now", "Reboot without updates", `It reboots as soon as that is safe. ${KEEP_OPEN}`]] : [],
        ...may("roll") ? [["roll", "Install updates and reboot", "Its VMs leave by live migration, and come back afterwards."]] : [],
        ["prepare", "Only prepare", `You reboot the host yourself when the task has ended.${login}`],
    ];
}

/** @param {Host} host */
export function reboot(host) {
    const { name } = host;
    const title = `Reboot ${name}`;
    const ways = waysToReboot(host);
    openDialog({
        title,
        label: "Begin",
        danger: true,
        body: ({ way = ways[0][0] }) => [radioField("way", "How", ways), way === "roll" ? downtimeFields() : policyView(name)],
        submit: (values) => (values.way === "roll"
            ? submit(title, { verb: "roll", args: [name], options: { reboot: "always", ...downtimeOptions(values) } })
            : announce(title, name, "reboot", values.way === "now")),
    });
}

/** @param {Host} host */
export function prepareShutdown({ name, self }) {
    const title = `Prepare ${name} for shutdown`;
    openDialog({
        title,
        label: "Prepare",
        danger: true,
        body: () => [
            policyView(name),
            h("p", {}, "You can power off the host when this task has ended."),
            self && checkField("execute", `Then power off ${name}`, { help: KEEP_OPEN }),
        ],
        submit: ({ execute }) => announce(title, name, "shutdown", Boolean(execute)),
    });
}
