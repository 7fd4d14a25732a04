// SPDX-License-Identifier: GPL-2.0-or-later
// The actions on the whole cluster: new hosts, quorum, disarming, shutdown.
import { checkCluster } from "../check/index.js";
import { act, confirmAction, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, selectField } from "../lib/form.js";
import { menu } from "../lib/menu.js";
import { may, query, status } from "../lib/store.js";
import { LISTS } from "../vms/choices.js";
import { beginRoll } from "./roll.js";

export function arm() {
    return act("Arm the cluster", { verb: "arm" });
}

function disarm() {
    openDialog({
        title: "Disarm the cluster",
        label: "Disarm",
        danger: true,
        body: () => [
            h("p", {}, "Nothing is fenced, started, stopped or moved until the cluster is armed. The VMs of a host that fails stay down."),
            checkField("ignore", "VMs will be started, stopped or moved by hand meanwhile"),
        ],
        command: ({ ignore }) => ({ verb: "disarm", options: { ignore: Boolean(ignore) } }),
    });
}

export function startup() {
    return act("Start the site", { verb: "startup" });
}

function shutdown() {
    openDialog({
        title: "Shut down the site",
        label: "Shut down",
        danger: true,
        body: () => [
            h("p", {}, "All VMs are shut down, and all hosts are powered off. When the hosts are back, the VMs that ran start again."),
            checkField("hold", "Start no VM before an administrator starts the site"),
        ],
        command: ({ hold }) => ({ verb: "shutdown", options: { yes: true, hold: Boolean(hold) } }),
    });
}

export function addHost() {
    const title = "Add host";
    openDialog({
        title,
        label: "Create token",
        body: () => h("p", {}, "A host joins with a token, which admits one host and is valid for an hour."),
        command: () => ({ verb: "token" }),
        submit: async (_, request) => {
            const { address, token } = await submit(title, request);
            const command = `hvcluster join ${address} ${token}`;
            openDialog({
                title,
                body: () => [h("p", {}, "Install hvcluster on the new host, and run there as root:"), h("code.block", {}, command)],
            });
        },
    });
}

/** @param {string[]} missing the hosts that this one does not see */
export function forceQuorum(missing) {
    confirmAction({
        title: "Force quorum",
        text: `You confirm that these hosts are off and stay off: ${missing.join(", ")}. ` +
            "If one of them still runs, VMs run twice and destroy their disks.",
        label: "Force quorum",
        typed: missing.join(),
        command: { verb: "quorum force", options: { yes: true, off: missing.join() } },
    });
}

function tuneTimers() {
    openDialog({
        title: "Set corosync's timers",
        label: "Set timers",
        body: () => h("p", {}, "All hosts get the timers that fit corosync's links, so that lost packets reset no host. VMs keep running."),
        command: () => ({ verb: "quorum tune" }),
    });
}

function addDiskWitness() {
    openDialog({
        title: "Add a disk witness",
        label: "Add",
        body: () => [
            h("p", {}, "When the two hosts lose each other, this storage decides which one goes on. Both need a watchdog."),
            selectField("storage", "Storage", LISTS.addedStorages.choices(),
                { help: "An NFS share, a Ceph pool or a shared LUN that neither host serves." }),
        ],
        command: (values) => ({ verb: "quorum disk", args: ["add", String(values.storage ?? "")] }),
    });
}

function removeDiskWitness() {
    confirmAction({
        title: "Remove the disk witness",
        text: "Two hosts then fail over only with fence devices or a quorum device.",
        label: "Remove",
        command: { verb: "quorum disk", args: ["remove"] },
    });
}

function diskWitnessItem() {
    const quorum = query({ verb: "quorum" }).data;
    if (quorum?.disk) return { label: "Remove the disk witness", danger: true, run: removeDiskWitness };
    return quorum?.nodes.length === 2 && !quorum.device_state && { label: "Add a disk witness", run: addDiskWitness };
}

export function clusterMenu() {
    const armed = status().arm === "armed";
    const up = !status().site || status().site === "up";
    return menu("Actions for the cluster", [
        may("check") && { label: "Check the cluster", run: checkCluster },
        may("roll") && { label: "Update the hosts", run: beginRoll, reason: !armed && "The cluster is disarmed" },
        may("quorum tune") && { label: "Set corosync's timers", run: tuneTimers },
        may("quorum disk") && diskWitnessItem(),
        may("disarm") && armed && { label: "Disarm the cluster", danger: true, run: disarm },
        may("arm") && !armed && { label: "Arm the cluster", run: arm },
        may("startup") && !up && { label: "Start the site", run: startup },
        may("shutdown") && { label: "Shut down the site", danger: true, run: shutdown },
    ]);
}
