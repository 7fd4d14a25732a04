/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/media_places.h"

#include "resource/state/level.h"

#define MEDIA_VMS 32 /* whose XML is read in one turn of the loop */

static bool is_first_online(const struct cluster *c, hv_node_id self)
{
	size_t i = 0;

	while (cluster_node_at(c, i)->id != self && cluster_node_at(c, i)->state != NODE_ONLINE)
		i++;
	return cluster_node_at(c, i)->id == self;
}

uint64_t media_places_propose(const struct cluster *c, hv_node_id self,
			      const struct intake_ops *ops, void *user)
{
	Hv__VmMediaPlaces items[MEDIA_VMS], *list[MEDIA_VMS];
	Hv__MediaPlaces body = HV__MEDIA_PLACES__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	if (!ops->media_places || !gate_open(c, GATE_STORAGES) || !is_first_online(c, self))
		return 0;
	for (size_t i = 0; i < cluster_vm_count(c) && body.n_vms < MEDIA_VMS; i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		Hv__VmMediaPlaces *item = &items[body.n_vms];

		if (vm->media_places || !vm->n_storage)
			continue;
		hv__vm_media_places__init(item);
		item->uuid = vm->uuid;
		item->media_places = ops->media_places(vm);
		list[body.n_vms++] = item;
	}
	body.vms = list;
	ev.body_case = HV__EVENT__BODY_MEDIA_PLACES;
	ev.media_places = &body;
	return body.n_vms ? ops->propose(user, &ev) : 0;
}
