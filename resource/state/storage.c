/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/storage.h"

#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define HASH_SEED 700			/* differs from those in digest.c */
#define NAME_STEM_MAX (HV_NAME_MAX - 8) /* leaves room for a number */

/* ---- finding */

static int by_place(const void *a, const void *b)
{
	return strcmp(((const struct storage *)a)->place, ((const struct storage *)b)->place);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct storage *)a)->name, ((const struct storage *)b)->name);
}

size_t cluster_storage_count(const struct cluster *c)
{
	return c->storages.count;
}

const struct storage *cluster_storage_at(const struct cluster *c, size_t i)
{
	hv_assert(i < c->storage_names.count);
	return c->storage_names.items[i];
}

const struct storage *cluster_storage_by_name(const struct cluster *c, const char *name)
{
	return set_find(&c->storage_names, &(struct storage){.name = (char *)name});
}

size_t cluster_storage_after(const struct cluster *c, const char *name)
{
	return set_lower(&c->storage_names, &(struct storage){.name = (char *)name}) +
	       (cluster_storage_by_name(c, name) ? 1 : 0);
}

const struct storage *cluster_storage_by_place(const struct cluster *c, const char *place)
{
	return set_find(&c->storages, &(struct storage){.place = (char *)place});
}

static const struct storage *added_above(const struct cluster *c, const char *place)
{
	char path[HV_PATH_MAX + 1];
	size_t len = strnlen(place, HV_PATH_MAX);

	memcpy(path, place, len);
	while (len > 1) {
		const struct storage *s;

		if (path[--len] != '/')
			continue;
		path[len] = '\0';
		s = cluster_storage_by_place(c, path);
		if (s && !s->automatic)
			return s;
	}
	return NULL;
}

const struct storage *cluster_storage_of(const struct cluster *c, const char *place)
{
	const struct storage *s = cluster_storage_by_place(c, place);

	return s || !c->storages.count ? s : added_above(c, place);
}

void cluster_places_trim(const struct cluster *c, char **places, size_t *count)
{
	while (*count && !gate_open(c, GATE_RBD) && storage_at_has(places[*count - 1], NEEDS_OPEN))
		free(places[--*count]);
}

const struct storage_sight *storage_sight(const struct storage *s, hv_node_id node)
{
	for (size_t i = 0; i < s->n_sights; i++)
		if (s->sights[i].node == node)
			return &s->sights[i];
	return NULL;
}

uint32_t cluster_storage_warn_percent(const struct cluster *c)
{
	return c->tuning.storage_warn_percent;
}

bool storage_sees_full(const struct cluster *c, const struct storage_sight *before,
		       uint32_t used_percent)
{
	uint32_t limit = cluster_storage_warn_percent(c);

	if (!limit || !used_percent)
		return false;
	return before->full_percent ? used_percent + STORAGE_WARN_BAND > limit
				    : used_percent >= limit;
}

bool storage_is_for(const struct storage *s, const char *host)
{
	for (size_t i = 0; i < s->n_hosts; i++)
		if (strcmp(s->hosts[i], host) == 0)
			return true;
	return !s->n_hosts;
}

/* ---- one storage */

void storages_init(struct cluster *c)
{
	set_init(&c->storages, by_place);
	set_init(&c->storage_names, by_name);
	set_init(&c->new_storages, by_place);
}

void storages_done(struct cluster *c)
{
	for (size_t i = 0; i < c->storages.count; i++)
		storage_free(c->storages.items[i]);
	set_done(&c->storages);
	set_done(&c->storage_names);
	set_done(&c->new_storages);
}

struct storage *storage_new(const char *name, enum storage_kind kind, const char *place)
{
	struct storage *s = hv_xcalloc(1, sizeof(*s));

	s->name = hv_xstrdup(name);
	s->kind = kind;
	s->place = hv_xstrdup(place);
	return s;
}

void storage_free(struct storage *s)
{
	record_clear(&record_storage, s);
	free(s);
}

uint64_t storage_hash(const struct storage *s)
{
	return record_hash(HASH_SEED, &record_storage, s);
}

static void set_hash(struct cluster *c, struct storage *s, uint64_t hash)
{
	c->digest += hash - s->hash;
	c->inventory += hash - s->hash;
	s->hash = hash;
}

void storage_changed(struct cluster *c, struct storage *s)
{
	set_hash(c, s, storage_hash(s));
	if (s->look_us)
		set_add(&c->new_storages, s);
	else
		set_remove(&c->new_storages, s);
}

bool storage_index(struct cluster *c, struct storage *s)
{
	if (cluster_storage_by_name(c, s->name) || !set_add(&c->storages, s))
		return false;
	set_add(&c->storage_names, s);
	c->local_storages += !storage_kind_has(s->kind, CAN_SHARE);
	storage_changed(c, s);
	return true;
}

void storage_delete(struct cluster *c, struct storage *s)
{
	set_remove(&c->storages, s);
	set_remove(&c->storage_names, s);
	c->local_storages -= !storage_kind_has(s->kind, CAN_SHARE);
	set_remove(&c->new_storages, s);
	set_hash(c, s, 0);
	storage_free(s);
}

struct storage_sight *storage_sight_make(struct storage *s, hv_node_id node)
{
	size_t at = 0;

	while (at < s->n_sights && s->sights[at].node < node)
		at++;
	if (at < s->n_sights && s->sights[at].node == node)
		return &s->sights[at];
	s->sights = hv_xrealloc(s->sights, s->n_sights + 1, sizeof(*s->sights));
	memmove(&s->sights[at + 1], &s->sights[at], (s->n_sights++ - at) * sizeof(*s->sights));
	s->sights[at] = (struct storage_sight){.node = node};
	return &s->sights[at];
}

/* ---- automatic storages */

static bool is_alphanumeric(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/* "srv-vms" for /srv/vms, and "srv-vms-2" if that is taken. Of a long path the end counts. */
char *cluster_storage_name_for(const struct cluster *c, const char *place)
{
	size_t len = strlen(place);
	const char *from = place + (len > NAME_STEM_MAX ? len - NAME_STEM_MAX : 0);
	_cleanup_free_ char *stem = NULL;
	char *name;

	while (*from && !is_alphanumeric(*from))
		from++;
	stem = hv_xstrdup(*from ? from : "storage");
	for (char *at = stem; *at; at++)
		if (!is_alphanumeric(*at) && *at != '.' && *at != '_')
			*at = '-';
	name = hv_xstrdup(stem);
	for (unsigned n = 2; cluster_storage_by_name(c, name); n++) {
		free(name);
		name = hv_xasprintf("%s-%u", stem, n);
	}
	return name;
}

static void make_automatic(struct cluster *c, const char *place, bool inherited)
{
	_cleanup_free_ char *name = cluster_storage_name_for(c, place);
	struct storage *s = storage_new(name, storage_kind_at(place), place);

	s->automatic = true;
	s->look_us = c->now_us + STORAGE_LOOK_US;
	for (size_t i = 0; inherited && i < c->n_nodes; i++) {
		struct storage_sight *sight = storage_sight_make(s, c->nodes[i]->id);

		sight->current = sight->works = sight->inherited = true;
	}
	hv_assert(storage_index(c, s));
}

static void count_user(struct cluster *c, const char *place)
{
	struct storage *s = (struct storage *)cluster_storage_of(c, place);

	if (s)
		s->users++;
	else
		c->places_without_storage = true;
}

static void drop_user(struct cluster *c, const char *place)
{
	struct storage *s = (struct storage *)cluster_storage_of(c, place);

	if (s && !--s->users && s->automatic)
		storage_delete(c, s);
}

/* The VM's disk_places, as bits of another list of places. */
static uint32_t disk_places_in(const struct vm *vm, char *const *places, size_t count)
{
	uint32_t bits = 0;

	for (size_t i = 0; i < vm->n_storage; i++)
		for (size_t k = 0; k < count && (vm->fitness.disk_places & 1U << i); k++)
			if (strcmp(vm->storage[i], places[k]) == 0)
				bits |= 1U << k;
	return bits;
}

void storage_needs(struct cluster *c, struct vm *vm, char *const *places, size_t count,
		   uint32_t media_places)
{
	char **copies = count ? hv_xcalloc(count, sizeof(char *)) : NULL;

	storages_inherit(c);
	if (gate_open(c, GATE_DISK_PLACES))
		vm->fitness.disk_places = disk_places_in(vm, places, count);
	/* The new places first, so that a storage that stays is not made again. */
	for (size_t i = 0; i < count; i++) {
		copies[i] = hv_xstrdup(places[i]);
		if (gate_open(c, GATE_STORAGES) && !cluster_storage_of(c, places[i]))
			make_automatic(c, places[i], false);
		count_user(c, places[i]);
	}
	for (size_t i = 0; i < vm->n_storage; i++) {
		drop_user(c, vm->storage[i]);
		free(vm->storage[i]);
	}
	free(vm->storage);
	vm->storage = copies;
	vm->n_storage = count;
	vm->media_places = gate_open(c, GATE_STORAGES) ? media_places : 0;
}

void storages_count(struct cluster *c)
{
	c->places_without_storage = false;
	for (size_t i = 0; i < c->storages.count; i++)
		((struct storage *)c->storages.items[i])->users = 0;
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		for (size_t k = 0; k < vm->n_storage; k++)
			count_user(c, vm->storage[k]);
	}
}

static void make_missing(struct cluster *c, bool inherited)
{
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		for (size_t k = 0; k < vm->n_storage; k++)
			if (!cluster_storage_of(c, vm->storage[k]))
				make_automatic(c, vm->storage[k], inherited);
	}
	storages_count(c);
}

void storages_renew(struct cluster *c)
{
	for (size_t i = c->storages.count; i-- > 0;) {
		struct storage *s = c->storages.items[i];

		if (s->automatic && added_above(c, s->place))
			storage_delete(c, s);
	}
	make_missing(c, false);
}

void storages_inherit(struct cluster *c)
{
	if (c->places_without_storage && gate_open(c, GATE_STORAGES))
		make_missing(c, true);
}

/* ---- hosts that go */

void storages_forget_node(struct cluster *c, hv_node_id node)
{
	for (size_t i = 0; i < c->storages.count; i++) {
		struct storage *s = c->storages.items[i];
		struct storage_sight *sight = (struct storage_sight *)storage_sight(s, node);

		if (!sight)
			continue;
		record_clear(&record_storage_sight, sight);
		s->n_sights--;
		memmove(sight, sight + 1,
			(size_t)(s->sights + s->n_sights - sight) * sizeof(*sight));
		storage_changed(c, s);
	}
}

void storages_replace_host(struct cluster *c, const char *from, const char *to)
{
	for (size_t i = 0; i < c->storages.count; i++) {
		struct storage *s = c->storages.items[i];

		for (size_t k = 0; k < s->n_hosts && !storage_is_for(s, to); k++) {
			if (strcmp(s->hosts[k], from) != 0)
				continue;
			free(s->hosts[k]);
			s->hosts[k] = hv_xstrdup(to);
			storage_changed(c, s);
		}
	}
}
