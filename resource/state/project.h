/* SPDX-License-Identifier: GPL-2.0-or-later */
/* project.h - projects: their quotas, and what their VMs may use (doc/internals/rights.md). PURE. */
#ifndef HV_RESOURCE_STATE_PROJECT_H
#define HV_RESOURCE_STATE_PROJECT_H

#include "resource/state/firewall_types.h"
#include "resource/state/grant.h"

#define PROJECTS_MAX 1024
#define PROJECT_LIST_MAX 64
#define PROJECT_DESCRIPTION_MAX 200
#define FORMER_VMS_MAX 8192
#define QUOTA_UNLIMITED UINT64_MAX

/* The members that the structs below share with the messages of proto/projects.proto. */
#define PROJECT_AMOUNTS(X) X(vms) X(vcpus) X(memory_mib) X(disk_mib) X(snapshots)
#define PROJECT_DATA_AMOUNTS(X) X(snapshot_mib) X(backup_mib) /* behind GATE_DATA_QUOTAS */
#define PROJECT_ALL_AMOUNTS(X) PROJECT_AMOUNTS(X) PROJECT_DATA_AMOUNTS(X)
#define PROJECT_LISTS(X) X(networks) X(storages) X(templates) X(images) X(backup_targets) X(tags)
#define PROJECT_ALL_LISTS(X) PROJECT_LISTS(X) X(devices) /* behind GATE_STOCK */

struct project_amounts {
	uint64_t vms, vcpus, memory_mib, disk_mib, snapshots;
	uint64_t snapshot_mib, backup_mib;
};

struct project_limits { /* as ProjectLimits */
	uint64_t iops, throughput, inbound, outbound, cpu_weight, cpu_limit;
};

struct project {
	char *name, *description;
	struct project_amounts quota;
	uint32_t max_networks; /* private ones of its own (network.h); binds only owners */
	char **networks, **storages, **images, **backup_targets, **tags; /* as in ProjectInfo */
	size_t n_networks, n_storages, n_images, n_backup_targets, n_tags;
	char **templates; /* UUIDs */
	size_t n_templates;
	char **devices; /* as in ProjectInfo */
	size_t n_devices;
	struct project_limits limits;
	bool above_backups; /* its quota of them, as the latest alert has it */
};

/* A VM that has left the cluster. Its backups and history stay its project's. */
struct former_vm {
	char *uuid, *name, *project;
	uint64_t index; /* of the log, at its removal */
	uint64_t disk_mib;
	bool has_backups;
	/* An owner gets the VM back with these, whatever its backup has: */
	struct vm_firewall firewall;
	char *tags;
};

struct projects {
	struct project *items; /* ascending name */
	size_t n_items;
	struct former_vm *former; /* ascending UUID; none is in the cluster */
	size_t n_former;
	struct grant *grants; /* by grant_compare() */
	size_t n_grants;
	/* derived: */
	uint64_t hash;
	bool touched;
};

struct cluster;
const struct projects *cluster_projects(const struct cluster *c);
/* For a change: the digest hashes the lists only after this call. */
struct projects *projects_touch(struct cluster *c);
/* `name` may be NULL. */
const struct project *cluster_project(const struct cluster *c, const char *name);
const struct former_vm *cluster_former_vm(const struct cluster *c, const char *uuid);
/* Of a VM that the cluster has or had. NULL: none. */
const struct project *project_of_uuid(const struct cluster *c, const char *uuid);

bool project_list_has(char *const *list, size_t count, const char *name);
/* `p` may be NULL. */
#define project_lists(p, list, name) ((p) && project_list_has((p)->list, (p)->n_##list, name))

/* These take what is removed out of all projects' lists. A storage takes its images along. */
void projects_forget_network(struct cluster *c, const char *name);
void projects_forget_device(struct cluster *c, const char *name);
void projects_forget_storage(struct cluster *c, const char *name);
void projects_forget_target(struct cluster *c, const char *name);
void projects_forget_template(struct cluster *c, const char *uuid);

/* ---- former_vm.c */
struct vm;
/* The VM leaves the cluster. */
void former_vm_add(struct cluster *c, const struct vm *vm);
/* A new VM with a former one's UUID gets that one's project, and ends its record. */
void former_vm_return(struct cluster *c, struct vm *vm);
void former_vms_forget(struct cluster *c, const char *project);

#endif
