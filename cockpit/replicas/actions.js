// SPDX-License-Identifier: GPL-2.0-or-later
// Actions on one replicated VM, or on all of a site. The warnings of a failover and a discard are the CLI's.
import { act, confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, selectField, textField } from "../lib/form.js";
import { may, status } from "../lib/store.js";
import { prose } from "../lib/widgets.js";
import { networkList } from "../networks/choices.js";
import { purgeField } from "../trash/parts.js";
import { sameVmAsNow } from "../vms/source.js";
import { AGE_MS } from "./parts.js";
import { editReplica, moveHostCopy } from "./settings.js";

/** @typedef {import("./types.js").Replica} Replica */
/** @typedef {import("../lib/cli.js").Command} Command */
/** @typedef {import("../lib/dialog.js").Values} Values */
/** @typedef {{title: string, args?: string[], site?: string, onHost?: boolean}} Subject one VM, or a site's */

const NOT_THE_SOURCE = "Only at the site that sends";
const NOT_THE_COPY = "Only at the site with the replica";

/** @param {string} verb @param {Subject} subject @param {Command["options"]} [options] @returns {Command} */
function commandOf(verb, { args, site }, options) {
    return { verb: `replica ${verb}`, args, options: { site, ...options } };
}

/** @param {Subject} subject */
const vmsOf = ({ args = [] }) => args.map(sameVmAsNow);

/**
 * The button stays disabled until the warnings are shown.
 * @param {Subject} subject
 * @param {{title: string, label: string, typed: string, fields: (values: Values) => import("../lib/dom.js").Child,
 *   command: (values: Values) => Command}} question
 */
function confirmLoss(subject, { title, label, typed, fields, command }) {
    const line = (/** @type {string} */ text) => h("p", { style: { "padding-left": `${text.search(/\S/) / 2}rem` } }, prose(text));
    openDialog({
        title,
        label,
        danger: true,
        wide: true,
        everyMs: AGE_MS,
        subjects: vmsOf(subject),
        body: (values, { latest }) => [
            h("div.stack", { key: "warnings" }, latest?.answer.warnings?.map(line)),
            fields(values),
            textField("typed", `Type ${typed} to confirm`),
        ],
        ready: (values, dryRun) => values.typed?.trim() === typed && dryRun.isCurrent(),
        command,
    });
}

/** @param {Subject} subject @param {boolean} inDoubt */
function failover(subject, inDoubt) {
    const help = "An id of this site's backups. The restore goes on if you close this page.";
    confirmLoss(subject, {
        title: `Take over ${subject.title}`,
        label: "Take over",
        typed: "failover",
        fields: () => [
            subject.args && !subject.onHost && status().backups
                && textField("point", "Older restore point", { placeholder: "The latest sync", help }),
            checkField("stopped", "Do not start"),
            inDoubt && checkField("force", "Also take a replica in doubt"),
        ],
        command: ({ point, stopped, force }) => commandOf("failover", subject, {
            point: point?.trim(), stopped: Boolean(stopped), force: Boolean(force), yes: true, "no-wait": true,
        }),
    });
}

/** @param {Subject} subject */
function discard(subject) {
    const command = (/** @type {Values} */ values) => commandOf("discard", subject, { yes: true, purge: Boolean(values["--purge"]) });
    const title = `Discard ${subject.onHost ? "the old" : "this site's"} disks of ${subject.title}`;
    const fields = (/** @type {Values} */ values) => subject.onHost && purgeField(values);
    confirmLoss(subject, { title, label: "Discard", typed: "discard", fields, command });
}

/** @param {Subject} subject */
function handover(subject) {
    const title = `Hand over ${subject.title}`;
    openDialog({
        title,
        label: "Hand over",
        danger: true,
        subjects: vmsOf(subject),
        body: () => [
            h("p", {}, "The guests are shut down, and start at the other site when their last changes are there. Nothing is lost."),
            checkField("stopped", "Do not start"),
        ],
        command: ({ stopped }) => commandOf("handover", subject, { stopped: Boolean(stopped) }),
    });
}

/** @param {Subject} subject */
function release(subject) {
    confirmAction({
        title: `Release ${subject.title}`,
        text: "A VM that the other site has taken over meanwhile runs at both sites, until they talk. Make sure that nobody has done that.",
        label: "Release",
        subjects: vmsOf(subject),
        command: commandOf("release", subject),
    });
}

/** @param {Subject} subject @param {Replica[]} replicas those that the subject stands for */
export function switchItems(subject, replicas) {
    const some = (/** @type {string[]} */ ...roles) => replicas.some(({ role }) => roles.includes(role));
    const all = subject.site ? " all" : "";
    return [
        may("replica handover") && { label: `Hand over${all}`, run: () => handover(subject), reason: !some("source") && NOT_THE_SOURCE },
        may("replica release") && {
            label: `Release${all}`, danger: true, run: () => release(subject),
            reason: !replicas.some(({ state }) => state === "waiting") && "No start waits for the other site",
        },
        may("replica failover") && {
            label: `Take over${all}`, danger: true, run: () => failover(subject, replicas.some((one) => one.in_doubt)),
            reason: !some("copy") && NOT_THE_COPY,
        },
        may("replica discard") && {
            label: `Discard${all}`, danger: true, run: () => discard(subject),
            reason: !some("taken-over", "superseded") && "Only after a takeover",
        },
    ];
}

/** @param {Replica} replica */
function hostItems({ name, whole, in_doubt: inDoubt, old_disks: old }) {
    const subject = { title: name, args: [name], onHost: true };
    return [
        may("replica failover") && {
            label: "Take over", danger: true, run: () => failover(subject, inDoubt),
            reason: !whole && !inDoubt && "The replica is not complete",
        },
        may("replica discard") && {
            label: "Discard old disks", danger: true, run: () => discard(subject), reason: !old.length && "Only after a failover",
        },
    ];
}

/** @param {Replica} replica */
function remove({ name, site }) {
    openDialog({
        title: `End the replication of ${name}`,
        label: "End",
        danger: true,
        subjects: [sameVmAsNow(name)],
        body: (values) => (site
            ? h("p", {}, "The VM no longer survives the loss of its site. No disk is deleted at either site.")
            : [h("p", {}, "The VM no longer survives the loss of its host. Its replica is deleted."), purgeField(values)]),
        command: (values) => ({ verb: "replica remove", args: [name], options: { purge: Boolean(values["--purge"]) } }),
    });
}

/** @param {Subject} subject */
function testOnNetwork(subject) {
    const title = `Test failover: ${subject.title}`;
    const names = () => networkList().data?.networks.filter(({ kind }) => kind === "private").map(({ name }) => name) ?? [];
    const help = "For the clone's first NIC. Clones on one network reach each other, with their originals' addresses.";
    openDialog({
        title,
        label: "Start",
        body: () => selectField("net", "Private network", [["", "Choose"], ...names()], { required: true, help }),
        command: ({ net }) => commandOf("test", subject, { net }),
    });
}

/** @param {Replica} replica */
export function replicaItems(replica) {
    const { name, role, whole, settings, test_vm: testVm } = replica;
    const subject = { title: name, args: [name] };
    /** @param {string} label @param {Command} command @param {string | false} reason @param {string} [success] */
    const item = (label, command, reason, success) =>
        may(command.verb) && { label, reason, run: () => act(`${label}: ${name}`, command, success) };
    const notSending = role !== "source" && NOT_THE_SOURCE;
    const untestable = role === "copy" ? !whole && "The replica is not complete" : NOT_THE_COPY;
    return [
        may("replica set") && { label: "Edit", run: () => editReplica(replica), reason: notSending },
        item(settings?.paused ? "Resume" : "Pause", commandOf(settings?.paused ? "resume" : "pause", subject), notSending),
        item("Compare the disks", commandOf("resync", subject), notSending, `The disks of ${name} will be compared with the replica`),
        Boolean(replica.copy_host) && may("replica move") && { label: "Move the replica", run: () => moveHostCopy(replica) },
        testVm
            ? item("End the test", commandOf("test", subject, { end: true }), false)
            : Boolean(replica.site) && item("Test failover", commandOf("test", subject), untestable),
        !testVm && Boolean(replica.site) && may("replica test") &&
            { label: "Test on a private network", reason: untestable, run: () => testOnNetwork(subject) },
        ...(replica.site ? switchItems(subject, [replica]) : hostItems(replica)),
        may("replica remove") && { label: "End replication", danger: true, run: () => remove(replica) },
    ];
}
