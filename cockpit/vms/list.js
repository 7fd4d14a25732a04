// SPDX-License-Identifier: GPL-2.0-or-later
// The table of all VMs.
import { backupBadge, targetNames } from "../backups/parts.js";
import { h } from "../lib/dom.js";
import { filterSelect, searchBox } from "../lib/form.js";
import { age, bytes, count, dateTime, mib, percent } from "../lib/format.js";
import { memo } from "../lib/memo.js";
import { menu } from "../lib/menu.js";
import { href, route } from "../lib/router.js";
import { isMember, may, query, status, vmList } from "../lib/store.js";
import { table } from "../lib/table.js";
import { ago, badge, button, hostLink, loaded, projectLink, stateBadge, stateTone, vmLink } from "../lib/widgets.js";
import { projectNamed, projects } from "../projects/list.js";
import { vmMatcher } from "../search/match.js";
import { importVm } from "./actions/import.js";
import { add, adopt } from "./actions/lifecycle.js";
import { bulkButtons } from "./bulk.js";
import { createVm, mayCreate } from "./create.js";
import { importDialog } from "./import.js";
import { tagChips } from "./labels.js";
import { remark, wideList, withLive } from "./live.js";
import { rowItems } from "./menu.js";
import { actionItem } from "./perform.js";

/** @typedef {import("./live.js").LiveVm} Vm */
/** @typedef {import("../lib/table.js").Column<Vm>} Column */
/** @typedef {import("../storage/types.js").DiskSums} DiskSums */

/** Each answer looks at all disks. */
const DISKS_MS = 60000;
/** In the filter. No project has this name. */
const NO_PROJECT = "-";

/** UUIDs. The set is replaced at each change, for memo(). @type {Set<string>} */
let selection = new Set();

/** A long name or remark is cut off. @param {Vm} vm */
function nameCell(vm) {
    const text = remark(vm);
    const tone = vm.state === "running" ? "warning" : stateTone(vm.state);
    const marked = vm.attention || vm.protection === "unprotected";
    return [
        h("span", { title: vm.name }, vmLink(vm.name)), " ", tagChips(vm.tags),
        text && h("small", { class: marked && `vm-attention tone-${tone}`, title: text }, text),
    ];
}

/** @param {Vm} vm */
function addressCell({ addresses, given_addresses: given }) {
    if (addresses.length || !given.length) return h("span", { title: addresses.join(", ") }, addresses[0]);
    return h("span.muted", { title: `As given to it: ${given.join(", ")}` }, given[0]);
}

/** @param {Vm} vm */
function cpuCell({ cpu }) {
    return cpu !== null && percent(cpu);
}

/** @param {Vm} vm */
function uptimeCell({ node, state, booted_wall_ms: booted, stopped_wall_ms: stopped, since_wall_ms: since }) {
    const ms = node ? booted : state !== "template" && (stopped || since);
    return ms ? h(node ? "time" : "time.muted", { title: `Since ${dateTime(ms)}` }, !node && "off ", age(Date.now() - ms)) : "";
}

/** @param {Vm} vm */
function backupCell({ name, backup, backup_wall_ms: ms }) {
    const made = ms > 0 && (backup === "ok" ? ago(ms) : backup === "warning" && badge("warning", ago(ms)));
    return backup && h("a", { href: href(["vms", name, "backups"]) }, made || backupBadge(backup));
}

const disksByVm = memo((/** @type {DiskSums[] | undefined} */ all) => new Map(all?.map((sums) => [sums.vm, sums])));

/** @returns {Column} */
function diskColumn() {
    const disks = disksByVm(query({ verb: "storage list" }, { everyMs: DISKS_MS, onEvents: false }).data?.vm_disks);
    const cell = (/** @type {Vm} */ { name }) => {
        const sums = disks.get(name);
        return sums && h("span", { title: `${bytes(sums.used_bytes)} used on storage` }, bytes(sums.size_bytes));
    };
    return { title: "Disks", class: "number vm-more", width: "5.5rem", cell, sort: (vm) => disks.get(vm.name)?.size_bytes ?? 0 };
}

/** @type {Column} */
const BACKUP_COLUMN = { title: "Backup", class: "vm-backup", cell: backupCell, sort: (vm) => -vm.backup_wall_ms };

/** @type {Column} */
const PROJECT_COLUMN =
    { title: "Project", class: "vm-project", width: "7rem", cell: (vm) => projectLink(vm.project), sort: (vm) => vm.project };

/** @type {Column} */
const PRIORITY_COLUMN =
    { title: "Priority", class: "number vm-detail", width: "6rem", cell: (vm) => vm.priority || "", sort: (vm) => vm.priority };

/** A member's only project stands above the list. */
const showsProjects = () => projects().length > (isMember() ? 1 : 0);

/** @returns {Column[]} */
function dataColumns() {
    return [
        { title: "Name", class: "vm-name", cell: nameCell, sort: (vm) => vm.name },
        ...showsProjects() ? [PROJECT_COLUMN] : [],
        { title: "State", class: "vm-state", cell: (vm) => stateBadge(vm.state), sort: (vm) => vm.state },
        { title: "Host", class: "vm-host", cell: (vm) => [hostLink(vm.node), vm.target && ` → ${vm.target}`], sort: (vm) => vm.node },
        { title: "Address", class: "vm-address", cell: addressCell, sort: (vm) => vm.addresses[0] ?? vm.given_addresses[0] ?? "" },
        { title: "CPU", class: "number vm-extra", width: "4.25rem", cell: cpuCell, sort: (vm) => vm.cpu ?? -1 },
        { title: "vCPUs", class: "number vm-detail", width: "5.5rem", cell: (vm) => vm.vcpus, sort: (vm) => vm.vcpus },
        { title: "Memory", class: "number vm-extra", width: "6rem", cell: (vm) => mib(vm.mem_mib), sort: (vm) => vm.mem_mib },
        ...isMember() ? [] : [diskColumn(), PRIORITY_COLUMN],
        { title: "Uptime", class: "number vm-more", width: "6rem", cell: uptimeCell, sort: (vm) => -(vm.booted_wall_ms || 2 ** 53) },
        ...status().backups || (isMember() && targetNames().length) ? [BACKUP_COLUMN] : [],
    ];
}

/** @type {Column} */
const MENU_COLUMN = { title: "Actions", class: "actions vm-menu", cell: (vm) => menu(`Actions for ${vm.name}`, rowItems(vm)) };

/** @param {Vm[]} vms @param {string} search @param {string} state @param {string} host @param {string} [tag] @param {string} [project] */
function filter(vms, search, state, host, tag, project) {
    const matcher = vmMatcher(search ?? "");
    return vms.filter((vm) => (!state || vm.state === state || vm.protection === state || (state === "attention" && vm.attention))
        && (!host || vm.node === host)
        && (!tag || vm.tags.includes(tag))
        && (!project || (vm.project || NO_PROJECT) === project)
        && matcher(vm));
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
        showsProjects() &&
            filterSelect("project", "Project", [["", "All projects"], ...projects().map(({ name }) => name), [NO_PROJECT, "No project"]]),
        !isMember() && filterSelect("host", "Host", [["", "All hosts"], ...status().nodes.map((host) => host.name)]),
        filterSelect("tag", "Tag", tagChoices(vms)),
        h("span.muted", { role: "status" }, rows.length < vms.length && `${rows.length} of `, count(vms.length, "VM")),
        h("div.row.vm-end", {},
            menu("Add existing VM", [
                may(importVm.command) && { label: importVm.label, run: importDialog }, actionItem(adopt), actionItem(add),
            ], "Add existing"),
            mayCreate() && button("Create VM", () => createVm("", projectNamed(route().params.project).name), "primary")));
}

/** @param {Record<string, string>} params */
export function vmTable({ search, state, host, tag, project }) {
    wideList(); // starts beside the list
    return loaded(vmList(), (list) => {
        const vms = withLive(list.vms);
        const rows = filtered(vms, search, state, host, tag, project);
        const selected = selectedOf(rows, selection);
        const columns = may("vm start") ? [selectColumn(rows, selected), ...dataColumns(), MENU_COLUMN] : dataColumns();
        const none = isMember() ? "You have no VMs yet." : "The cluster has no VMs yet.";
        const empty = vms.length ? ["No VM matches. ", h("a", { href: href(["vms"]) }, "Clear filters")] : none;
        return h("section.card.vm-list", { key: "vm-list", onmount: () => clearSelection },
            toolbar(vms, rows),
            selected.length > 0 && h("div.vm-selection", { role: "group", "aria-label": "Selection" }, h("div.row", {},
                h("strong", {}, `${count(selected.length, "VM")} selected`),
                bulkButtons(selected),
                button("Clear", clearSelection, "link"))),
            table({ label: "VMs", columns, rows, key: (vm) => vm.uuid, empty, virtual: true }));
    });
}
