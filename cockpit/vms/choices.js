// SPDX-License-Identifier: GPL-2.0-or-later
// Lists of what the cluster has, for the fields of dialogs. A list is empty until its command has answered.
import { bytes, count, mib } from "../lib/format.js";
import { query, vmList } from "../lib/store.js";
import { networkChoices } from "../networks/choices.js";
import { hasTemplate, ownedProjects, projects } from "../projects/list.js";
import { imageList } from "../storage/images.js";

/** @typedef {import("../projects/list.js").Project} Project */
/**
 * @typedef {{
 *   name: string, title: string, memory: string, vcpus: number, disk: string, firmware: string, secure_boot: boolean, tpm: boolean,
 *   disk_bus: string, nic_model: string, drives: number
 * }} System
 */

/** The first is the default. @returns {System[]} */
export function systems() {
    return query({ verb: "vm systems" }, { everyMs: Infinity, onEvents: false }).data?.systems ?? [];
}

/** @param {string} kind */
function images(kind) {
    return (imageList().data?.images ?? []).filter((image) => image.kind === kind)
        .map((image) => [image.id, `${image.name} (${bytes(image.size_bytes)}, ${image.storage})`]);
}

/** None is marked as the default: the command chooses, and its dry run tells. */
function folders() {
    return (imageList().data?.storages ?? []).filter((storage) => storage.writable && storage.folder.startsWith("/"))
        .map(({ name, folder, free_bytes: free }) => [folder, `${name} (${bytes(free)} free)`]);
}

/** @param {(storage: import("../storage/types.js").Storage) => boolean} fits */
function storagesThat(fits) {
    /** @type {import("../storage/types.js").Storage[]} */
    const all = query({ verb: "storage list" }).data?.storages ?? [];
    return all.filter(fits).map(({ name }) => [name, name]);
}

const cephPools = () => storagesThat(({ kind, automatic }) => kind === "rbd" && !automatic);
/** The storages that disks can move to. */
const storages = () => [...storagesThat(({ kind }) => !["device", "pool", "rbd"].includes(kind)), ...cephPools()];

/** @param {Project} [project] only those that it may clone */
function templates(project) {
    return (vmList().data?.vms ?? []).filter((vm) => vm.state === "template" && (!project || hasTemplate(project, vm)))
        .map(({ name, vcpus, mem_mib: memory }) => [name, `${name} (${count(vcpus, "vCPU")}, ${mib(memory)})`]);
}

/** @param {string[]} names */
const plain = (names) => names.map((name) => [name, name]);

/** @param {string} kind @param {Project} project */
function imagesOf(kind, { images: allowed }) {
    const lists = (/** @type {string} */ id) => allowed.includes(id) || (kind === "iso" && allowed.includes(id.replace(/:.*/, ":*")));
    return allowed.length ? images(kind).filter(([id]) => lists(id)) : [];
}

const systemChoices = () => systems().map(({ name, title }) => [name, title]);

/**
 * `other` labels the field for a value that is not in the list. `ofProject` has the choices through a grant; without it there are none.
 * @type {Record<string, {choices: () => string[][], other?: string, ofProject?: (project: Project) => string[][]}>}
 */
export const LISTS = {
    systems: { choices: systemChoices, ofProject: systemChoices },
    isos: { choices: () => images("iso"), other: "A path on shared storage", ofProject: (project) => imagesOf("iso", project) },
    images: { choices: () => images("disk"), other: "A path on this host", ofProject: (project) => imagesOf("disk", project) },
    templates: { choices: templates, ofProject: templates },
    archives: { choices: () => images("archive"), other: "A path on this host" },
    folders: { choices: folders, other: "A folder on shared storage" },
    storages: { choices: storages, other: "A folder", ofProject: (project) => plain(project.storages) },
    namedStorages: { choices: storages, ofProject: (project) => plain(project.storages) },
    addedStorages: { choices: () => storagesThat(({ kind, automatic }) => !automatic && !["device", "pool"].includes(kind)) },
    pools: { choices: cephPools },
    networks: { choices: networkChoices, other: "A bridge, or network:NAME of libvirt",
        ofProject: (project) => plain([...project.networks, ...project.own_networks]) },
    projects: { choices: () => plain(projects().map(({ name }) => name)), ofProject: () => plain(ownedProjects().map(({ name }) => name)) },
};
