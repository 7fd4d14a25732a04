// SPDX-License-Identifier: GPL-2.0-or-later
// The card Secure Boot: `hvcluster secure-boot list`, `status`, `add` and `remove`.
import { confirmAction } from "../lib/actions.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { checkField, textArea } from "../lib/form.js";
import { menu } from "../lib/menu.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { button, card, iconText, loaded } from "../lib/widgets.js";

/** @typedef {{name: string, variable: string, subject: string, sha256: string, source: string}} Certificate */
/** @typedef {{missing: string[], vms: {name: string, missing: string[], error: string}[]}} Findings */

/** @param {string} vm */
export function missingCertificates(vm) {
    if (!may("secure-boot status")) return false;
    /** @type {import("../lib/store.js").Answer<Findings>} */
    const answer = query({ verb: "secure-boot status", args: [vm] });
    const found = answer.data?.vms[0];
    const text = found?.error ? `unknown: ${found.error}` : found?.missing.join(", ");
    return text ? iconText("warning", text) : false;
}

function add() {
    openDialog({
        title: "Add certificates",
        label: "Add",
        body: () => [
            textArea("pem", "Certificates", { required: true, placeholder: "PEM", help: "Existing VMs get them only on request." }),
            checkField("kek", "Key exchange keys", { help: "Microsoft's KEK is known by its name." }),
        ],
        command: ({ pem, kek }) => ({ verb: "secure-boot add", args: ["-"], options: { kek: Boolean(kek) }, input: pem }),
    });
}

/** @param {Certificate} certificate */
function remove({ name, subject }) {
    confirmAction({
        title: `Remove certificate ${subject}`,
        text: "New VMs no longer get it. The VMs that have it keep it.",
        label: "Remove",
        command: { verb: "secure-boot remove", args: [name] },
    });
}

/** @type {import("../lib/table.js").Column<Certificate>[]} */
const COLUMNS = [
    { title: "Certificate", cell: ({ subject, sha256 }) => h("strong", { title: `SHA-256 ${sha256}` }, subject) },
    { title: "Variable", cell: ({ variable }) => variable },
    { title: "Source", class: "wide-only", cell: ({ source }) => source },
    {
        title: "Actions",
        class: "actions",
        cell: (row) => menu(`Actions for certificate ${row.name}`, [
            row.source === "cluster" && may("secure-boot remove") && { label: "Remove", danger: true, run: () => remove(row) },
        ]),
    },
];

export function secureBootCard() {
    /** @type {import("../lib/store.js").Answer<{certificates: Certificate[]}>} */
    const list = query({ verb: "secure-boot list" });
    const empty = "New VMs get only the firmware's certificates, which may lack Microsoft's of 2023.";
    return card("Secure Boot",
        loaded(list, ({ certificates: rows }) => table({ label: "Certificates", columns: COLUMNS, rows, key: ({ name }) => name, empty })),
        may("secure-boot add") && button("Add certificates", add));
}
