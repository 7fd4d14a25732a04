/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/task_prepare.h"

#include "clusterd/requests/clash.h"
#include "clusterd/requests/task_host.h"

#include <string.h>

static const struct {
	const char *kind;
	enum hv_rc (*prepare)(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan);
} rows[] = {
#define X(kind, function) {kind, function},
    TASK_PREPARE_LIST(X)
#undef X
	{NULL, NULL},
};

enum hv_rc task_prepare(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rows[i].kind; i++)
		if (strcmp(rows[i].kind, task->kind) == 0)
			rc = rows[i].prepare(c, task, plan);
	if (rc != HV_OK)
		return rc;
	plan->text = vm ? clash_snapshot_files(vm, task->claims, task->n_claims) : NULL;
	if (plan->text) {
		plan->hint =
		    QUOTED_CMD("hvcluster vm snapshot revert") ", or delete the snapshots first";
		return HV_REFUSED;
	}
	plan->text = clash_files(c, vm ? vm->uuid : "", task->claims, task->n_claims);
	if (!plan->text)
		return task_host_check(c, task, plan);
	plan->hint = CLASH_HINT;
	return HV_REFUSED;
}
