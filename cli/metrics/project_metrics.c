/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Metrics of projects. A quota without a limit has no sample. */
#include "cli/metrics/cluster_metrics.h"

#include "base/size.h"

/* clang-format off */
/* name, member of ProjectAmounts, its unit, help */
#define PROJECT_METRICS(X) \
	X("vms", vms, 1, "VMs") \
	X("vcpus", vcpus, 1, "vCPUs") \
	X("memory_bytes", memory_mib, HV_MIB, "Memory") \
	X("disk_bytes", disk_mib, HV_MIB, "Size of the disks") \
	X("snapshots", snapshots, 1, "Snapshots") \
	X("snapshot_bytes", snapshot_mib, HV_MIB, "Data in snapshots") \
	X("backup_bytes", backup_mib, HV_MIB, "Data in backups")
/* clang-format on */
#define IS_DATA(member)                                                                            \
	(offsetof(Hv__ProjectAmounts, member) >= offsetof(Hv__ProjectAmounts, snapshot_mib))

static void put_amount(const struct exposition *e, const char *project, uint64_t amount,
		       uint64_t unit)
{
	if (amount < UINT64_MAX / unit)
		exposition_sample(e, LABELS("project", project), amount * unit);
}

void metrics_of_projects(struct exposition *e, const Hv__ProjectListResponse *list)
{
#define PUT(metric, which, member, unit, help)                                                     \
	exposition_begin(e, "project_" #which "_" metric, help);                                   \
	for (size_t i = 0; list && i < list->n_projects; i++)                                      \
		if (list->projects[i]->which &&                                                    \
		    (list->projects[i]->counts_data || !IS_DATA(member)))                          \
			put_amount(e, list->projects[i]->name, list->projects[i]->which->member,   \
				   unit);
#define X(metric, member, unit, help)                                                              \
	PUT(metric, used, member, unit, help " that the project has, running or not.")             \
	PUT(metric, quota, member, unit, help " that the project may have.")
	PROJECT_METRICS(X)
#undef X
#undef PUT
}
