/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/disk_array.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

/* clang-format off */
#define OF struct disk_array
static const struct field disk_array_fields[] = {
	NAME(1, name),
	TEXTS(2, portals, ARRAY_PORTALS_MAX),
	TEXTS(3, targets, ARRAY_TARGETS_MAX),
	TEXT(4, user),
	SIZED(5, secret, TEXT, .flags = FIELD_SECRET),
	NUMBER(6, index),
};
TABLE(disk_array, "an array is damaged");
#undef OF
/* clang-format on */

size_t cluster_array_count(const struct cluster *c)
{
	return c->n_arrays;
}

const struct disk_array *cluster_array_at(const struct cluster *c, size_t i)
{
	return &c->arrays[i];
}

struct disk_array *cluster_array(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->n_arrays; i++)
		if (strcmp(c->arrays[i].name, name) == 0)
			return &c->arrays[i];
	return NULL;
}

uint64_t cluster_arrays_index(const struct cluster *c)
{
	return c->arrays_index;
}

Hv__ArrayAdd *disk_array_command(const struct disk_array *a)
{
	Hv__ArrayAdd *add = MESSAGE_NEW(array_add);

	message_set(&add->name, a->name);
	texts_set(&add->portals, &add->n_portals, a->portals, a->n_portals);
	texts_set(&add->targets, &add->n_targets, a->targets, a->n_targets);
	message_set(&add->user, a->user ? a->user : "");
	message_set(&add->secret, a->secret ? a->secret : "");
	return add;
}

struct disk_array *disk_array_make(struct cluster *c, const char *name)
{
	struct disk_array *a;
	size_t at = 0;

	while (at < c->n_arrays && strcmp(c->arrays[at].name, name) < 0)
		at++;
	a = record_list_insert(&c->arrays, &c->n_arrays, sizeof(*a), at);
	a->name = hv_xstrdup(name);
	return a;
}

void disk_array_delete(struct cluster *c, struct disk_array *a)
{
	record_list_remove(c->arrays, &c->n_arrays, &record_disk_array, a);
}

void disk_arrays_done(struct cluster *c)
{
	for (size_t i = 0; i < c->n_arrays; i++)
		record_clear(&record_disk_array, &c->arrays[i]);
	free(c->arrays);
}
