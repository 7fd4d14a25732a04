/* SPDX-License-Identifier: GPL-2.0-or-later */
/* project.h - projects: their quotas, and what their VMs may use (doc/internals/rights.md). PURE. */
#ifndef HV_RESOURCE_STATE_PROJECT_H
#define HV_RESOURCE_STATE_PROJECT_H

#include "resource/state/grant.h"

#define PROJECTS_MAX 1024
#define PROJECT_LIST_MAX 64
#define FORMER_VMS_MAX 8192
#define QUOTA_UNLIMITED UINT64_MAX

struct project_amounts {
	uint64_t vms, vcpus, memory_mib, disk_mib, snapshots;
};

struct project {
	char *name, *description;
	struct project_amounts quota;
	char **networks, **storages, **images, **backup_targets, **tags; /* as in ProjectInfo */
	size_t n_networks, n_storages, n_images, n_backup_targets, n_tags;
	char **templates; /* UUIDs */
	size_t n_templates;
};

/* A VM that has left the cluster. Its backups and history stay its project's. */
struct former_vm {
	char *uuid, *name, *project;
	uint64_t index; /* of the log, at its removal */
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

#endif
