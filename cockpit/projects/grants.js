// SPDX-License-Identifier: GPL-2.0-or-later
// The card Grants: `hvcluster access grant` and `access explain`. proto/grants.proto explains the keys.
import { confirmAction } from "../lib/actions.js";
import { run } from "../lib/cli.js";
import { openDialog } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { searchBox, selectField, textField } from "../lib/form.js";
import { count, matches } from "../lib/format.js";
import { href, route } from "../lib/router.js";
import { may, permitted, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { button, card, facts, loaded, prose } from "../lib/widgets.js";
import { LIST } from "../vms/actions/lifecycle.js";
import { roleField, scopeFields, scopeOf } from "./scope.js";

/** @typedef {import("../lib/dialog.js").Values} Values */
/** @typedef {import("./scope.js").Scope} Scope */
/** @typedef {{id: string, who: string, role: string, scope: string, project: string, vm: string, uuid: string, removed: boolean}} Grant */
/**
 * @typedef {{
 *   who: string, vm: string, project: string, role: string, cluster_role: string, grants: Grant[], groups: string[], remark: string,
 *   allowed: string[]
 * }} Explanation
 */

const MOST_ROWS = 200;
const KINDS = [
    ["group", "A group of the login provider"], ["user", "A user of the login provider"], ["ldap-group", "A group of the directory"],
    ["ldap-user", "A user of the directory"], ["local", "A user of this cluster"], ["token", "An access token"],
];

/** @param {Values} values */
function whoFields({ kind }) {
    /** @type {{name: string}[]} */
    const tokens = query({ verb: "access token list" }).data?.tokens ?? [];
    /** @type {{name: string}[]} */
    const users = query({ verb: "access user list" }).data?.users ?? [];
    const known = { token: tokens, local: users }[kind];
    const label = kind === "token" ? "Token" : "User";
    return [
        selectField("kind", "Who", KINDS),
        known ? selectField("who", label, [["", "Choose…"], ...known.map(({ name }) => name)], { required: true })
            : textField("who", "Name", { required: true, help: "Exactly as the provider or the directory spells it." }),
    ];
}

/** @param {Values} values */
const whoOf = ({ kind, who }) => `${kind}:${who.trim()}`;

/** @param {Scope} [fixed] */
function addGrant(fixed) {
    openDialog({
        title: fixed ? `Add grant on ${fixed.project ?? fixed.vm}` : "Add grant",
        label: "Add",
        body: (values) => [whoFields(values), fixed ? roleField(values, false) : scopeFields(values, "project")],
        command: (values) => ({
            verb: "access grant add",
            args: [whoOf(values), values.role],
            options: fixed ?? { ...scopeOf(values), cluster: values.scope === "cluster" },
        }),
    });
}

/** @param {Grant} grant */
function scopeText({ scope, project, vm, uuid, removed }) {
    return { project: `project ${project}`, vm: `${removed ? "removed " : ""}VM ${vm || uuid}` }[scope] ?? "the cluster";
}

/** @param {Grant} grant */
function removeGrant(grant) {
    const { who, role, scope, project, uuid } = grant;
    confirmAction({
        title: `Remove grant of ${who}`,
        text: `${who} is no longer ${role} of ${scopeText(grant)}, unless another grant says so.`,
        label: "Remove",
        command: { verb: "access grant remove", args: [who], options: { [scope]: { project, vm: uuid }[scope] ?? true } },
    });
}

/** @param {Explanation} explanation */
function explanationView({ project, role, cluster_role: onCluster, grants, groups, remark, allowed }) {
    return facts([
        ["Role on the VM", h("strong", {}, role)],
        ["On the cluster", onCluster],
        ["The VM's project", project || "none"],
        ["Groups", groups.join(", ")],
        ["Grants", grants.length ? grants.map((grant) => h("div", {}, `${grant.who} is ${grant.role} of ${scopeText(grant)}`)) : "none"],
        ["May run", allowed.length ? h("details", {}, h("summary", {}, count(allowed.length, "command")), allowed.join(", ")) : "nothing"],
        ["Remark", remark && prose(remark)],
    ]);
}

/** @param {string} [vm] */
function explain(vm) {
    openDialog({
        title: "Explain access",
        label: "Explain",
        body: (values) => [
            whoFields(values),
            values.kind?.endsWith("user") && textField("groups", "Groups", { placeholder: "Those of the user's latest login" }),
            textField("vm", "VM", { required: true, value: vm }),
        ],
        async submit(values) {
            const options = { group: values.groups?.split(LIST) };
            /** @type {Explanation} */
            const answer = await run({ verb: "access explain", args: [whoOf(values), values.vm.trim()], options }, true);
            openDialog({ title: `Access of ${answer.who} to ${answer.vm}`, wide: true, body: () => explanationView(answer) });
        },
    });
}

/** @param {Grant} grant */
function scopeCell(grant) {
    const path = { project: ["projects", grant.project], vm: ["vms", grant.vm] }[grant.scope];
    return path && !grant.removed ? h("a", { href: href(path) }, scopeText(grant)) : scopeText(grant);
}

/** @type {import("../lib/table.js").Column<Grant>[]} */
const COLUMNS = [
    { title: "Who", sort: ({ who }) => who, cell: ({ who }) => h("strong", {}, who) },
    { title: "Role", sort: ({ role }) => role, cell: ({ role }) => role },
    { title: "On", sort: scopeText, cell: scopeCell },
    {
        title: "Actions",
        class: "actions",
        cell: (grant) => may("access grant remove") &&
            button("Remove", () => removeGrant(grant), "link", { "aria-label": `Remove grant of ${grant.who} on ${scopeText(grant)}` }),
    },
];

/** @param {Scope} [fixed] of new grants; default: the dialog asks @param {(grant: Grant) => boolean} [isShown] */
export function grantsCard(fixed, isShown = () => true) {
    if (!permitted("access grant list")) return null;
    const { search } = route().params;
    return card("Grants", loaded(query({ verb: "access grant list" }), (/** @type {{grants: Grant[]}} */ { grants }) => {
        const rows = grants.filter((grant) => isShown(grant) && matches(`${grant.who} ${grant.role} ${scopeText(grant)}`, search));
        const empty = search ? "No grant matches." : "No grants. A grant gives a role to a token, a user or a group.";
        return [
            table({ label: "Grants", columns: COLUMNS, rows, key: ({ id }) => id, limit: MOST_ROWS, empty }),
            rows.length > MOST_ROWS && h("p.muted", {}, `And ${count(rows.length - MOST_ROWS, "more grant")}; the search finds them.`),
        ];
    }), [
        searchBox("search", "Search grants"),
        permitted("access explain") && button("Explain access", () => explain(fixed?.vm)),
        may("access grant add") && button("Add grant", () => addGrant(fixed), "primary"),
    ]);
}

/** A VM's tab with the grants that cover it. @param {import("../vms/types.js").Details} details */
export function accessTab({ vm }) {
    return grantsCard({ vm: vm.name },
        ({ scope, project, uuid }) => ({ project: project === vm.project, vm: uuid === vm.uuid })[scope] ?? true);
}
