// SPDX-License-Identifier: GPL-2.0-or-later
// The dialogs that take a host down: Reboot, and "Prepare for shutdown".
import { submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, radioField } from "../lib/form.js";
import { setting } from "../lib/settings.js";
import { may, status } from "../lib/store.js";
import { toast } from "../lib/toasts.js";
import { downtimeFields, downtimeOptions } from "./roll.js";

/** @typedef {import("../lib/types.js").Host} Host */

const KEEP_OPEN = "Keep this page open until then. Its connection will end.";

/** What the setting node_shutdown does to the VMs. @type {Record<string, {reboot: string, shutdown: string}>} */
const FATES = {
    conditional: { reboot: "are shut down, and start again when it is back", shutdown: "are shut down, and start on other hosts" },
    freeze: { reboot: "are shut down, and start again when it is back", shutdown: "are shut down, and start again when it is back" },
    failover: { reboot: "are shut down, and start on other hosts", shutdown: "are shut down, and start on other hosts" },
    migrate: { reboot: "leave by live migration", shutdown: "leave by live migration" },
};

/** @param {string} name @param {"shutdown" | "reboot"} kind */
function policyView(name, kind) {
    return h("p", {}, `The VMs of ${name} ${FATES[setting("node_shutdown") ?? ""]?.[kind] ?? "are shut down or moved"}.`);
}

/** @param {string} name @param {"shutdown" | "reboot"} kind @param {boolean} execute */
const announcement = (name, kind, execute) => ({ verb: `node ${kind}`, args: [name], options: { execute } });

/** @param {string} title @param {string} name @param {import("../lib/cli.js").Command} command */
async function announce(title, name, command) {
    await submit(title, command);
    toast("ok", `${name} may go down now`);
}

/** A rolling update needs another host for the VMs, and `host reboot --execute` works only on the host itself. @param {Host} host */
function waysToReboot({ self }) {
    const moves = may("roll") && status().nodes.length > 1;
    const help = "Its VMs leave by live migration, and come back afterwards.";
    return [
        ...moves ? [["only", "Reboot without updates", help], ["always", "Install updates and reboot", help]] : [],
        ...self ? [["now", "Reboot without a drain", `It reboots as soon as that is safe. ${KEEP_OPEN}`]] : [],
        ["prepare", "Only prepare", "You reboot the host yourself when the task has ended."],
    ];
}

/** @param {Host} host */
export function reboot(host) {
    const { name } = host;
    const title = `Reboot ${name}`;
    const ways = waysToReboot(host);
    const drains = (/** @type {string} */ way) => way === "only" || way === "always";
    openDialog({
        title,
        label: "Begin",
        danger: true,
        body: ({ way = ways[0][0] }) => [radioField("way", "How", ways), drains(way) ? downtimeFields() : policyView(name, "reboot")],
        command: (values) => (drains(values.way)
            ? { verb: "roll", args: [name], options: { reboot: values.way, ...downtimeOptions(values) } }
            : announcement(name, "reboot", values.way === "now")),
        // The dry run of `roll` is an operation of its own, so the drain with which it begins is tried.
        check: ({ way }) => (drains(way) ? { verb: "node drain", args: [name] } : announcement(name, "reboot", false)),
        submit: ({ way }, command) => (drains(way) ? submit(title, command) : announce(title, name, command)),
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
            policyView(name, "shutdown"),
            h("p", {}, "You can power off the host when this task has ended."),
            self && checkField("execute", `Then power off ${name}`, { help: KEEP_OPEN }),
        ],
        command: ({ execute }) => announcement(name, "shutdown", Boolean(execute)),
        submit: (_, command) => announce(title, name, command),
    });
}
