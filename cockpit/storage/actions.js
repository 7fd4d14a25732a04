// SPDX-License-Identifier: GPL-2.0-or-later
// Adding and removing a storage.
import { confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { listed } from "../lib/edit.js";
import { checkField, textField } from "../lib/form.js";
import { count } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { may, query, status } from "../lib/store.js";
import { changeZone } from "../lib/zone.js";
import { drainStorage } from "./drain.js";
import { lunMenuItems } from "./luns.js";

/** @typedef {import("./types.js").Storage} Storage */

/** The command takes the name of a storage that is there. @param {string | undefined} typed @param {Storage} [automatic] */
function nameField(typed, automatic) {
    /** @type {Storage[]} */
    const all = query({ verb: "storage list" }).data?.storages ?? [];
    const isTaken = all.some((one) => !one.automatic && one.name === typed?.trim());
    const help = isTaken ? "The cluster has a storage of this name. Adding it again replaces its settings." : undefined;
    return textField("name", "Name", { required: true, value: automatic?.name, help });
}

/** @param {Storage} [storage] an automatic one, which gets a name and stays */
export function addStorage(storage) {
    const hosts = () => status().nodes.map(({ name }) => name);
    const chosen = (/** @type {import("../lib/dialog.js").Values} */ values) => hosts().filter((name) => values[`host:${name}`]);
    openDialog({
        title: "Add storage",
        label: "Add",
        body: (values) => [
            nameField(values.name, storage),
            textField("place", "Folder", { required: true, value: storage?.place, help: "The same path on every host, such as /srv/vms." }),
            textField("nfs", "NFS export", { help: "SERVER:/EXPORT, if the cluster is to mount it. Empty for a folder that you mount." }),
            checkField("local", "Local: each host has this folder for itself, and its VMs fail over only to a replica"),
            h("fieldset.field", { "data-arg": "--hosts" }, h("legend", {}, "Hosts"),
                hosts().map((name) => checkField(`host:${name}`, name, { checked: true }))),
        ],
        ready: (values) => chosen(values).length > 0,
        command: (values) => ({
            verb: "storage add",
            args: [values.name.trim(), values.place.trim()],
            options: {
                local: values.local,
                nfs: values.nfs.trim(),
                hosts: chosen(values).length < hosts().length && chosen(values).join(),
            },
        }),
    });
}

/** @param {Storage} [storage] an automatic one */
export function addCephPool(storage) {
    openDialog({
        title: "Add Ceph pool",
        label: "Add",
        body: (values) => [
            nameField(values.name, storage),
            textField("monitors", "Monitors", { required: true, help: "Names or addresses: mon1, mon2, mon3" }),
            textField("pool", "Pool", { required: true, value: storage?.place.slice("rbd:".length) }),
            textField("user", "User", { required: true }),
            textField("key", "Key", { required: true, type: "password", autocomplete: "new-password", help: "From ceph auth get-key." }),
            checkField("blocklist", "Also put a fenced host on Ceph's blocklist, until it is back"),
        ],
        command: ({ name, monitors, pool, user, key, blocklist }) => ({
            verb: "storage add",
            args: [name.trim(), "rbd"],
            options: { monitors: monitors.trim().split(/[\s,]+/).join(), pool: pool.trim(), user: user.trim(), "key-file": "-", blocklist },
            input: key,
        }),
    });
}

/** @param {Storage} storage */
function removeStorage({ name, vms }) {
    confirmAction({
        title: `Remove storage ${name}`,
        text: ["No file is deleted.", vms > 0 && ` It is needed by ${count(vms, "VM")}, whose folders become automatic storages.`],
        label: "Remove",
        typed: vms ? name : undefined,
        command: { verb: "storage remove", args: [name], options: { force: vms > 0 } },
    });
}

/** @param {Storage} storage */
export function storageMenu(storage) {
    const add = storage.kind === "rbd" ? addCephPool : addStorage;
    return menu(`Actions for ${storage.name}`, [
        storage.automatic && may("storage add") && { label: "Name it", run: () => add(storage) },
        storage.kind !== "local" && may("storage set") && {
            label: "Set zone",
            run: () => changeZone(storage.name, storage, listed("storage list", "storages", storage.name),
                (zone) => ({ verb: "storage set", args: [storage.name], options: { zone } })),
        },
        ...lunMenuItems(storage),
        may("storage drain") && { label: "Drain", run: () => drainStorage(storage.name), reason: !storage.vms && "No VM uses it" },
        may("storage remove") && {
            label: "Remove", danger: true, run: () => removeStorage(storage), reason: storage.automatic && "Only a named storage",
        },
    ]);
}
