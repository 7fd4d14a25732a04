/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a draft a point; and removes, pins, verifies and copies points. */
#include "hypervisor/vm_backup/keep.h"

#include "backup/name_hint.h"
#include "backup/retention.h"
#include "base/clock.h"
#include "base/plural.h"
#include "base/size.h"
#include "hypervisor/vm_backup/test_boot.h"
#include "proto/damaged_disk.h"
#include "proto/phrases.h"

#include <string.h>

void say(struct keeping *k, const char *fmt, ...)
{
	_cleanup_free_ char *part = NULL, *all = NULL;
	va_list ap;

	va_start(ap, fmt);
	part = hv_xvasprintf(fmt, ap);
	va_end(ap);
	all = hv_xasprintf("%s%s%s", k->result->text, *k->result->text ? "; " : "", part);
	message_set(&k->result->text, all);
}

bool is_own(const struct keeping *k, const struct point *p)
{
	return p->facts && strcmp(p->facts->writer, k->run->work->target->writer) == 0;
}

bool is_good_point(const Hv__BackupRun *run, const struct point *p)
{
	const struct keeping k = {.run = run};

	return is_own(&k, p) && !p->facts->damaged && !is_of_damaged_disk(p->facts->consistency) &&
	       p->facts->time_s <= wall_ms() / 1000 + CLOCK_SLACK_S;
}

void load_points(struct keeping *k)
{
	points_load(k->repo, &k->points);
	if (!k->result->found)
		k->result->found = points_census(k->repo, &k->points, true);
}

/* Another cluster's point, or one from a wrong clock, must not hide that backups are missing. */
static void count_points(struct keeping *k)
{
	Hv__BackupResult *r = k->result;

	r->left = points_census(k->repo, &k->points, false);
	POINTS_EACH (p, &k->points) {
		r->points += p->facts != NULL;
		r->damaged_points += p->facts && p->facts->damaged;
		if (is_good_point(k->run, p) && p->facts->time_s > r->newest_good_s)
			r->newest_good_s = p->facts->time_s;
	}
}

static void free_room(struct keeping *k)
{
	const char *why = prune(k->repo, &k->points, KEEP_OWN_BASIS);

	if (why)
		say(k, "%s", why);
}

/* Damage that no verification has marked must not leave the VM without a whole point. */
const char *why_points_stay(struct keeping *k)
{
	const struct point *last = last_good_point(k->run, &k->points);

	if (k->run->work->disk_in_doubt)
		return "a disk of the VM has lost data";
	if (last && !ledger_has(k->repo, LEDGER_POINT, &last->tree, NULL) &&
	    !dir_mark(k->repo, &last->tree))
		return "the newest is damaged";
	return NULL;
}

/* Returns the number of removed points. */
static size_t apply_retention(struct keeping *k)
{
	const Hv__BackupWork *work = k->run->work;
	_cleanup_free_ Hv__BackupPoint **facts = hv_xcalloc(k->points.count + 1, sizeof(void *));
	_cleanup_free_ bool *stays = hv_xcalloc(k->points.count + 1, sizeof(bool));
	size_t count = 0, removed = 0;

	POINTS_EACH (p, &k->points)
		if (p->facts)
			facts[count++] = p->facts;
	retention_choose(work->keep, work->job, work->target->writer, wall_ms() / 1000, facts,
			 count, stays);
	count = 0;
	POINTS_EACH (p, &k->points) {
		if (!p->facts || stays[count++] || p->facts == k->result->point)
			continue;
		if (!removed && why_points_stay(k)) {
			say(k, "older restore points stay, as %s", why_points_stay(k));
			break;
		}
		prune_expect(k->repo, &k->points, p);
		point_remove(k->repo, &k->points, p);
		removed++;
	}
	if (removed)
		say(k, "%zu older removed", removed);
	return removed;
}

static Hv__BackupPoint *facts_of(const Hv__BackupRun *run)
{
	const Hv__BackupWork *work = run->work;
	Hv__BackupPoint *facts = MESSAGE_NEW(backup_point);

	message_set(&facts->vm, run->name);
	message_set(&facts->cluster, work->target->cluster);
	message_set(&facts->writer, work->target->writer);
	message_set(&facts->job, work->job);
	message_set(&facts->consistency, work->draft->consistency);
	facts->time_s = work->draft->time_s;
	facts->bytes = work->draft->bytes;
	facts->stored_bytes = work->draft->stored_bytes;
	return facts;
}

/* A new point may have stored again what damaged ones lacked. */
static void unmark_healed(struct keeping *k)
{
	POINTS_EACH (p, &k->points) {
		if (!p->facts || !p->facts->damaged || !dir_mark(k->repo, &p->tree))
			continue;
		p->facts->damaged = false;
		point_update(k->repo, p);
	}
}

/* NULL: the repository has the exclusive lock. Else it has none, and this says why (malloc'ed). */
static char *lock_for_retention(struct keeping *k)
{
	const char *vm = k->run->work->filling_vm;
	_cleanup_free_ char *rival = NULL;

	if (*vm)
		return hv_xasprintf("older restore points stay while VM %s fills its disks", vm);
	rival = repo_lock(k->repo, LOCK_EXCLUSIVE);
	return rival ? hv_xasprintf("older restore points stay for now, as they are in use by %s",
				    rival)
		     : NULL;
}

/* If the trees are read in this job anyway, the draft's come first: a READ can still mend them. */
static void check_draft(struct keeping *k, const struct id *tree)
{
	if (!prune_is_due(k->repo, &k->points) && ledger_has(k->repo, LEDGER_POINT, tree, NULL))
		return;
	if (!dir_mark(k->repo, tree)) {
		ledger_remove(k->repo);
		fail(HV_TRY_AGAIN, "data that was stored for the restore point is gone");
	}
	ledger_add(k->repo, LEDGER_POINT, tree, NULL);
}

static void prune_unless_damaged(struct keeping *k)
{
	points_mark(k->repo, &k->points);
	POINTS_EACH (p, &k->points)
		k->result->found_damage |=
		    p->facts && !p->facts->damaged && !dir_mark(k->repo, &p->tree);
	if (k->result->found_damage)
		say(k,
		    "an older restore point is damaged, so no room is freed until the backups are "
		    "verified");
	else
		free_room(k);
}

void tidy_up(struct keeping *k)
{
	/* Also where damage forbids a prune: restic fails at an entry for a lost pack. */
	if (k->repo->index->complete)
		index_drop(k->repo);
	index_merge(k->repo);
	ledger_save(k->repo);
}

/* Retention rests only while the doubt lasts, and the points of that time may have the damage. */
static void pin_for_replica(struct keeping *k)
{
	struct point *last = last_good_point(k->run, &k->points);

	POINTS_EACH (p, &k->points)
		if (is_own(k, p) && strcmp(p->facts->pin, LAST_GOOD_NOTE) == 0)
			return;
	if (!last || *last->facts->pin || last->facts->time_s >= k->run->work->draft->time_s)
		return;
	last_good_pin(k->repo, last);
	k->result->codes |= CODE_WARNS;
	say(k,
	    HV_WARNING "the replica has found a disk damaged, so the earlier backup %s is pinned",
	    last->facts->id);
}

static void pin_if_shrunk(struct keeping *k, const Hv__BackupDraft *draft, const struct id *tree)
{
	struct point *last = last_good_point(k->run, &k->points);

	if (!last || draft->bytes >= last->facts->bytes ||
	    !last_good_pin_if_changed(k->repo, last, tree, NULL))
		return;
	k->result->codes |= CODE_WARNS | CODE_IN_DOUBT;
	say(k, HV_WARNING "a disk has shrunk, so the earlier backup %s is pinned: " PHRASE_IN_DOUBT,
	    last->facts->id);
}

static void commit(struct keeping *k)
{
	const Hv__BackupDraft *draft = k->run->work->draft;
	_cleanup_free_ char *obstacle = NULL;
	struct id tree;
	size_t count;

	if (!draft || !id_parse(draft->tree, &tree) || !hv_name_valid(k->run->name))
		fail(HV_PROTOCOL, "the job has no draft");
	obstacle = lock_for_retention(k);
	if (obstacle)
		repo_need_lock(k->repo, LOCK_SHARED);
	load_points(k);
	ledger_open(k->repo);
	check_draft(k, &tree);
	index_save(k->repo);
	pin_if_shrunk(k, draft, &tree);
	if (k->run->work->pins_last_good)
		pin_for_replica(k);
	count = k->points.count;
	k->result->point = point_add(k->repo, &k->points, facts_of(k->run), &tree)->facts;
	if (k->points.count == count && k->result->found->points) /* an earlier try has added it */
		k->result->found->points--;
	say(k, "%s read, %s stored", HV_SIZE_TEXT(draft->read_bytes),
	    HV_SIZE_TEXT(draft->stored_bytes));
	if (obstacle) {
		say(k, "%s", obstacle);
		return;
	}
	unmark_healed(k);
	apply_retention(k);
	if (prune_is_due(k->repo, &k->points))
		prune_unless_damaged(k);
	tidy_up(k);
}

void make_room(const Hv__BackupRun *run)
{
	_cleanup_message_ Hv__BackupResult *unused = MESSAGE_NEW(backup_result);
	struct keeping k = {.run = run, .result = unused};
	struct store *s = open_target(run, false);
	_cleanup_free_ char *obstacle = NULL;

	s->may_use_reserve = true;
	if (prune_finds_nothing(&k, s))
		return;
	k.repo = open_repo(s, run->uuid, false);
	obstacle = lock_for_retention(&k);
	if (obstacle)
		return;
	points_load(k.repo, &k.points);
	ledger_open(k.repo);
	if (apply_retention(&k)) {
		free_room(&k);
		tidy_up(&k);
		name_hint_save(k.repo, &k.points);
	}
	points_done(&k.points);
	index_free(k.repo);
	repo_unlock(k.repo);
}

static void forget(struct keeping *k)
{
	const char *id = k->run->work->point;
	bool any_left = false;
	uint64_t before;
	struct point *p;

	repo_need_lock(k->repo, LOCK_EXCLUSIVE);
	load_points(k);
	p = points_find(&k->points, id);
	if (p && *p->facts->pin)
		fail(HV_REFUSED,
		     "restore point %s is pinned: 'hvcluster backups unpin' comes first",
		     p->facts->id);
	if (p) {
		say(k, "restore point %s is removed", p->facts->id);
		point_remove(k->repo, &k->points, p);
	}
	POINTS_EACH (q, &k->points)
		any_left |= is_own(k, q);
	/* The basis would keep the room of a deleted VM, or of a first backup that has failed. */
	if (!any_left) {
		basis_remove(k->repo);
		test_record_remove(k->repo);
	}
	/* Also without the point: the job may be repeated after a crash. */
	ledger_open(k->repo);
	before = index_stored_bytes(k->repo->index);
	free_room(k);
	tidy_up(k);
	note_freed(k, before);
	if (!p)
		fail(
		    HV_NOT_FOUND,
		    "there is no restore point '%.20s', or no longer: see 'hvcluster backups list'",
		    id);
}

static void pin(struct keeping *k)
{
	const Hv__BackupWork *work = k->run->work;
	json_auto_t *note = json_string(work->note);
	struct point *p;

	if (!note || strlen(work->note) > HV_TEXT_MAX)
		fail(HV_BAD_INPUT, "the note is too long, or not in UTF-8");
	repo_need_lock(k->repo, LOCK_SHARED);
	load_points(k);
	p = points_find(&k->points, work->point);
	if (!p)
		fail(HV_NOT_FOUND,
		     "there is no restore point '%.20s': see 'hvcluster backups list'",
		     work->point);
	message_set(&p->facts->pin, work->note);
	point_update(k->repo, p);
	k->result->point = p->facts;
	say(k, "restore point %s is %s", p->facts->id, *work->note ? "pinned" : "no longer pinned");
}

static void verify_points(struct keeping *k)
{
	const Hv__BackupWork *work = k->run->work;
	/* A cluster that knows no slices would count what was read weeks ago as read today. */
	struct verify_limits limits = {.slice_us = work->slice_s * HV_US_PER_S,
				       .continues =
					   work->continues || (*work->job && work->slice_s)};
	struct verification v;
	char date[DATE_MAX];

	if (k->run->slice_ms) {
		limits.slice_us = work->slice_s ? k->run->slice_ms * HV_US_PER_MS : 0;
		limits.note_packs = 1;
	}
	v = verify(k->repo, limits, &k->points);
	k->result->unfinished = v.unfinished;
	k->result->place = v.place;
	k->result->permille = v.permille;
	k->result->resumed_s = v.resumed_s;
	if (v.unfinished)
		return;
	count_points(k);
	k->result->found = points_census(k->repo, &k->points, true);
	k->result->found->points += (uint32_t)v.lost_points;
	k->result->damaged_points += (uint32_t)v.lost_points;
	say(k, "%u restore point%s, %u damaged", k->result->points + (uint32_t)v.lost_points,
	    plural(k->result->points + (uint32_t)v.lost_points), k->result->damaged_points);
	if (v.resumed_s && work->continues)
		say(k, "read in slices since %s", date_text(v.resumed_s, date));
	else if (v.resumed_s)
		say(k, "went on from an interruption, so data since %s is checked only in part",
		    date_text(v.resumed_s, date));
	if (v.damaged_files)
		say(k, "%zu file%s of the target %s damaged or missing: check its storage",
		    v.damaged_files, plural(v.damaged_files),
		    v.damaged_files == 1 ? "was" : "were");
	if (k->result->damaged_points)
		say(k, "the next backup stores again what the VM still has");
}

/* The long part has a shared lock. Without a job nothing is removed. */
static void take_copies(struct keeping *k)
{
	_cleanup_free_ char *obstacle = NULL;

	k->repo = copy_points(k->run, &k->points, k->result);
	if (!*k->run->work->job)
		return;
	repo_unlock(k->repo);
	k->repo->store->may_use_reserve = true;
	obstacle = lock_for_retention(k);
	if (obstacle) {
		say(k, "%s", obstacle);
		return;
	}
	index_free(k->repo);
	points_done(&k->points);
	load_points(k);
	ledger_open(k->repo);
	unmark_healed(k);
	apply_retention(k);
	/* The data of a point that could not be finished is needed again once the source is healed. */
	if (!k->result->unreadable_points && prune_is_due(k->repo, &k->points))
		free_room(k);
	tidy_up(k);
}

static Hv__BackupResult *keep_copies(const Hv__BackupRun *run)
{
	struct keeping k = {.run = run, .result = MESSAGE_NEW(backup_result)};

	take_copies(&k);
	name_hint_save(k.repo, &k.points);
	count_points(&k);
	POINTS_EACH (p, &k.points)
		if (is_own(&k, p) && !p->facts->damaged &&
		    p->facts->time_s == k.result->newest_good_s)
			k.result->point = p->facts;
	return k.result;
}

/* The repository is small, and no job verifies it. */
static Hv__BackupResult *keep_configuration(const Hv__BackupRun *run)
{
	struct keeping k = {.run = run, .result = MESSAGE_NEW(backup_result)};
	_cleanup_points_ struct points verified = {0};
	const struct point *p;

	k.repo = configuration_store(run);
	commit(&k);
	repo_unlock(k.repo);
	if (verify(k.repo, (struct verify_limits){0}, &verified).damaged_files)
		say(&k, "files of the target were damaged or missing: check its storage");
	p = points_find(&verified, k.result->point->id);
	if (!p || p->facts->damaged)
		fail(HV_CORRUPT, "the configuration is damaged when it is read back: check the "
				 "target's storage");
	count_points(&k);
	return k.result;
}

Hv__BackupResult *keep_points(const Hv__BackupRun *run)
{
	struct keeping k = {.run = run, .result = MESSAGE_NEW(backup_result)};
	struct store *s;

	if (run->work->verb == HV__BACKUP_WORK__VERB__COPY)
		return keep_copies(run);
	if (run->work->verb == HV__BACKUP_WORK__VERB__CONFIGURATION)
		return keep_configuration(run);
	s = open_target(run, false);
	s->may_use_reserve = true;
	if (run->work->verb == HV__BACKUP_WORK__VERB__PRUNE && prune_finds_nothing(&k, s))
		return k.result;
	k.repo = open_repo(s, run->uuid, false);
	if (run->work->verb == HV__BACKUP_WORK__VERB__VERIFY) {
		verify_points(&k);
		name_hint_save(k.repo, &k.points);
		return k.result;
	}
	if (run->work->verb == HV__BACKUP_WORK__VERB__COMMIT)
		commit(&k);
	else if (run->work->verb == HV__BACKUP_WORK__VERB__FORGET)
		forget(&k);
	else if (run->work->verb == HV__BACKUP_WORK__VERB__PRUNE)
		prune_by_hand(&k);
	else if (run->work->verb == HV__BACKUP_WORK__VERB__PIN)
		pin(&k);
	else
		fail(HV_BAD_INPUT, "the vm-backup of this host does not know that job");
	name_hint_save(k.repo, &k.points);
	count_points(&k);
	return k.result;
}
