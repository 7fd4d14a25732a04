// SPDX-License-Identifier: GPL-2.0-or-later
// The dialogs that begin a replication, and change one.
import { confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { listed, openEdit } from "../lib/edit.js";
import { checkField, selectField, textField } from "../lib/form.js";
import { status, vmList } from "../lib/store.js";
import { loaded } from "../lib/widgets.js";
import { tagField } from "../vms/labels.js";
import { sameVmAsNow } from "../vms/source.js";
import { siteList, sizeText, wordsOrNone } from "./parts.js";

/** @typedef {import("../lib/dialog.js").Values} Values */

/** @param {import("./types.js").Pair[]} [pairs] */
function mapText(pairs = []) {
    return pairs.map(({ from, to }) => `${from}=${to}`).join(", ");
}

/** @param {import("./types.js").Settings | null} settings */
function bandwidthField(settings) {
    return textField("bandwidth", "Bandwidth",
        { value: sizeText(settings?.bytes_per_s), placeholder: "No limit", help: "Bytes a second: 50M" });
}

/** @param {import("./types.js").Settings | null} settings */
function settingFields(settings) {
    const outage = "If the other site has taken the VM over meanwhile, it runs at both until the sites talk.";
    return [
        textField("interval", "Interval", { value: `${settings?.interval_s ?? 30}s`, help: "Between two syncs: from 10s, or 5m, 1h" }),
        h("details", { key: "more", open: Boolean(settings) }, h("summary", {}, "More settings"), h("div.fields", {},
            textField("storages", "Storages",
                { arg: "--storage", value: mapText(settings?.storages), help: "This site's name, and the other's: fast=ssd" }),
            textField("bridges", "Bridges", { arg: "--bridge", value: mapText(settings?.bridges), help: "Likewise: br0=br-dmz" }),
            textField("skipped", "Disks left out", { arg: "--skip-disk", value: settings?.skipped_disks.join(", "), help: "Such as vdb" }),
            bandwidthField(settings),
            checkField("unasked", "After an outage of its site, start without the other site's answer",
                { checked: settings?.starts_unasked, help: outage }))),
    ];
}

/** @param {Values} values */
function optionsOf({ interval, storages, bridges, skipped, bandwidth, unasked }) {
    return {
        interval: interval.trim(), storage: wordsOrNone(storages), bridge: wordsOrNone(bridges), "skip-disk": wordsOrNone(skipped),
        bandwidth: bandwidth.trim() || "0", "after-outage": unasked ? "start" : "wait",
    };
}

/** @param {import("./types.js").Settings | null} settings */
function hostFields(settings) {
    const help = "The VM fails over by itself if it loses at most the writes of this time, such as 3m. Otherwise it waits for you.";
    return [
        textField("loss", "Accepted loss",
            { arg: "--max-loss", value: settings?.max_loss_s ? `${settings.max_loss_s}s` : "", placeholder: "None", help }),
        textField("interval", "Interval", { value: `${settings?.interval_s ?? 10}s`, help: "Between two syncs: from 10s" }),
        bandwidthField(settings),
    ];
}

/** @param {Values} values */
function hostOptions({ interval, loss, bandwidth }) {
    return { interval: interval.trim(), "max-loss": loss.trim() || "none", bandwidth: bandwidth.trim() || "0" };
}

/** @param {{name: string, node: string}} vm */
export function addHostCopy({ name, node }) {
    const hosts = status().nodes.map((host) => host.name).filter((host) => host !== node);
    openDialog({
        title: `Keep a replica of ${name} on another host`,
        label: "Replicate",
        body: () => [selectField("host", "To host", hosts), hostFields(null)],
        command: (values) => ({ verb: "replica add", args: [name, values.host], options: hostOptions(values) }),
    });
}

/** @param {import("./types.js").Replica} replica */
export function moveHostCopy({ name, node, copy_host: present }) {
    const hosts = status().nodes.map((host) => host.name).filter((host) => host !== node && host !== present);
    openDialog({
        title: `Move the replica of ${name}`,
        label: "Move",
        subjects: [sameVmAsNow(name)],
        body: () => [h("p", {}, "The VM is unprotected until the new replica is complete."), selectField("host", "To host", hosts)],
        ready: (values) => Boolean(values.host),
        command: (values) => ({ verb: "replica move", args: [name, values.host] }),
    });
}

function vmField() {
    return loaded(vmList(), ({ vms }) =>
        selectField("vm", "VM", [["", "Choose…"], ...vms.filter((vm) => !vm.replica_role).map(({ name }) => name)]));
}

/** @param {string} [vm] */
export function addReplica(vm) {
    openDialog({
        title: vm ? `Replicate ${vm}` : "Replicate a VM",
        label: "Replicate",
        body: () => [
            !vm && vmField(),
            loaded(siteList(), ({ sites }) => selectField("site", "To site", sites.map(({ name }) => name))),
            settingFields(null),
        ],
        ready: (values) => Boolean((vm || values.vm) && values.site),
        command: (values) => ({ verb: "replica add", args: [vm || values.vm, values.site], options: optionsOf(values) }),
    });
}

/** @param {string} site */
export function addReplicaTag(site) {
    const help = "Every VM with this tag is replicated, also those that get it later.";
    openDialog({
        title: `Replicate a tag to ${site}`,
        label: "Replicate",
        body: (values) => [tagField("Tag", values, { required: true, help }), settingFields(null)],
        command: (values) => ({ verb: "replica add", args: [site], options: { ...optionsOf(values), tag: values.tags } }),
    });
}

/** @param {string} tag */
export function removeReplicaTag(tag) {
    confirmAction({
        title: `Stop replicating by tag ${tag}`,
        text: "VMs that get the tag from now on are not replicated. Those that are replicated already stay so.",
        label: "Stop",
        command: { verb: "replica remove", options: { tag } },
    });
}

/** @param {import("./types.js").Replica} replica */
export function editReplica(replica) {
    const { name, site } = replica;
    openEdit({
        title: `Replication of ${name}`,
        label: "Save",
        of: replica,
        subjects: [sameVmAsNow(name)],
        source: listed("replica list", "vms", name),
        lists: { skipped: ", " },
        body: (_, { settings }) => (site ? settingFields : hostFields)(settings),
        command: (values) => ({ verb: "replica set", args: [name], options: (site ? optionsOf : hostOptions)(values) }),
    });
}
