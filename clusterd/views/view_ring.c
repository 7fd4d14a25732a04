/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync's node list, and the host that joins or leaves (resource/controller/members/list_change.h). */
#include "clusterd/views/view_items.h"

#include "resource/controller/members/list_change.h"

enum hv_rc view_ring(const struct view *v, const Hv__RingRequest *req _unused_,
		     Hv__ControlResponse *r)
{
	const struct host_list *l = cluster_host_list(v->c);
	_cleanup_free_ char *text = list_text(v->c);
	Hv__RingResponse *ring = hv_xcalloc(1, sizeof(*ring));

	hv__ring_response__init(ring);
	r->body_case = HV__CONTROL_RESPONSE__BODY_RING;
	r->ring = ring;
	ring->version = l->version;
	ring->loaded = l->loaded;
	ring->change = view_str(list_change_name(l->change));
	ring->node = view_str(l->name);
	ring->nodeid = l->node;
	ring->phase = view_str(list_phase_name(l->phase));
	ring->problem = view_str(l->change == LIST_STILL ? l->problem : text);
	return HV_OK;
}
