/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/media_places.h"

#include "proto/message.h"
#include "resource/state/level.h"

#define MEDIA_VMS 32 /* whose XML is read in one turn of the loop */
#define RBD_VMS 8    /* all their places fit in an event */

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

uint64_t rbd_places_propose(const struct cluster *c, hv_node_id self, const struct intake_ops *ops,
			    void *user, bool *ret_done)
{
	_cleanup_message_ Hv__MediaPlaces *body = NULL;
	Hv__Event ev = HV__EVENT__INIT;

	if (!ops->rbd_places || !gate_open(c, GATE_RBD) || !is_first_online(c, self))
		return 0;
	body = MESSAGE_NEW(media_places);
	for (size_t i = 0; i < cluster_vm_count(c) && body->n_vms < RBD_VMS; i++) {
		Hv__VmMediaPlaces *item = ops->rbd_places(cluster_vm_at(c, i));

		if (item)
			MESSAGE_APPEND(body, vms, item);
	}
	*ret_done = !body->n_vms;
	ev.body_case = HV__EVENT__BODY_MEDIA_PLACES;
	ev.media_places = body;
	return body->n_vms ? ops->propose(user, &ev) : 0;
}
