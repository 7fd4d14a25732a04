// SPDX-License-Identifier: GPL-2.0-or-later
// A VM's first card: how to reach it, what it is made of, and how safe it is.
import { backupBadge } from "../../backups/parts.js";
import { groupLink } from "../../firewall/parts.js";
import { h } from "../../lib/dom.js";
import { reasonAndRemedy } from "../../lib/forecast.js";
import { bytes, count, mib } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { isMember } from "../../lib/store.js";
import { ago, card, commaList, facts, iconText, projectLink } from "../../lib/widgets.js";
import { stateWords } from "../actions/action.js";
import { systems } from "../choices.js";
import { bootWords } from "./hardware.js";

/** @typedef {import("../types.js").Details} Details */

/** @type {Record<string, [import("../../lib/widgets.js").Tone, string]>} */
const PROTECTION = {
    protected: ["ok", "Starts on another host if its host fails"],
    unprotected: ["warning", "Not protected"],
    unknown: ["info", "Not known yet"],
};

/** @param {string} text */
function muted(text) {
    return h("span.muted", {}, text);
}

/** @param {Details} details */
function addressView({ vm, addresses, given_addresses: given, nics }) {
    const codes = (addresses.length ? addresses : given).map((address) => h("code", {}, address));
    if (codes.length) return h("div.row", {}, codes, !addresses.length && muted("as given to it"));
    if (!nics.length) return muted("None: the VM has no network");
    return muted(vm.node ? "Not known: no guest agent has reported one" : `None while the VM is ${stateWords(vm)}`);
}

/** @param {Details} details */
function systemView({ system, os, hostname }) {
    const chosen = systems().find(({ name }) => name === os)?.title;
    return [system || chosen || muted("Not known"), hostname && muted(` · ${hostname}`)];
}

/** @param {Details} details */
function drivesView({ drives, disks }) {
    const lines = drives.filter(({ source }) => source).map(({ target, device, source }) => {
        const usage = disks?.find((disk) => disk.target === target);
        const file = source.slice(source.lastIndexOf("/") + 1);
        if (device === "cdrom" || !usage?.size_bytes) return h("div", { title: source }, `${target}: ${file}`);
        return h("div", { title: source }, `${target}: ${bytes(usage.size_bytes)}`,
            muted(` · ${bytes(usage.used_bytes)} used${usage.storage && ` on ${usage.storage}`}`));
    });
    return lines.length ? lines : muted("None");
}

/** @param {import("../types.js").Nic} nic */
function nicView({ network, source, type, mac, ips }) {
    return h("div", {}, network || source || type, ips.length > 0 && ` · ${ips.join(", ")}`, muted(` · ${mac}`));
}

/** @param {string[]} names */
function vmLinks(names, more = false) {
    return names.length > 0 && h("div.row", {}, names.map((name) => h("a", { href: href(["vms", name]) }, name)), more && "and more");
}

/** @param {Details} details */
function backupView({ vm }) {
    if (!vm.backup && isMember()) return muted("None");
    if (!vm.backup) return iconText("warning", "None: the cluster has no ", h("a", { href: href(["backups"]) }, "backup target"));
    return [h("a", { href: href(["vms", vm.name, "backups"]) }, backupBadge(vm.backup)), " ", ago(vm.backup_wall_ms)];
}

/** @param {Details} details */
function protectionView({ vm }) {
    if (!PROTECTION[vm.protection]) return muted(`Not needed while the VM is ${stateWords(vm)}`);
    return iconText(...PROTECTION[vm.protection], reasonAndRemedy(vm.protection_reason, vm.protection_remedy));
}

/** @param {Details} details */
export function overviewCard(details) {
    const { vm, nics, firmware, secure_boot: secureBoot, tpm, boot_order: bootOrder } = details;
    const boot = [firmware.toUpperCase(), secureBoot && "Secure Boot", tpm && `TPM ${tpm}`].filter(Boolean).join(", ");
    return card("Overview", facts([
        ["Project", projectLink(vm.project)],
        ["Your role", vm.role],
        ["Address", addressView(details)],
        ["System", systemView(details)],
        ["Size", [`${count(vm.vcpus, "vCPU")}, ${mib(vm.mem_mib)}`, details.cpu && muted(` · ${details.cpu}`)]],
        ["Firmware", boot && [boot, bootOrder.length > 0 && muted(` · boots from ${bootWords(bootOrder)}`)]],
        ["Disks", drivesView(details)],
        ["Still needs", details.originals.length > 0 && details.originals.map(({ disk, file, move_to: to }) =>
            h("div", {}, `The original ${file}`, muted(` · until ${disk} is moved${to && ` to ${to}`}`)))],
        ["Thin clone of", isMember() ? details.templates.join(", ") : vmLinks(details.templates)],
        ["Thin clones", vmLinks(details.thin_clones, details.more_thin_clones)],
        ["Network", nics.length > 0 && nics.map(nicView)],
        ["Firewall", details.firewall_groups.length > 0 && commaList(details.firewall_groups.map(groupLink))],
        ["Backup", backupView(details)],
        ["Protection", protectionView(details)],
    ]), h("a", { href: href(["vms", vm.name, "hardware"]) }, "All hardware"));
}
