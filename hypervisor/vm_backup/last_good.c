/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the latest point of sound disks from retention, which later points of a damaged disk would fill. */
#include "hypervisor/vm_backup/vm_backup.h"

struct point *last_good_point(const Hv__BackupRun *run, const struct points *points)
{
	struct point *last = NULL;

	POINTS_EACH (p, points)
		if (is_good_point(run, p) && p->facts->bytes)
			last = p;
	return last;
}

void last_good_pin(struct repo *r, struct point *p)
{
	if (*p->facts->pin)
		return;
	message_set(&p->facts->pin, LAST_GOOD_NOTE);
	point_update(r, p);
}

static bool have_same(const json_t *a, const json_t *b, const char *name)
{
	return json_equal(dir_find(a, name), dir_find(b, name));
}

bool last_good_pin_if_changed(struct repo *r, struct point *p, const struct id *tree,
			      const char *disk)
{
	json_auto_t *then = NULL, *now = NULL;

	if (!*p->facts->job || *p->facts->pin || id_equal(&p->tree, tree))
		return false;
	then = dir_load(r, &p->tree);
	now = dir_load(r, tree);
	for (size_t i = 0; i < json_array_size(then); i++)
		if (!dir_find(now, member_text(json_array_get(then, i), "name")))
			return false;
	if (!have_same(then, now, POINT_XML) || (disk && have_same(then, now, disk)))
		return false;
	last_good_pin(r, p);
	return true;
}
