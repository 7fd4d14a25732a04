/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/server/table.h"

#include "base/sha256.h"
#include "base/sorted.h"
#include "base/text.h"
#include "proto/trash_kind.h"

#include <sys/stat.h>

const struct summed_kind table_kind = {"hvcluster-lun-catalog ", 1, true};
const struct summed_kind table_copy_kind = {"hvcluster-lun-copy ", 1, true};

_Static_assert(DATES_AT + (uint64_t)LUN_MAX_VOLUMES * LUN_BLOCK < TABLES_AT,
	       "dates and heartbeat fit");

/* ---- finding */

static size_t entry_index(const Hv__LunCatalog *t, uint64_t number)
{
	return LOWER_BOUND(i, t->n_entries, t->entries[i]->number < number);
}

static size_t volume_index(const Hv__LunCatalog *t, uint64_t number)
{
	return LOWER_BOUND(i, t->n_volumes, t->volumes[i]->number < number);
}

Hv__LunEntry *table_entry(const Hv__LunCatalog *t, uint64_t number)
{
	size_t i = entry_index(t, number);

	return i < t->n_entries && t->entries[i]->number == number ? t->entries[i] : NULL;
}

Hv__LunVolume *table_volume(const Hv__LunCatalog *t, uint64_t number)
{
	size_t i = volume_index(t, number);

	return i < t->n_volumes && t->volumes[i]->number == number ? t->volumes[i] : NULL;
}

Hv__LunEntry *table_child(const Hv__LunCatalog *t, uint64_t parent, const char *name)
{
	for (size_t i = 0; i < t->n_entries; i++)
		if (t->entries[i]->parent == parent && strcmp(t->entries[i]->name, name) == 0)
			return t->entries[i];
	return NULL;
}

Hv__LunEntry *table_resolve(const Hv__LunCatalog *t, const char *path)
{
	_cleanup_free_ char *copy = hv_xstrdup(path);
	Hv__LunEntry *e = table_entry(t, TOP_FOLDER);

	for (char *rest = copy; e && rest;) {
		const char *name = strsep(&rest, "/");

		if (strcmp(name, "..") == 0)
			e = table_entry(t, e->parent);
		else if (*name && strcmp(name, ".") != 0)
			e = table_child(t, e->number, name);
	}
	return e;
}

bool table_is_empty(const Hv__LunCatalog *t, uint64_t folder)
{
	for (size_t i = 0; i < t->n_entries; i++)
		if (t->entries[i]->parent == folder)
			return false;
	return true;
}

bool table_lies_in(const Hv__LunCatalog *t, uint64_t number, uint64_t folder)
{
	const Hv__LunEntry *e = table_entry(t, number);

	for (size_t depth = 0; e && e->number != folder && depth < t->n_entries; depth++)
		e = table_entry(t, e->parent);
	return e && e->number == folder;
}

bool table_is_unused(const Hv__LunCatalog *t, const Hv__LunVolume *v)
{
	const Hv__LunEntry *e = table_entry(t, v->number);

	return !e || !e->on_volume;
}

uint64_t table_capacity(const Hv__LunVolume *v)
{
	uint64_t extents = 0;

	for (size_t i = 0; v && i < v->n_segments; i++)
		extents += v->segments[i]->extents;
	return extents * LUN_EXTENT_BYTES;
}

uint64_t table_bytes(const Hv__LunCatalog *t)
{
	uint64_t extents = 0;

	for (size_t i = 0; i < t->n_luns; i++)
		extents += t->luns[i]->extents;
	return (extents - t->own_extents) * LUN_EXTENT_BYTES;
}

uint64_t table_free_bytes(const Hv__LunCatalog *t)
{
	uint64_t bytes = t->free_extents * LUN_EXTENT_BYTES;

	for (size_t i = 0; i < t->n_volumes; i++)
		if (table_is_unused(t, t->volumes[i]))
			bytes += table_capacity(t->volumes[i]);
	return bytes;
}

uint64_t table_bytes_in(const Hv__LunCatalog *t, uint64_t folder)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < t->n_volumes; i++)
		if (!table_is_unused(t, t->volumes[i]) &&
		    table_lies_in(t, t->volumes[i]->number, folder))
			bytes += table_capacity(t->volumes[i]);
	return bytes;
}

struct space table_space(const Hv__LunCatalog *t)
{
	const Hv__LunEntry *trash = table_child(t, TOP_FOLDER, TRASH_FOLDER);

	return (struct space){.bytes = table_bytes(t),
			      .free_bytes = table_free_bytes(t),
			      .trash_bytes = trash ? table_bytes_in(t, trash->number) : 0};
}

bool table_volume_keeps(const Hv__LunVolume *now, const Hv__LunVolume *then, uint64_t bytes)
{
	uint64_t left = howmany(bytes, LUN_EXTENT_BYTES);

	for (size_t i = 0; left && i < MIN(now->n_segments, then->n_segments); i++) {
		const Hv__LunSegment *a = now->segments[i], *b = then->segments[i];

		if (a->lun != b->lun || a->first != b->first ||
		    MIN(a->extents, left) != MIN(b->extents, left))
			return false;
		left -= MIN(a->extents, left);
	}
	return !left;
}

/* ---- ranges of extents, or of the blobs' bytes */

struct range {
	uint64_t from, to;
};

static void add_range(struct buffer *ranges, uint64_t from, uint64_t len)
{
	buffer_add(ranges, &(struct range){from, from + len}, sizeof(struct range));
}

static int by_start(const void *a, const void *b)
{
	const struct range *x = a, *y = b;

	return x->from < y->from ? -1 : x->from > y->from;
}

static const struct range *sorted(struct buffer *ranges, size_t *ret_count)
{
	void *first = ranges->data;

	*ret_count = ranges->len / sizeof(struct range);
	qsort(first, *ret_count, sizeof(struct range), by_start);
	return first;
}

static bool overlap(struct buffer *ranges)
{
	size_t count;
	const struct range *r = sorted(ranges, &count);

	for (size_t i = 1; i < count; i++)
		if (r[i].from < r[i - 1].to)
			return true;
	return false;
}

static void add_blobs(struct buffer *ranges, const Hv__LunCatalog *t)
{
	add_range(ranges, 0, BLOBS_AT);
	for (size_t i = 0; i <= t->n_entries; i++) {
		const Hv__LunBlob *b = i < t->n_entries ? t->entries[i]->blob : t->lvm_metadata;

		if (b)
			add_range(ranges, b->at, roundup(b->bytes, LUN_BLOCK));
	}
}

uint64_t table_blob_place(const Hv__LunCatalog *t, uint64_t bytes, uint64_t spare)
{
	const uint64_t end = t->own_extents * LUN_EXTENT_BYTES;
	_cleanup_buffer_ struct buffer ranges = {0};
	const struct range *r;
	size_t count, i = 0;

	add_blobs(&ranges, t);
	r = sorted(&ranges, &count);
	while (i + 1 < count && r[i].to + bytes > r[i + 1].from)
		i++;
	return r[i].to + bytes + spare <= end ? r[i].to : 0;
}

/* ---- validity */

bool group_valid(const char *group)
{
	return strlen(group) == GROUP_LEN && text_starts(group, "hv") &&
	       strspn(group + 2, "0123456789abcdef") == GROUP_LEN - 2;
}

static bool blob_valid(const Hv__LunCatalog *t, const Hv__LunBlob *b, uint64_t max)
{
	return !b || (b->bytes && b->bytes <= max && b->at % LUN_BLOCK == 0 &&
		      b->at <= t->own_extents * LUN_EXTENT_BYTES - b->bytes &&
		      b->sum.len == SHA256_DIGEST_SIZE);
}

static bool entry_valid(const Hv__LunCatalog *t, const Hv__LunEntry *e)
{
	const Hv__LunEntry *parent = table_entry(t, e->parent);
	uint64_t capacity = table_capacity(table_volume(t, e->number));

	if (e->number >= t->next_number || e->bytes > INT64_MAX ||
	    !blob_valid(t, e->blob, SMALL_MAX))
		return false;
	if (e->number == TOP_FOLDER)
		return S_ISDIR(e->mode) && !e->parent;
	if (!parent || !S_ISDIR(parent->mode) || !(S_ISDIR(e->mode) || S_ISREG(e->mode)) ||
	    !*e->name || strchr(e->name, '/') || strlen(e->name) > NAME_MAX)
		return false;
	if (!e->on_volume)
		return !e->fills_volume && e->bytes == (e->blob ? e->blob->bytes : 0);
	return capacity && e->valid_bytes <= MIN(e->bytes, capacity);
}

static const char *volumes_fault(const Hv__LunCatalog *t)
{
	_cleanup_buffer_ struct buffer ranges = {0};
	bool taken[LUN_MAX_VOLUMES] = {false};

	for (uint64_t lun = 0; lun < MAX_LUNS; lun++)
		add_range(&ranges, lun << 32, lun ? 1 : t->own_extents);
	for (size_t i = 0; i < t->n_volumes; i++) {
		const Hv__LunVolume *v = t->volumes[i];

		if (v->number <= (i ? t->volumes[i - 1]->number : TOP_FOLDER) ||
		    v->number >= t->next_number || v->slot >= LUN_MAX_VOLUMES || taken[v->slot])
			return "a volume's number is wrong";
		taken[v->slot] = true;
		for (size_t k = 0; k < v->n_segments; k++) {
			const Hv__LunSegment *s = v->segments[k];

			if (s->lun >= t->n_luns || !s->extents ||
			    (uint64_t)s->first + s->extents > t->luns[s->lun]->extents)
				return "a volume lies outside its LUN";
			add_range(&ranges, (uint64_t)s->lun << 32 | s->first, s->extents);
		}
	}
	return overlap(&ranges) ? "an extent has two owners" : NULL;
}

const char *table_fault(const Hv__LunCatalog *t)
{
	_cleanup_buffer_ struct buffer blobs = {0};

	if (!group_valid(t->group) || !t->n_luns || t->n_luns > MAX_LUNS ||
	    t->own_extents * LUN_EXTENT_BYTES < OWN_MIN_BYTES ||
	    t->own_extents > t->luns[0]->extents ||
	    !blob_valid(t, t->lvm_metadata, LVM_METADATA_MAX))
		return "its group is described wrongly";
	if (!t->n_entries || t->entries[0]->number != TOP_FOLDER)
		return "it lacks the top folder";
	for (size_t i = 0; i < t->n_entries; i++)
		if ((i && t->entries[i]->number <= t->entries[i - 1]->number) ||
		    !entry_valid(t, t->entries[i]))
			return "a file is described wrongly";
	add_blobs(&blobs, t);
	return overlap(&blobs) ? "two small files overlap" : volumes_fault(t);
}

/* ---- changing */

Hv__LunEntry *table_add_entry(Hv__LunCatalog *t, uint64_t parent, const char *name)
{
	Hv__LunEntry *e = MESSAGE_NEW(lun_entry);

	e->number = t->next_number++;
	e->parent = parent;
	e->name = hv_xstrdup(name);
	MESSAGE_APPEND(t, entries, e);
	return e;
}

void table_drop_entry(Hv__LunCatalog *t, uint64_t number)
{
	size_t i = entry_index(t, number);

	hv_assert(table_entry(t, number));
	message_freep(&t->entries[i]);
	memmove(t->entries + i, t->entries + i + 1, (--t->n_entries - i) * sizeof(void *));
}

void table_add_volume(Hv__LunCatalog *t, uint64_t number)
{
	Hv__LunVolume *v = MESSAGE_NEW(lun_volume);
	bool taken[LUN_MAX_VOLUMES] = {false};
	size_t at = volume_index(t, number);

	hv_assert(t->n_volumes < LUN_MAX_VOLUMES && !table_volume(t, number));
	for (size_t i = 0; i < t->n_volumes; i++)
		taken[t->volumes[i]->slot] = true;
	while (taken[v->slot])
		v->slot++;
	v->number = number;
	MESSAGE_APPEND(t, volumes, v);
	memmove(t->volumes + at + 1, t->volumes + at, (t->n_volumes - 1 - at) * sizeof(void *));
	t->volumes[at] = v;
}

void table_drop_volume(Hv__LunCatalog *t, uint64_t number)
{
	size_t i = volume_index(t, number);

	hv_assert(table_volume(t, number));
	message_freep(&t->volumes[i]);
	memmove(t->volumes + i, t->volumes + i + 1, (--t->n_volumes - i) * sizeof(void *));
}

void table_cut_file(Hv__LunCatalog *t, uint64_t number, uint64_t bytes)
{
	Hv__LunEntry *e = table_entry(t, number);
	Hv__LunVolume *v = table_volume(t, number);
	uint64_t left = howmany(bytes, LUN_EXTENT_BYTES);
	size_t kept = 0;

	if (e->fills_volume)
		e->bytes = MAX(e->bytes, table_capacity(v));
	for (; left && kept < v->n_segments; kept++) {
		v->segments[kept]->extents = (uint32_t)MIN(v->segments[kept]->extents, left);
		left -= v->segments[kept]->extents;
	}
	while (v->n_segments > kept)
		message_freep(&v->segments[--v->n_segments]);
	e->valid_bytes = MIN(e->valid_bytes, table_capacity(v));
}

void table_clear_volume(Hv__LunVolume *v)
{
	while (v->n_segments)
		message_freep(&v->segments[--v->n_segments]);
}
