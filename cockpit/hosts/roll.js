// SPDX-License-Identifier: GPL-2.0-or-later
// Updating the hosts one after the other: the dialogs that begin a roll or a drill, and the card of the latest one.
import { confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, selectField } from "../lib/form.js";
import { duration } from "../lib/format.js";
import { fixedChoices } from "../lib/help.js";
import { may, query, status } from "../lib/store.js";
import { table } from "../lib/table.js";
import { alertBox, badge, button, card, hostLink, prose } from "../lib/widgets.js";

/** @typedef {{name: string, state: string, rebooted: boolean, needs_reboot: boolean, finding: string, output: string}} RollHost */
/** @typedef {{text: string, note: string, forecast_ms: number, measured_ms: number}} DrillPhase */
/**
 * @typedef {{state: string, current: string, text: string, hint: string, rc: number, dry_run: boolean, hosts: RollHost[],
 *   drill: string, drill_phases: DrillPhase[]}} Roll
 */

const POLL_MS = 3000;
const REBOOTS = { needed: "if its update needs it", only: "always, and install no updates" };
const RESTART = "Restart VMs that cannot move live";
const TIED = "Shut down VMs that no other host can run";

export function downtimeFields() {
    return [
        checkField("restart", RESTART, { arg: "--restart-vms", help: "Otherwise such a VM stops the rolling update." }),
        checkField("tied", TIED, { arg: "--stop-tied-vms", help: "They start again when their host is back." }),
    ];
}

/** @param {import("../lib/dialog.js").Values} values */
export function downtimeOptions({ restart, tied }) {
    return { "restart-vms": Boolean(restart), "stop-tied-vms": Boolean(tied) };
}

/** @param {import("../lib/dialog.js").Values} values */
function chosenHosts(values) {
    return status().nodes.map((host) => host.name).filter((name) => values[`host-${name}`]);
}

export function beginRoll() {
    const title = "Update the hosts";
    openDialog({
        title,
        label: "Begin",
        danger: true,
        body: () => [
            h("p", {}, "One host after the other is drained, updated, rebooted and resumed. The first failure stops it all."),
            status().nodes.map((host) => checkField(`host-${host.name}`, host.name, { checked: true })),
            selectField("reboot", "Reboot a host", fixedChoices("roll", "--reboot", REBOOTS), { value: "needed" }),
            downtimeFields(),
            checkField("dry", "Only check the hosts"),
        ],
        ready: (values) => chosenHosts(values).length > 0,
        submit: (values) => submit(title, {
            verb: "roll",
            args: chosenHosts(values),
            options: { reboot: values.reboot, "dry-run": Boolean(values.dry), ...downtimeOptions(values) },
        }),
    });
}

/** @param {import("../lib/types.js").Host} host */
export function beginDrill({ name, fence_devices: devices, watchdog_ms: watchdog }) {
    const title = `Drill ${name}`;
    const ways = [...(devices ? [["device", "its fence device"]] : []), ...(watchdog ? [["watchdog", "its watchdog"]] : [])];
    openDialog({
        title,
        label: "Begin",
        danger: true,
        body: () => [
            h("p", {}, `${name} is drained, gets a small VM on each shared storage, and is switched off or reset without a shutdown.`),
            h("p", {}, "If its fence device is wired to another host, that one loses its power."),
            selectField("by", "Take it away by", ways),
            checkField("trust", "Use a fence device that is not known to be this host's: I have checked its wiring",
                { arg: "--trust-wiring" }),
            checkField("dry", "Only check the host"),
        ],
        submit: ({ by, trust, dry }) => submit(title, {
            verb: "drill", args: [name], options: { by, "trust-wiring": Boolean(trust), "dry-run": Boolean(dry), yes: true },
        }),
    });
}

function cancelDrill() {
    confirmAction({
        title: "Cancel the drill",
        text: "The drill's VMs are deleted. A host that is being taken away is waited for, unless the drill was cancelled before.",
        label: "Cancel drill",
        command: { verb: "roll cancel" },
    });
}

/** @param {Roll} roll */
function continueRoll({ current }) {
    openDialog({
        title: "Continue the rolling update",
        label: "Continue",
        body: () => [h("p", {}, "Hosts that are done are left alone."), checkField("skip", `Leave ${current} as it is`), downtimeFields()],
        command: (values) => ({
            verb: "roll continue",
            options: { skip: Boolean(values.skip), ...downtimeOptions(values) },
        }),
    });
}

function cancelRoll() {
    confirmAction({
        title: "Cancel the rolling update",
        text: "No further host is updated. An update or reboot in progress is waited for, unless you have cancelled before.",
        label: "Cancel update",
        command: { verb: "roll cancel" },
    });
}

/** @param {RollHost} host */
function outputButton({ name, output }) {
    const title = `Output of ${name}`;
    const body = () => h("code.block", {}, output.split("\n").map((line) => h("div", {}, line)));
    return output && button("Output", () => openDialog({ title, wide: true, body }), "link", { "aria-label": title });
}

/** @type {import("../lib/table.js").Column<RollHost>[]} */
const COLUMNS = [
    { title: "Host", cell: (host) => hostLink(host.name) },
    { title: "State", cell: (host) => host.state },
    { title: "Reboot", cell: (host) => (host.needs_reboot ? badge("warning", "needed") : host.rebooted && "done") },
    { title: "Latest check", width: "45%", cell: (host) => prose(host.finding) },
    { title: "Actions", class: "actions", cell: outputButton },
];

/** @type {import("../lib/table.js").Column<DrillPhase>[]} */
const PHASES = [
    { title: "Phase", cell: (phase) => phase.text },
    { title: "Forecast", cell: (phase) => phase.forecast_ms > 0 && duration(phase.forecast_ms) },
    { title: "Measured", cell: (phase) => phase.measured_ms > 0 && duration(phase.measured_ms) },
    { title: "Remark", cell: (phase) => prose(phase.note) },
];

/** @param {Roll} roll */
function drillCard({ state, rc, text, hint, dry_run: dry, drill_phases: rows }) {
    const verdict = state !== "done" ? state : rc ? "not passed" : "passed";
    const tone = state === "running" ? "info" : rc ? "warning" : "ok";
    return card("Drill", [
        alertBox(tone, `${dry ? "Dry run" : "Drill"} ${verdict}`, prose([text, hint].filter(Boolean).join("; "))),
        table({ label: "Phases of the drill", columns: PHASES, rows, key: (phase) => phase.text, empty: "No phases." }),
    ], [state === "running" && may("roll cancel") && button("Cancel drill", cancelDrill)]);
}

export function rollCard() {
    /** @type {Roll | undefined} */
    const roll = query({ verb: "roll status" }, { everyMs: status().ops.some((op) => op.kind === "roll") ? POLL_MS : undefined }).data;
    if (!roll || roll.state === "none") return null;
    if (roll.drill) return drillCard(roll);
    const stopped = roll.state === "stopped";
    const tone = roll.state === "running" ? "info" : roll.rc ? "warning" : "ok";
    return card("Rolling update", [
        alertBox(tone, `${roll.dry_run ? "Dry run" : "Rolling update"} ${roll.state}`,
            [prose(roll.text), !stopped && roll.hint && h("p", {}, "Next step: ", prose(roll.hint))]),
        table({ label: "Hosts of the rolling update", columns: COLUMNS, rows: roll.hosts, key: (host) => host.name, empty: "No hosts." }),
    ], [
        stopped && may("roll continue") && button("Continue", () => continueRoll(roll)),
        (stopped || roll.state === "running") && may("roll cancel") && button("Cancel update", cancelRoll),
    ]);
}
