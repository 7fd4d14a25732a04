// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog "Create VM". Sizes follow the chosen system until the user types others.
import { act, submit } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { go } from "../lib/router.js";
import { setting } from "../lib/settings.js";
import { query } from "../lib/store.js";
import { iconText } from "../lib/widgets.js";
import { uploadField } from "../storage/images.js";
import { transfers } from "../storage/transfers.js";
import { commandOf } from "./actions/action.js";
import { DRIVERS, PARTS, create } from "./actions/create.js";
import { systems } from "./choices.js";
import { DefinitionPreview } from "./dry-run.js";
import { fieldsView } from "./form.js";

/** @typedef {import("./actions/action.js").Values} Values */

/** @param {Values} values */
function loginWarning(values) {
    const credentials = values["--password-file"] || values["--ssh-key"] || values["--cloud-init"];
    return values["--image"] && !credentials && iconText("warning", "Nobody can log in to a cloud image without a password or a key.");
}

/** The CLI's default, as in take_only_storage(). */
function hasOneStorage() {
    /** @type {import("../storage/types.js").Storage[]} */
    const storages = query({ verb: "storage list" }).data?.storages ?? [];
    const added = storages.filter(({ automatic, kind }) => !automatic && kind !== "device" && kind !== "pool");
    return added.length === 1 && added[0].kind !== "local" && added[0].only_hosts.length !== 1;
}

/** @param {Values} values @param {Values} uploaded by the name of their field */
function formOf(values, uploaded) {
    const system = systems().find(({ name }) => name === values["--os"]) ?? systems()[0];
    const initial = { ...system && { "--memory": system.memory, "--vcpus": String(system.vcpus), "--disk": system.disk }, ...uploaded };
    const lacksPlace = setting("vm_folder") === "" && !setting("vm_storage") && !values["--storage"] && !hasOneStorage();
    const folder = lacksPlace ? { required: true } : { placeholder: "Default" };
    const part = (/** @type {import("./actions/action.js").Field[]} */ fields) =>
        fieldsView(fields.map((field) => (field.list === "folders" ? { ...field, ...folder } : field)), initial, values);
    return [
        part(PARTS.system),
        h("div.vm-form.vm-uploads", {},
            uploadField("iso", ({ id }) => (uploaded[values["--cdrom"] && system?.drives > 1 ? "drivers" : "--cdrom"] = id)),
            uploadField("disk", ({ id }) => (uploaded["--image"] = id))),
        system?.drives > 1 && part([DRIVERS]),
        h("div.vm-sizes", {}, part(PARTS.size)),
        h("details", { open: Boolean(values["--image"]) }, h("summary", {}, "Login and address (cloud-init)"), part(PARTS.login)),
        h("details", {}, h("summary", {}, "More options"), part(PARTS.more)),
        loginWarning(values),
    ];
}

/** `vm create` leaves the host to the cluster, so a chosen one takes a start of its own. @param {Values} values */
async function send(values) {
    const command = commandOf(create, undefined, values);
    const name = values.NAME.trim();
    const starts = !values["--stopped"];
    if (starts && values.host) {
        await submit(create.label, { ...command, options: { ...command.options, stopped: true, wait: true } });
        await act(`Start ${name}`, { verb: "vm start", args: [name], options: { on: values.host } });
    } else {
        await submit(create.label, command);
    }
    if (starts && values["--cdrom"]) go(["vms", name, "screen"]);
}

export function createVm() {
    const preview = new DefinitionPreview();
    /** @type {Values} */
    const uploaded = {};
    const earlierTransfers = new Set(transfers);
    openDialog({
        title: create.label,
        label: "Create",
        wide: true,
        body: (values) => [formOf(values, uploaded), preview.view(commandOf(create, undefined, values))],
        ready: () => [...transfers].every((transfer) => earlierTransfers.has(transfer)),
        submit: send,
    });
}
