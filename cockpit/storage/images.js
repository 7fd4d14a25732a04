// SPDX-License-Identifier: GPL-2.0-or-later
// The ISOs and disk images in the storages: their list, upload, fetch from a URL, and removal.
import { confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h, redraw } from "../lib/dom.js";
import { selectField, textField } from "../lib/form.js";
import { bytes } from "../lib/format.js";
import { menu } from "../lib/menu.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, button, card, commaList, errorBox, iconText, loaded, vmLink } from "../lib/widgets.js";
import { Transfer, transfers } from "./transfers.js";

/** @typedef {import("./types.js").Image} Image */
/** @typedef {import("./types.js").Images} Images */
/** @typedef {import("../lib/dialog.js").Values} Values */

/** The suffixes are those of proto/image_name.h. */
const COMPRESSED = ".gz,.xz,.zst,.bz2";
const KINDS = {
    iso: { title: "ISO", upload: "Upload an ISO", suffixes: ".iso" },
    disk: { title: "Disk image", upload: "Upload a disk image", suffixes: `.qcow2,.img,.raw,.vmdk,.vdi,.vhd,.vhdx,${COMPRESSED}` },
    archive: { title: "Archive", upload: "Upload an archive", suffixes: `.ova,.tar,${COMPRESSED}` },
};
const USERS_SHOWN = 5;

/** @returns {import("../lib/store.js").Answer<Images>} */
export function imageList() {
    return query({ verb: "image list" });
}

/** @param {string} id @param {string} label @param {import("../lib/dom.js").Props} props @param {(file: File | null) => void} onFile */
function fileField(id, label, props, onFile) {
    const onchange = (/** @type {{target: HTMLInputElement}} */ event) => onFile(event.target.files?.[0] ?? null);
    return h("div.field", { key: id }, h("label", { for: id }, label), h("input", { id, type: "file", onchange, ...props }));
}

/** The state of each uploadField() that is in view. @type {Map<string, {transfer?: Transfer, error?: unknown}>} */
const fields = new Map();

/**
 * A field for another dialog. The upload to the default storage begins when a file is chosen.
 * @param {Image["kind"]} kind
 * @param {(image: Image) => void} onDone
 */
export function uploadField(kind, onDone) {
    const { transfer, error } = fields.get(kind) ?? {};
    const upload = async (/** @type {File | null} */ file) => {
        /** @type {{transfer?: Transfer, error?: unknown}} */
        const state = {};
        fields.set(kind, state);
        try {
            const image = file && await (state.transfer = new Transfer(file)).result;
            if (image) onDone(image);
        } catch (failure) {
            state.error = failure;
        }
        redraw();
    };
    const props = { accept: KINDS[kind].suffixes, disabled: Boolean(transfer && transfers.has(transfer)) };
    return may("image add") && h("div.stack", { key: `upload-${kind}`, onmount: () => () => fields.delete(kind) },
        fileField(`upload-${kind}`, KINDS[kind].upload, props, upload),
        transfer?.view(),
        Boolean(error) && errorBox("Not uploaded", error));
}

/** @param {string} [only] a storage's name */
function writableStorages(only) {
    return (imageList().data?.storages ?? []).filter(({ name, writable }) => writable && (!only || name === only));
}

/**
 * @param {{title: string, label: string, view: () => import("../lib/dom.js").Child, source: (values: Values) => File | string | null}} way
 * @param {string} [only] a storage's name
 */
function addDialog({ title, label, view, source }, only) {
    /** @type {Transfer | undefined} */
    let transfer;
    const choices = () => writableStorages(only).map(({ name, free_bytes: free }) => [name, `${name} (${bytes(free)} free)`]);
    openDialog({
        title,
        label,
        body: () => [
            view(),
            selectField("storage", "Storage", choices(), { value: writableStorages(only).find((storage) => storage.is_default)?.name }),
            textField("name", "Name", { placeholder: "That of the file" }),
            textField("checksum", "Checksum", { help: "The publisher's SHA-256 or SHA-512. Without it the image is not verified." }),
            transfer?.view(),
            transfer && transfers.has(transfer) && h("p.muted", {}, "You may close this dialog, but keep the browser's tab open."),
        ],
        ready: (values) => Boolean(source(values) && values.storage),
        submit: (values) => {
            const options = { storage: values.storage, name: values.name.trim(), checksum: values.checksum.trim() };
            transfer = new Transfer(source(values) ?? "", options);
            return transfer.result;
        },
    });
}

/** @param {string} [only] */
function uploadImage(only) {
    /** @type {File | null} */
    let chosen = null;
    const accept = Object.values(KINDS).map(({ suffixes }) => suffixes).join();
    const view = () => fileField("field-file", "File", { accept, required: true }, (file) => (chosen = file));
    addDialog({ title: "Upload image", label: "Upload", view, source: () => chosen }, only);
}

/** @param {string} [only] */
function fetchImage(only) {
    const view = () => textField("url", "URL", { type: "url", required: true, help: "The host downloads it, not the browser." });
    addDialog({ title: "Fetch image from URL", label: "Fetch", view, source: (values) => values.url?.trim() }, only);
}

/** @param {Image} image */
function imageMenu({ id, path, size_bytes: size, used_by: users }) {
    const run = () => confirmAction({
        title: `Remove image ${id}`,
        text: `The file ${path} (${bytes(size)}) is deleted.`,
        label: "Remove",
        command: { verb: "image remove", args: [id] },
    });
    const reason = users.length > 0 && "A VM uses it.";
    return menu(`Actions for ${id}`, [may("image remove") && { label: "Remove", danger: true, run, reason }]);
}

/** @param {Image} image */
function usersView({ used_by: users }) {
    return [commaList(users.slice(0, USERS_SHOWN).map(vmLink)), users.length > USERS_SHOWN && ` and ${users.length - USERS_SHOWN} more`];
}

/** @type {import("../lib/table.js").Column<Image>[]} */
const COLUMNS = [
    { title: "Image", sort: ({ name }) => name, cell: ({ name, path }) => h("strong", { title: path }, name) },
    { title: "Storage", class: "wide-only", sort: ({ storage }) => storage, cell: ({ storage }) => storage },
    { title: "Kind", class: "wide-only", sort: ({ kind }) => kind, cell: ({ kind }) => KINDS[kind]?.title ?? kind },
    { title: "Size", class: "number", sort: (image) => image.size_bytes, cell: (image) => bytes(image.size_bytes) },
    { title: "Modified", class: "wide-only", sort: (image) => -image.modified_wall_ms, cell: (image) => ago(image.modified_wall_ms) },
    { title: "Used by", sort: (image) => image.used_by.length, cell: usersView },
    { title: "Actions", class: "actions", cell: imageMenu },
];

/** @param {Images} answer @param {string} [only] */
function imageTable({ images, storages }, only) {
    const troubled = storages.filter(({ name, error }) => error && (!only || name === only));
    const rows = only ? images.filter(({ storage }) => storage === only) : images;
    const empty = storages.length ? "No ISOs or disk images." : "Images need a shared folder or a Ceph pool: add a storage.";
    return [
        troubled.map(({ name, error }) => h("p", { key: name }, iconText("warning", `Images of ${name} are missing here: ${error}`))),
        table({ label: "Images", columns: COLUMNS, rows, key: ({ id }) => id, empty }),
    ];
}

/** @param {string} [only] a storage's name */
export function imagesCard(only) {
    return card("Images", [[...transfers].map((transfer) => transfer.view()), loaded(imageList(), (answer) => imageTable(answer, only))],
        may("image add") && writableStorages(only).length > 0 && [
            button("Upload image", () => uploadImage(only)),
            button("Fetch from URL", () => fetchImage(only)),
        ]);
}
