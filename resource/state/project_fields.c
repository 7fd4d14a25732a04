/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/role.h"
#include "resource/state/field_rows.h"
#include "resource/state/project.h"
#include "resource/state/state_fields.h"

/* clang-format off */
#define OF struct project_amounts
static const struct field project_amounts_fields[] = {
	NUMBER(1, vms),
	NUMBER(2, vcpus),
	NUMBER(3, memory_mib),
	NUMBER(4, disk_mib),
	NUMBER(5, snapshots),
	NUMBER(6, snapshot_mib),
	NUMBER(7, backup_mib),
};
TABLE(project_amounts, "a reservation is damaged");

/* Projects of level 18 lack the last two limits. */
static const struct field project_quota_fields[] = {
	NUMBER(1, vms),
	NUMBER(2, vcpus),
	NUMBER(3, memory_mib),
	NUMBER(4, disk_mib),
	NUMBER(5, snapshots),
	DEFAULT(6, snapshot_mib, QUOTA_UNLIMITED),
	DEFAULT(7, backup_mib, QUOTA_UNLIMITED),
};
TABLE(project_quota, "a quota is damaged");
#undef OF

#define OF struct project_limits
static const struct field project_limits_fields[] = {
	NUMBER(1, iops),
	NUMBER(2, throughput),
	NUMBER(3, inbound),
	NUMBER(4, outbound),
	NUMBER(5, cpu_weight),
	NUMBER(6, cpu_limit),
};
TABLE(project_limits, "a project's limits are damaged");
#undef OF

#define OF struct project
static const struct field project_fields[] = {
	NAME(1, name),
	NAME(2, description),
	RECORD(3, quota, project_quota),
	TEXTS(4, networks, PROJECT_LIST_MAX),
	TEXTS(5, storages, PROJECT_LIST_MAX),
	TEXTS(6, images, PROJECT_LIST_MAX),
	TEXTS(7, backup_targets, PROJECT_LIST_MAX),
	TEXTS(8, tags, PROJECT_LIST_MAX),
	TEXTS(9, templates, PROJECT_LIST_MAX),
	NUMBER(10, above_backups),
	TEXTS(11, devices, PROJECT_LIST_MAX),
	RECORD(12, limits, project_limits),
	NUMBER(4200, max_networks),
};
TABLE(project, "a project is damaged");
#undef OF

#define OF struct former_vm
static const struct field former_vm_fields[] = {
	NAME(1, uuid),
	NAME(2, name),
	NAME(3, project),
	NUMBER(4, index),
	NUMBER(5, disk_mib),
	NUMBER(6, has_backups),
	RECORD(4001, firewall, vm_firewall),
	TEXT(4002, tags),
};
TABLE(former_vm, "a removed VM of a project is damaged");
#undef OF

#define OF struct grant
static const struct field grant_fields[] = {
	NAME(1, who),
	NAME(2, project),
	NAME(3, uuid),
	NAME(4, vm),
	UPTO(5, role, ADMIN),
};
TABLE(grant, "a grant is damaged");
#undef OF

#define OF struct projects
static const struct field projects_fields[] = {
	OWNED(1, items, project, PROJECTS_MAX),
	OWNED(2, former, former_vm, FORMER_VMS_MAX),
	OWNED(3, grants, grant, GRANTS_MAX),
};
TABLE(projects, "the projects are damaged");
#undef OF
/* clang-format on */
