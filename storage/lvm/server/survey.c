/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares LVM's report with the catalog. Metadata that was restored from an old copy would hand out extents twice. */
#include "storage/lvm/server/table.h"

#include "base/text.h"

#include <inttypes.h>

#define UUID_GROUP_LEN 34 /* what the UUIDs of a group's LUNs have in common */

char *survey_uuid(const char *group, size_t lun)
{
	const char *g = group + 2;

	return hv_xasprintf("%.6s-%.4s-%.4s-%.4s-%.4s-%.4s-%.2s%04zu", g, g + 6, g + 10, g + 14,
			    g + 18, g + 22, g + 26, lun);
}

struct row {
	int64_t lun, lun_extents, first, extents, within;
	const char *name; /* "": free */
};

static bool read_row(const char *uuid, char *line, struct row *ret)
{
	int64_t *const numbers[] = {&ret->lun_extents, &ret->first, &ret->extents, &ret->within};
	char *rest = line + strspn(line, " ");
	const char *own = strsep(&rest, ",");

	if (strncmp(own, uuid, UUID_GROUP_LEN) != 0 ||
	    !hv_parse_number(own + UUID_GROUP_LEN, 0, MAX_LUNS, &ret->lun))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		if (!rest || !hv_parse_number(strsep(&rest, ","), 0, UINT32_MAX, numbers[i]))
			return false;
	ret->name = rest;
	return rest != NULL;
}

static void append(Hv__LunVolume *v, const struct row *r)
{
	Hv__LunSegment *s = v->n_segments ? v->segments[v->n_segments - 1] : NULL;

	if (!s || s->lun != r->lun || (int64_t)s->first + s->extents != r->first) {
		s = MESSAGE_NEW(lun_segment);
		s->lun = (uint32_t)r->lun;
		s->first = (uint32_t)r->first;
		MESSAGE_APPEND(v, segments, s);
	}
	s->extents += (uint32_t)r->extents;
}

/* A volume that the catalog does not know is left alone, and its number is never given out. */
static bool take_row(Hv__LunCatalog *t, const struct row *r)
{
	Hv__LunVolume *v;
	int64_t number;

	if ((size_t)r->lun >= t->n_luns)
		return false;
	t->luns[r->lun]->extents = (uint32_t)r->lun_extents;
	if (!*r->name && r->extents) /* the first extent has the label */
		t->free_extents += (uint64_t)r->extents - (r->first == 0);
	if (*r->name != 'v' || !hv_parse_number(r->name + 1, 1, INT64_MAX / 2, &number))
		return true;
	t->next_number = MAX(t->next_number, (uint64_t)number + 1);
	v = table_volume(t, (uint64_t)number);
	if (v && table_capacity(v) != (uint64_t)r->within * LUN_EXTENT_BYTES)
		return false;
	if (v)
		append(v, r);
	return true;
}

char *survey_merge(Hv__LunCatalog *t, char *report)
{
	_cleanup_message_ Hv__LunCatalog *then = message_copy(&t->base);
	_cleanup_free_ char *uuid = survey_uuid(t->group, 0);
	const char *fault;

	t->free_extents = 0;
	for (size_t i = 0; i < t->n_luns; i++)
		t->luns[i]->extents = 0;
	for (size_t i = 0; i < t->n_volumes; i++)
		table_clear_volume(t->volumes[i]);
	for (char *line; (line = strsep(&report, "\n"));) {
		struct row r;

		if (*line && !(read_row(uuid, line, &r) && take_row(t, &r)))
			return hv_xstrdup("it has a LUN or a layout that the cluster has not made");
	}
	for (size_t i = 0; i < t->n_volumes; i++)
		if (!table_volume_keeps(t->volumes[i], then->volumes[i],
					table_capacity(then->volumes[i])))
			return hv_xasprintf("volume v%" PRIu64 " is missing, smaller or elsewhere",
					    t->volumes[i]->number);
	fault = table_fault(t);
	return fault ? hv_xstrdup(fault) : NULL;
}
