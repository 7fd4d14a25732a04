/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of `hvcluster check` that compares the records of snapshots with their files. */
#include "cli/cluster/check.h"

#include "cli/query.h"
#include "cli/snapshot.h"
#include "resource/controller/task/snapshot_compare.h"
#include "setup/check/report.h"

#include <string.h>

static void judge(const struct vm *vm, const Hv__SnapshotSurvey *survey, Hv__CheckReport *report)
{
	_cleanup_verdict_ struct snapshot_verdict v = {0};
	_cleanup_free_ char *remedy = NULL;
	const char *found;
	Hv__CheckFinding *f;

	snapshot_compare(vm, survey, &v);
	found = snapshot_finding(vm, &v, &remedy);
	if (!found)
		return;
	f = report_add(report, CHECK_SNAPSHOT_FILES, "", "VM %s: %s", vm->name, found);
	finding_fix(f, "%s", remedy ? remedy : "do that, then: hvcluster check");
}

/* A task may have begun since the state was read. */
static bool is_unchanged(const struct vm *vm, const struct cluster *later)
{
	const struct vm *now = cluster_vm_by_name(later, vm->name);

	if (!now || now->task || now->snapshots.n_files != vm->snapshots.n_files)
		return false;
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (strcmp(now->snapshots.files[i].path, vm->snapshots.files[i].path) != 0)
			return false;
	return true;
}

/* False: the host does not answer, and is not worth another wait. */
static bool survey_vm(struct cli *cli, const struct vm *vm, const char *node,
		      Hv__CheckReport *report, Hv__SnapshotSurvey **ret)
{
	_cleanup_message_ Hv__SnapshotSurvey *request = snapshot_survey_new(&vm->snapshots);
	const struct host_query query = {.kind = HV_QUERY_SNAPSHOT_FILES,
					 .request = &request->base,
					 .vm = vm->name,
					 .node = node,
					 .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = cli_query_one(cli, &query, &replies);

	if (rc == HV_OK)
		*ret = steal_ptr(replies.at[0].body);
	else if (rc != HV_NOT_FOUND)
		finding_fix(
		    report_add(report, CHECK_INCOMPLETE, node,
			       "the snapshots of VM %s were not compared with their files: %s",
			       vm->name, hv_rc_text(rc)),
		    "hvcluster storage; hvcluster host show %s", node);
	return rc == HV_OK || rc == HV_NOT_FOUND;
}

void check_snapshots(struct cli *cli, const char *self, Hv__CheckReport *report)
{
	_cleanup_(snapshot_done) struct snapshot state = {0}, later = {0};
	_cleanup_free_ Hv__SnapshotSurvey **surveys = NULL;
	bool answers = true;

	if (snapshot_fetch(cli, &state) != HV_OK)
		return;
	surveys = hv_xcalloc(cluster_vm_count(state.c) + 1, sizeof(void *));
	for (size_t i = 0; i < cluster_vm_count(state.c) && answers; i++) {
		const struct vm *vm = cluster_vm_at(state.c, i);

		if (vm->snapshots.n_files && !vm->task)
			answers = survey_vm(cli, vm, self, report, &surveys[i]);
	}
	snapshot_fetch(cli, &later);
	for (size_t i = 0; i < cluster_vm_count(state.c); i++) {
		if (surveys[i] && later.c && is_unchanged(cluster_vm_at(state.c, i), later.c))
			judge(cluster_vm_at(state.c, i), surveys[i], report);
		message_freep(&surveys[i]);
	}
}
