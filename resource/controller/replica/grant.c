/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storages, bridges and space that another site's copy may use. */
#include "proto/message.h"
#include "resource/controller/replica/replica.h"
#include "resource/state/level.h"
#include "resource/state/network.h"

bool replica_fits_storage(const struct cluster *c, const struct storage *s)
{
	if (storage_kind_has(s->kind, CAN_TRACK))
		return !s->automatic && gate_open(c, GATE_RBD_BACKUP);
	return s->place[0] == '/' && storage_kind_has(s->kind, CAN_FOLDERS | CAN_COPIES);
}

static void grant_storage(const struct cluster *c, Hv__KeepDuty *keep, const struct storage *s)
{
	for (size_t i = 0; s && i < keep->n_storages; i++)
		if (strcmp(keep->storages[i]->from, s->name) == 0)
			return;
	if (s && replica_fits_storage(c, s))
		MESSAGE_APPEND(keep, storages, replica_map_message(s->name, s->place));
}

/* A VM that has come from this site may come back to its storages, and without a quota. */
Hv__KeepDuty *replica_grant(const struct cluster *c, const struct peer_site *s, const struct vm *vm)
{
	Hv__KeepDuty *keep = MESSAGE_NEW(keep_duty);
	bool origin = vm && vm->replica->origin;
	uint64_t others = s ? s->used_bytes - (vm ? vm->replica->counted_bytes : 0) : 0;

	for (size_t i = 0; origin && i < vm->n_storage; i++)
		if (!(vm->media_places & 1U << i))
			grant_storage(c, keep, cluster_storage_of(c, vm->storage[i]));
	for (size_t i = 0; s && i < s->grant.n_storages; i++)
		grant_storage(c, keep, cluster_storage_by_name(c, s->grant.storages[i]));
	for (size_t i = 0; vm && !origin && !keep->n_storages && i < vm->n_storage; i++)
		grant_storage(c, keep, cluster_storage_of(c, vm->storage[i]));
	for (size_t i = 0; i < cluster_network_count(c); i++) {
		const struct network *net = cluster_network_at(c, i);

		MESSAGE_APPEND(keep, networks, replica_map_message(net->name, net->bridge));
	}
	if (!s)
		return keep;
	texts_set(&keep->bridges, &keep->n_bridges, s->grant.bridges, s->grant.n_bridges);
	if (s->grant.quota_bytes && !origin)
		keep->max_bytes = s->grant.quota_bytes > others ? s->grant.quota_bytes - others : 1;
	return keep;
}

const char *replica_foreign_place(const struct cluster *c, const struct peer_site *s,
				  const struct vm *vm, const Hv__VmAdd *definition)
{
	_cleanup_message_ Hv__KeepDuty *keep = replica_grant(c, s, vm);

	for (size_t i = 0; i < definition->n_storage; i++) {
		const char *place = definition->storage[i];
		bool granted = vm && texts_have(vm->storage, vm->n_storage, place);

		for (size_t k = 0; k < keep->n_storages; k++) {
			size_t len = strlen(keep->storages[k]->to);

			granted |= strncmp(place, keep->storages[k]->to, len) == 0 &&
				   (!place[len] || place[len] == '/');
		}
		if (!granted)
			return place;
	}
	return NULL;
}
