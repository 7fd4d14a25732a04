// SPDX-License-Identifier: GPL-2.0-or-later
// The table of all VMs.
import { h } from "../lib/dom.js";
import { filterSelect, searchBox } from "../lib/form.js";
import { count, matches, mib, percent } from "../lib/format.js";
import { memo } from "../lib/memo.js";
import { menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { may, query, status, vmList } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, button, hostLink, loaded, stateBadge, stateTone, vmLink } from "../lib/widgets.js";
import { importVm } from "./actions/import.js";
import { add, adopt } from "./actions/lifecycle.js";
import { MAIN_ACTIONS, OTHER_ACTIONS } from "./actions/menu.js";
import { bulkButtons } from "./bulk.js";
import { createVm } from "./create.js";
import { importDialog } from "./import.js";
import { tagChips } from "./labels.js";
import { actionItem } from "./perform.js";

/** @typedef {import("../lib/types.js").Vm & {addresses: string[], cpu: number | null}} Vm with what its host reports */
/** @typedef {import("../lib/table.js").Column<Vm>} Column */
/** @typedef {{uuid: string, node: string, cpu_permille: number | null, addresses: string[]}} Live */

const LIVE_MS = 10000;

/** UUIDs. The set is replaced at each change, for memo(). @type {Set<string>} */
let selection = new Set();

/** As in `vm list`: a VM that runs as it should needs no reason. @param {Vm} vm */
function why(vm) {
    const halted = ["stopped", "saved", "paused"].includes(vm.state);
    if (halted && vm.stopped_by) return [`by ${vm.stopped_by}`, vm.stop_reason].filter(Boolean).join(": ");
    return ["running", "template"].includes(vm.state) && !vm.attention ? "" : vm.reason;
}

/** @param {Vm} vm */
function remark(vm) {
    const unprotected = vm.protection === "unprotected" && `not protected: ${vm.protection_reason}`;
    return [vm.guest_text || why(vm), vm.task, vm.lock && `locked: ${vm.lock}`, unprotected].filter(Boolean).join(" · ");
}

/** @param {Vm} vm */
function since(vm) {
    return vm.stopped_wall_ms || vm.since_wall_ms;
}

/** @param {Vm} vm @param {string} selector */
function remarkView(vm, selector) {
    const tone = vm.state === "running" ? "warning" : stateTone(vm.state);
    const marked = vm.attention || vm.protection === "unprotected";
    return h(selector, { class: marked && `vm-attention tone-${tone}`, title: remark(vm) }, remark(vm));
}

/** A long name is cut off, and a phone has no column for the remark. @param {Vm} vm */
function nameCell(vm) {
    return [h("span", { title: vm.name }, vmLink(vm.name)), " ", tagChips(vm.tags), remarkView(vm, "small")];
}

/** The hosts are asked apart from the list, so that a silent one does not hold it up. */
const withLive = memo((/** @type {import("../lib/types.js").Vm[]} */ vms, /** @type {Live[] | undefined} */ answers) => {
    const byUuid = new Map(answers?.map((live) => [live.uuid, live]));
    return vms.map((vm) => {
        const live = vm.node ? byUuid.get(vm.uuid) : undefined;
        const permille = live?.cpu_permille ?? null;
        return { ...vm, addresses: live?.addresses ?? [], cpu: permille && permille / (vm.vcpus || 1) };
    });
});

/** @param {Vm} vm */
function addressCell({ addresses }) {
    return h("span", { title: addresses.join(", ") }, addresses[0]);
}

/** @param {Vm} vm */
function cpuCell({ cpu }) {
    return cpu !== null && percent(cpu);
}

/** @type {Column[]} */
const COLUMNS = [
    { title: "Name", class: "vm-name", cell: nameCell, sort: (vm) => vm.name },
    { title: "State", class: "vm-state", cell: (vm) => stateBadge(vm.state), sort: (vm) => vm.state },
    { title: "Host", class: "vm-host", cell: (vm) => [hostLink(vm.node), vm.target && ` → ${vm.target}`], sort: (vm) => vm.node },
    { title: "Address", class: "vm-extra", width: "8.5rem", cell: addressCell, sort: (vm) => vm.addresses[0] ?? "" },
    { title: "CPU", class: "number vm-extra", width: "4.5rem", cell: cpuCell, sort: (vm) => vm.cpu ?? -1 },
    { title: "Memory", class: "number vm-extra", width: "6.5rem", cell: (vm) => mib(vm.mem_mib), sort: (vm) => vm.mem_mib },
    { title: "vCPUs", class: "number vm-detail", width: "5.5rem", cell: (vm) => vm.vcpus, sort: (vm) => vm.vcpus },
    { title: "Priority", class: "number vm-detail", width: "6rem", cell: (vm) => vm.priority || "", sort: (vm) => vm.priority },
    { title: "Since", class: "vm-detail vm-since", cell: (vm) => ago(since(vm)), sort: (vm) => -since(vm) },
    { title: "Why", class: "wide-only", cell: (vm) => remarkView(vm, "span"), sort: remark },
];

/** @type {Column} */
const MENU_COLUMN = {
    title: "Actions",
    class: "actions vm-menu",
    cell: (vm) => menu(`Actions for ${vm.name}`, [...MAIN_ACTIONS, ...OTHER_ACTIONS].map((action) => actionItem(action, vm))),
};

/** @param {Vm} vm */
function searchText(vm) {
    return [vm.name, vm.state, vm.node, remark(vm), ...vm.tags, ...vm.addresses].join(" ");
}

/** @param {Vm[]} vms @param {string} search @param {string} state @param {string} host @param {string} [tag] */
function filter(vms, search, state, host, tag) {
    return vms.filter((vm) => (!state || vm.state === state || vm.protection === state || (state === "attention" && vm.attention))
        && (!host || vm.node === host)
        && (!tag || vm.tags.includes(tag))
        && (!search || vm.uuid === search.trim() || matches(searchText(vm), search)));
}

const filtered = memo(filter);

/** A VM that a filter hides is never acted on. */
const selectedOf = memo((/** @type {Vm[]} */ rows, /** @type {Set<string>} */ uuids) => rows.filter((vm) => uuids.has(vm.uuid)));

const stateChoices = memo((/** @type {Vm[]} */ vms) => [
    ["", "All states"],
    ["attention", `Needs attention (${vms.filter((vm) => vm.attention).length})`],
    ["unprotected", `Not protected (${filter(vms, "", "unprotected", "").length})`],
    ...[...new Set(vms.map((vm) => vm.state))].sort().map((state) => [state, `${state} (${filter(vms, "", state, "").length})`]),
]);

const tagChoices = memo((/** @type {Vm[]} */ vms) => [["", "All tags"], ...[...new Set(vms.flatMap((vm) => vm.tags))].sort()]);

/** @param {string} label @param {Vm[]} vms @param {number} selected how many of them */
function checkbox(label, vms, selected) {
    const checked = selected === vms.length;
    const onchange = (/** @type {{target: HTMLInputElement}} */ { target }) => {
        selection = new Set(selection);
        vms.forEach((vm) => (target.checked ? selection.add(vm.uuid) : selection.delete(vm.uuid)));
    };
    return h("input", { type: "checkbox", "aria-label": label, checked, indeterminate: selected > 0 && !checked, onchange });
}

/** @param {Vm[]} rows @param {Vm[]} selected @returns {Column} */
function selectColumn(rows, selected) {
    return {
        title: "Selected",
        class: "vm-select",
        header: checkbox("Select all", rows, selected.length),
        cell: (vm) => checkbox(`Select ${vm.name}`, [vm], Number(selection.has(vm.uuid))),
    };
}

function clearSelection() {
    selection = new Set();
}

/** @param {Vm[]} vms @param {Vm[]} rows */
function toolbar(vms, rows) {
    return h("div.toolbar", {},
        searchBox("search", "Search VMs"),
        filterSelect("state", "State", stateChoices(vms)),
        filterSelect("host", "Host", [["", "All hosts"], ...status().nodes.map((host) => host.name)]),
        filterSelect("tag", "Tag", tagChoices(vms)),
        h("span.muted", { role: "status" }, rows.length < vms.length && `${rows.length} of `, count(vms.length, "VM")),
        h("div.row.vm-end", {},
            menu("Add existing VM", [
                may(importVm.command) && { label: importVm.label, run: importDialog }, actionItem(adopt), actionItem(add),
            ], "Add existing"),
            may("vm create") && button("Create VM", createVm, "primary")));
}

/** @param {Record<string, string>} params */
export function vmTable({ search, state, host, tag }) {
    const live = query({ verb: "vm list", options: { wide: true } }, { everyMs: LIVE_MS, onEvents: false }).data?.vms;
    return loaded(vmList(), (list) => {
        const vms = withLive(list.vms, live);
        const rows = filtered(vms, search, state, host, tag);
        const selected = selectedOf(rows, selection);
        const columns = may("vm start") ? [selectColumn(rows, selected), ...COLUMNS, MENU_COLUMN] : COLUMNS;
        const empty = vms.length ? ["No VM matches. ", h("a", { href: href(["vms"]) }, "Clear filters")] : "The cluster has no VMs yet.";
        return h("section.card.vm-list", { key: "vm-list", onmount: () => clearSelection },
            toolbar(vms, rows),
            selected.length > 0 && h("div.vm-selection", { role: "group", "aria-label": "Selection" }, h("div.row", {},
                h("strong", {}, `${count(selected.length, "VM")} selected`),
                bulkButtons(selected),
                button("Clear", clearSelection, "link"))),
            table({ label: "VMs", columns, rows, key: (vm) => vm.uuid, empty, virtual: true }));
    });
}
