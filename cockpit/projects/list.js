// SPDX-License-Identifier: GPL-2.0-or-later
// The answer of `hvcluster project list`. proto/projects.proto explains its keys.
import { query } from "../lib/store.js";

/** @typedef {"vms" | "vcpus" | "memory_mib" | "disk_mib" | "snapshots" | "snapshot_mib" | "backup_mib"} Amount */
/** @typedef {"networks" | "storages" | "templates" | "images" | "backup_targets" | "tags" | "devices"} ListKey */
/**
 * @typedef {Record<ListKey, string[]> & {
 *   name: string, description: string, role: string, quota: Record<Amount, number | null> | null, used: Record<Amount, number> | null,
 *   own_networks: string[], max_networks: number, unmeasured_vms?: number, limits?: Record<string, number> | null
 * }} Project
 */

/** @type {Project} */
export const NO_PROJECT = {
    name: "", description: "", role: "none", quota: null, used: null,
    networks: [], storages: [], templates: [], images: [], backup_targets: [], tags: [], devices: [], own_networks: [], max_networks: 0,
};

/** @returns {import("../lib/store.js").Answer<{projects: Project[]}>} */
export function projectList() {
    return query({ verb: "project list" });
}

/** Empty until the cluster has answered. */
export function projects() {
    return projectList().data?.projects ?? [];
}

/** @param {string} name */
export function projectNamed(name) {
    return projects().find((project) => project.name === name) ?? NO_PROJECT;
}

/** Those in which a grant lets the user make VMs. */
export function ownedProjects() {
    return projects().filter(({ role }) => role === "owner");
}

/** @param {Project} project @param {import("../lib/types.js").Vm} template */
export function hasTemplate(project, template) {
    return project.templates.includes(template.name) || (project !== NO_PROJECT && template.project === project.name);
}
