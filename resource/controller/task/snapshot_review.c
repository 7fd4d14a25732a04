/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/snapshot_review.h"

#include "proto/message.h"
#include "resource/controller/task/snapshot_compare.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

/* A restored VM has a comparison of its own, before its first start. */
const char *snapshot_review_begin(const struct cluster *c, struct vm *vm)
{
	_cleanup_message_ Hv__SnapshotTask *d = MESSAGE_NEW(snapshot_task);

	if (!gate_open(c, GATE_SNAPSHOT_REVIEW) || !vm->snapshots.n_files || vm->compare_snapshots)
		return TASK_END;
	d->survey = snapshot_survey_new(&vm->snapshots);
	task_set_data(vm, &d->base);
	return REVIEW;
}

static void add_to_answer(struct vm_task *t, const char *text)
{
	_cleanup_free_ char *all =
	    t->text ? hv_xasprintf("%s; besides, %s", t->text, text) : hv_xstrdup(text);

	free(t->text);
	t->text = hv_xstrndup(all, HV_TEXT_MAX);
}

const char *snapshot_review_result(struct cluster *c, struct vm *vm, enum hv_rc rc)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);
	_cleanup_verdict_ struct snapshot_verdict v = {0};
	_cleanup_free_ char *remedy = NULL, *text = NULL;
	const char *found;

	if (rc != HV_OK || !d->survey) {
		add_to_answer(vm->task, "the snapshots were not compared with their files: run "
					"'hvcluster check'");
		return TASK_END;
	}
	snapshot_compare(vm, d->survey, &v);
	found = snapshot_finding(vm, &v, &remedy);
	if (!found)
		return TASK_END;
	text = remedy ? hv_xasprintf("%s: %s", found, remedy) : hv_xstrdup(found);
	journal(c, SEV_WARNING, "vm", vm->name, "snapshots", "not as recorded", text);
	add_to_answer(vm->task, text);
	return TASK_END;
}
