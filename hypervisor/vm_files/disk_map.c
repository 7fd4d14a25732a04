/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/disk_map.h"

#include "base/size.h"

#include <jansson.h>
#include <string.h>

#define TABLE_SPAN (512 * HV_MIB) /* the part of a disk that one table describes */

/* `from` is not below that of the last range. */
static void map_add(struct map *m, struct range r)
{
	if (m->count && r.from <= m->at[m->count - 1].to) {
		if (r.to > m->at[m->count - 1].to)
			m->at[m->count - 1].to = r.to;
		return;
	}
	if (m->count == m->cap)
		m->at = hv_xrealloc(m->at, m->cap = 2 * m->cap + 64, sizeof(*m->at));
	m->at[m->count++] = r;
}

uint64_t map_bytes(const struct map *m)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < m->count; i++)
		sum += m->at[i].to - m->at[i].from;
	return sum;
}

uint64_t map_tables(const struct map *m)
{
	uint64_t tables = 0, next = 0;

	for (size_t i = 0; i < m->count; i++) {
		uint64_t first = m->at[i].from / TABLE_SPAN,
			 end = (m->at[i].to - 1) / TABLE_SPAN + 1;

		tables += end - (first > next ? first : next);
		next = end;
	}
	return tables;
}

struct map map_in_blocks(const struct map *m, uint64_t bytes)
{
	struct map blocks = {0};

	for (size_t i = 0; i < m->count; i++)
		map_add(&blocks, (struct range){m->at[i].from / bytes * bytes,
						(m->at[i].to + bytes - 1) / bytes * bytes});
	return blocks;
}

void map_join(struct map *m, const struct map *other)
{
	struct map both = {0};

	for (size_t i = 0, k = 0; i < m->count || k < other->count;)
		if (k == other->count || (i < m->count && m->at[i].from < other->at[k].from))
			map_add(&both, m->at[i++]);
		else
			map_add(&both, other->at[k++]);
	free(m->at);
	*m = both;
}

/* A compressed cluster has no offset, and is not overwritten in place. */
static bool takes_space(const json_t *extent, bool is_base, bool zeros_too)
{
	if (json_is_true(json_object_get(extent, "zero")))
		return zeros_too && json_is_true(json_object_get(extent, "present"));
	return json_is_true(json_object_get(extent, "data")) &&
	       (!is_base || json_object_get(extent, "offset"));
}

/* Extents are parsed singly: a tree of millions would take gigabytes. The map has no gaps. */
bool map_read(const char *text, bool is_base, bool zeros_too, struct map *ret, uint64_t *ret_size)
{
	struct map m = {0};
	json_int_t size = 0;

	for (const char *at = text; (at = strchr(at, '{')); at++) {
		json_auto_t *extent = json_loadb(at, strcspn(at, "}") + 1, 0, NULL);
		json_int_t from, length;

		if (json_unpack(extent, "{sI sI}", "start", &from, "length", &length) != 0 ||
		    from != size || length < 0 || length > INT64_MAX - size) {
			free(m.at);
			return false;
		}
		size += length;
		if (length && takes_space(extent, is_base, zeros_too))
			map_add(&m, (struct range){(uint64_t)from, (uint64_t)size});
	}
	*ret = m;
	*ret_size = (uint64_t)size;
	return true;
}
