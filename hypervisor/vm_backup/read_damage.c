/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Damaged disks in a backup. Only a full backup stores one. A full backup is made by hand, so its
 * point takes no place in a job's retention.
 *
 * The disk may soon look sound again without its data: after a repair, or once its bitmap or basis is
 * gone. A job's points would then push out the last one from before the damage, so that gets a pin.
 */
#include "hypervisor/vm_backup/vm_backup.h"

#include "backup/name_hint.h"
#include "proto/damaged_disk.h"
#include "proto/phrases.h"

/* NULL: there is none. */
static struct point *load_last_good(const struct reading *r, struct points *ret_all)
{
	points_load(r->writer.repo, ret_all);
	return last_good_point(r->run, ret_all);
}

/* Returns a remark about that, or "". Malloc'ed. */
static char *pin_last_good(const struct reading *r)
{
	_cleanup_points_ struct points all = {0};
	struct point *p = load_last_good(r, &all);

	if (!p)
		return hv_xstrdup("");
	last_good_pin(r->writer.repo, p);
	name_hint_save(r->writer.repo, &all);
	return hv_xasprintf("; the earlier backup %s is pinned", p->facts->id);
}

static void refuse_unless_full(struct reading *r, enum hv_rc rc, const char *why)
{
	_cleanup_free_ char *pinned = rc == HV_CORRUPT ? pin_last_good(r) : hv_xstrdup("");

	if (!r->run->work->full_run)
		fail(rc,
		     "%.270s. No restore point was made%s. Store the disk as it is with 'hvcluster "
		     "vm "
		     "backup "
		     "%s --full', then repair or restore it",
		     why, pinned, r->run->name);
	if (!*r->damage)
		snprintf(r->damage, sizeof(r->damage), "%.270s. It is stored as it is%.60s", why,
			 pinned);
}

/* Once is enough, and a full backup goes on. */
void judge_originals(struct reading *r)
{
	TREE_NAMED (disk, tree_section(r->doc, "devices"), "disk") {
		_cleanup_free_ char *why = NULL;
		enum hv_rc rc = is_stored(r, disk) && !r->bad_original
				    ? source_judge_original(disk, r->run->work->live, &why)
				    : HV_OK;

		if (rc == HV_OK)
			continue;
		r->bad_original = true;
		refuse_unless_full(r, rc, why);
	}
}

void judge_disk(struct reading *r, xmlNodePtr disk)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = source_judge(disk, r->run->work->live, &why);

	if (rc != HV_OK)
		refuse_unless_full(r, rc, why);
}

void find_cuts(struct reading *r, Hv__BasisDisk *d, struct nbd *from)
{
	_cleanup_free_ char *why = NULL;

	if (disk_find_cuts(r->writer.repo, d, from))
		return;
	why = hv_xasprintf(SOURCE_LOST_DATA, d->name);
	refuse_unless_full(r, HV_CORRUPT, why);
}

void find_emptied(struct reading *r, const struct id *top)
{
	_cleanup_points_ struct points all = {0};
	struct point *p = NULL;

	for (size_t i = 0; i < r->disks->n_disks; i++) {
		const Hv__BasisDisk *d = r->disks->disks[i];

		if (!disk_is_empty(r->writer.repo, d))
			continue;
		p = p ? p : load_last_good(r, &all);
		if (!p || p->facts->bytes != r->draft->bytes) /* an empty disk may have grown */
			return;
		if (!last_good_pin_if_changed(r->writer.repo, p, top, d->name))
			continue;
		r->codes |= CODE_IN_DOUBT;
		add_warning(r,
			    PHRASE_IN_DOUBT
			    ", and the earlier backup is pinned, as no data is left on disk ",
			    d->name);
	}
}

/* A full backup has no basis that would show lost data, so it goes by the pin. */
static void recall_damage(struct reading *r)
{
	_cleanup_points_ struct points all = {0};
	const struct point *p = load_last_good(r, &all);

	if (p && strcmp(p->facts->pin, LAST_GOOD_NOTE) == 0)
		add_warning(r, "a disk was found damaged after the pinned backup ", p->facts->id);
}

void note_damage(struct reading *r)
{
	_cleanup_free_ char *others = hv_xstrdup(r->note);

	*r->note = '\0'; /* the end of a long note is cut off */
	if (*r->damage) {
		message_set(&r->draft->consistency, DISK_DAMAGED);
		add_warning(r, r->damage, "");
	} else if (r->run->work->full_run) {
		recall_damage(r);
	}
	if (*others)
		add_note(r, others, "");
}
