// SPDX-License-Identifier: GPL-2.0-or-later
// #/projects has the projects and all grants, and #/projects/NAME one project.
import { h } from "../lib/dom.js";
import { count, mib } from "../lib/format.js";
import { itemButton, menu } from "../lib/menu.js";
import { href } from "../lib/router.js";
import { may, query } from "../lib/store.js";
import { table } from "../lib/table.js";
import { button, card, empty, facts, iconText, loaded, pageHeader, projectLink, stateBadge, vmLink } from "../lib/widgets.js";
import { release } from "../vms/actions/projects.js";
import { actionItem } from "../vms/perform.js";
import { ALLOWANCES, assignVms, editProject, itemLabel, removeProject } from "./edit.js";
import { grantsCard } from "./grants.js";
import { limitsCard } from "./limits.js";
import { projectList } from "./list.js";
import { QUOTAS, quotaMeter, quotaView } from "./quota.js";

/** @typedef {import("./list.js").Project} Project */
/** @typedef {import("../lib/table.js").Column<Project>} Column */

const VMS_SHOWN = 20;

/** @param {Project} project @returns {(import("../lib/menu.js").MenuItem | false)[]} */
function projectItems(project) {
    const reason = Boolean(project.used?.vms) && "The project has VMs";
    return [
        may("project set") && { label: "Edit", run: () => editProject(project) },
        may("project assign") && { label: "Assign VMs", run: () => assignVms(project) },
        may("project remove") && { label: "Remove", danger: true, reason, run: () => removeProject(project) },
    ];
}

/** @param {import("./quota.js").Quota} kind @returns {Column} */
function quotaColumn(kind) {
    return { title: kind.label, width: "11%", sort: ({ used }) => used?.[kind.key] ?? 0, cell: (project) => quotaMeter(project, kind) };
}

/** @type {Column[]} */
const COLUMNS = [
    {
        title: "Project",
        sort: ({ name }) => name,
        cell: ({ name, description }) => [h("div", {}, h("strong", {}, projectLink(name))), h("small", {}, description)],
    },
    ...QUOTAS.map(quotaColumn),
    { title: "Actions", class: "actions", cell: (project) => menu(`Actions for ${project.name}`, projectItems(project)) },
];

/** @type {import("../lib/table.js").Column<import("../lib/types.js").Vm>[]} */
const VM_COLUMNS = [
    { title: "VM", cell: ({ name }) => vmLink(name) },
    { title: "State", cell: ({ state }) => stateBadge(state) },
    { title: "Size", cell: (vm) => `${count(vm.vcpus, "vCPU")}, ${mib(vm.mem_mib)}` },
    { title: "Actions", class: "actions", cell: (vm) => menu(`Actions for ${vm.name}`, [actionItem(release, vm)]) },
];

/** @param {string} project */
function vmsCard(project) {
    return card("VMs", loaded(query({ verb: "vm list", options: { project } }), ({ vms: rows }) => [
        table({ label: "VMs of the project", columns: VM_COLUMNS, rows, key: ({ uuid }) => uuid, limit: VMS_SHOWN, empty: "No VMs yet." }),
        rows.length > VMS_SHOWN && h("p.muted", {}, `And ${count(rows.length - VMS_SHOWN, "more VM")}.`),
    ]), h("a", { href: href(["vms"], { project }) }, "Show in the list of VMs"));
}

/** @param {Project} project */
function projectPage(project) {
    const { name, description, unmeasured_vms: unmeasured = 0 } = project;
    /** @type {(label: string, names: string[]) => [string, import("../lib/dom.js").Child]} */
    const row = (label, names) => [label, names.map(itemLabel).join(", ") || h("span.muted", {}, "none")];
    return [
        pageHeader(h("a", { href: href(["projects"]) }, "All projects"), name, h("span.muted", {}, description),
            projectItems(project).map((item) => itemButton(item))),
        card("Quota", h("div.stack", {}, quotaView(project), unmeasured > 0 &&
            iconText("warning", `Some disks of ${count(unmeasured, "VM")} are not counted. Assigning a VM again measures its disks.`))),
        project.limits && limitsCard(project),
        h("div.columns", {},
            vmsCard(name),
            card("Its owners may use",
                facts([...ALLOWANCES.map(({ key, label }) => row(label, project[key])), row("Tags", project.tags),
                    row("Private networks", project.own_networks), row("Named devices", project.devices)]))),
        grantsCard({ project: name }, (grant) => grant.project === name),
    ];
}

/** @param {{projects: Project[]}} answer */
function projectTable({ projects: rows }) {
    const none = "No projects. A project gives a team its own VMs, within a quota.";
    return table({ label: "Projects", columns: COLUMNS, rows, key: ({ name }) => name, empty: none });
}

/** @param {import("../lib/router.js").Route} route */
export function projectsPage({ path: [, name] }) {
    if (name) {
        return loaded(projectList(), ({ projects }) => {
            const project = projects.find((listed) => listed.name === name);
            return project ? projectPage(project) : empty(`There is no project ${name}.`);
        });
    }
    return [
        card("Projects", loaded(projectList(), projectTable), may("project add") && button("Add project", editProject, "primary")),
        grantsCard(),
    ];
}
