// SPDX-License-Identifier: GPL-2.0-or-later
// iSCSI arrays: the hosts' logins, and the dialogs that connect and remove one.
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { selectField, textField } from "../lib/form.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { badge, button, card } from "../lib/widgets.js";

/** @typedef {{node: string, portal: string, state: string, text: string}} PortalState */
/** @typedef {{name: string, portals: string[], chap_user: string, states: PortalState[]}} DiskArray */
/** @typedef {{arrays: DiskArray[], initiators: {node: string, name: string}[]}} Arrays */

/** @returns {import("../lib/store.js").Answer<Arrays>} */
const arrayList = () => query({ verb: "array list" }, { everyMs: 15000 });

/** @param {DiskArray} [array] one that gets more portals or another secret */
export function connectArray(array) {
    openDialog({
        title: array ? `Change array ${array.name}` : "Connect iSCSI array",
        label: array ? "Change" : "Connect",
        body: () => [
            h("p", {}, "Allow these hosts on the array first:"),
            h("ul", {}, (arrayList().data?.initiators ?? []).map(({ node, name }) => h("li", {}, `${node}: ${name || "no name yet"}`))),
            !array && textField("name", "Name", { required: true }),
            textField("portals", array ? "Further portals" : "Portals",
                { required: !array, help: "IP addresses on two separate networks: 10.1.0.10, 10.2.0.10" }),
            textField("user", "CHAP user", { arg: "--chap-user", help: array ? "Empty keeps the present one." : "Empty for no CHAP." }),
            textField("secret", "CHAP secret", { arg: "--chap-secret-file", type: "password", autocomplete: "new-password" }),
        ],
        command: ({ name, portals, user, secret }) => ({
            verb: "array add",
            args: [array?.name ?? name.trim()],
            options: { portals: portals.trim().split(/[\s,]+/).join(), "chap-user": user.trim(), "chap-secret-file": secret && "-" },
            input: secret || undefined,
        }),
    });
}

/** @param {DiskArray} array */
function removeArray({ name, portals }) {
    openDialog({
        title: `Remove from array ${name}`,
        label: "Remove",
        danger: true,
        body: () => [
            h("p", {}, "All hosts log out. That is refused if one would lose its last path to a LUN that is in use."),
            selectField("portals", "Portal", [...portals.map((portal) => [portal, portal]), ["", "All, and the array itself"]]),
        ],
        command: (values) => ({ verb: "array remove", args: [name], options: { portals: values.portals } }),
    });
}

/** @param {DiskArray} array */
function logins({ portals, states }) {
    return portals.map((portal) => {
        const own = states.filter((state) => state.portal === portal);
        return [
            h("div.row", {}, portal, own.map(({ node, state }) => badge(state === "connected" ? "ok" : "warning", `${node} ${state}`))),
            own.filter(({ text }) => text).map(({ node, text }) => h("div.muted", {}, `${node}: ${text}`)),
        ];
    });
}

/** @type {import("../lib/table.js").Column<DiskArray>[]} */
const COLUMNS = [
    { title: "Array", cell: ({ name }) => h("strong", {}, name) },
    { title: "Logins", width: "50%", cell: logins },
    { title: "CHAP user", cell: ({ chap_user: user }) => user },
    {
        title: "Actions",
        class: "actions",
        cell: (array) => may("array add") && [button("Change", () => connectArray(array)), button("Remove", () => removeArray(array))],
    },
];

export function arraysCard() {
    const arrays = may("array list") ? arrayList().data?.arrays ?? [] : [];
    return arrays.length > 0 &&
        card("iSCSI arrays", table({ label: "iSCSI arrays", columns: COLUMNS, rows: arrays, key: ({ name }) => name, empty: "" }));
}
