/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/loss.h"

#include "base/plural.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#define VERB(name) HV__BACKUP_WORK__VERB__##name

/* The count of removals goes with a repository's last point, so the record counts ahead. */
void backup_loss_expect(struct cluster *c, const struct backup_run *run)
{
	struct vm *vm = run->verb == VERB(FORGET) ? vm_get(c, run->uuid) : NULL;
	const struct backup_record *known = vm ? backup_record_find(vm, run->target) : NULL;
	struct backup_record *r;

	if (!known || !known->own_points)
		return;
	r = backup_record_make(c, vm, run->target);
	r->own_points--;
	r->own_removed++;
}

static uint32_t count_vanished(const struct backup_record *r, const Hv__BackupCensus *found)
{
	uint64_t expected = r->own_points + r->own_removed, sum = found->points + found->removed;

	/* In the second case only the count of removals is lost. */
	if (sum >= expected || (found->points >= r->own_points && found->newest_s >= r->good_s))
		return 0;
	return expected - sum < r->own_points ? (uint32_t)(expected - sum) : r->own_points;
}

static bool are_back(const struct backup_record *r, const Hv__BackupCensus *found)
{
	uint64_t all = (uint64_t)r->own_points + r->vanished;

	return r->vanished && found->points >= all &&
	       found->points + found->removed >= all + r->own_removed;
}

void backup_loss_count(struct cluster *c, const struct backup_run *run, struct backup_record *r,
		       const Hv__BackupResult *result)
{
	const Hv__BackupCensus *found = result->found, *left = result->left;
	uint32_t count;

	if (!found || !left || !gate_open(c, GATE_BACKUP_LOSS))
		return;
	/* Nothing has counted ahead for a VM that is removed. */
	count = cluster_vm(c, run->uuid) ? count_vanished(r, found) : 0;
	if (count) {
		_cleanup_free_ char *cause = hv_xasprintf(
		    "%s lacks %u of %u restore point%s, which the cluster has not deleted%s",
		    run->target, count, r->own_points, plural(r->own_points),
		    found->pinned < r->own_pinned ? "; a pinned one is missing" : "");

		/* The condition raises the alert. */
		journal_run(c, SEV_NOTICE, run, "backup", "points vanished", cause);
		r->vanished += count;
	} else if (run->verb != VERB(COPY) && are_back(r, found)) {
		journal_run(c, SEV_NOTICE, run, "points vanished", "points back", run->target);
		r->vanished = 0;
	} else if (run->verb == VERB(COPY) && r->vanished && left->newest_s <= r->good_s &&
		   are_back(r, left)) {
		journal_run(c, SEV_NOTICE, run, "points vanished", "points copied back",
			    run->target);
		r->vanished = 0;
	}
	r->own_points = left->points;
	r->own_pinned = left->pinned;
	r->own_removed = left->removed;
}

void backup_loss_see_target(struct cluster *c, const struct backup_run *run,
			    const Hv__BackupResult *result, const Hv__OpResult *res)
{
	struct backup_target *t = (struct backup_target *)cluster_backup_target(c, run->target);

	/* HV_HELD: the run waits for a bucket that may only be away for a moment. */
	if (!result || !gate_open(c, GATE_BACKUP_LOSS) || res->rc == HV_HELD ||
	    (res->rc != HV_OK && !result->target_gone && !result->room))
		return;
	t->gone = result->target_gone;
	free(t->gone_text);
	t->gone_text =
	    t->gone ? hv_xasprintf("on %s: %.400s", node_name(c, run->node), res->text) : NULL;
}
