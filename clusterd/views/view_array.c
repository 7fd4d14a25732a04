/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The view of `array list`. */
#include "clusterd/views/view_items.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/state/disk_array.h"

enum hv_rc view_array_list(const struct view *v, const Hv__ArrayListRequest *req,
			   Hv__ControlResponse *r)
{
	r->body_case = HV__CONTROL_RESPONSE__BODY_ARRAY_LIST;
	r->array_list = MESSAGE_NEW(array_list);
	r->array_list->index = cluster_arrays_index(v->c);
	for (size_t i = 0; i < cluster_array_count(v->c); i++) {
		const struct disk_array *a = cluster_array_at(v->c, i);
		Hv__ArrayItem *item = MESSAGE_NEW(array_item);

		message_set(&item->name, a->name);
		texts_set(&item->portals, &item->n_portals, a->portals, a->n_portals);
		texts_set(&item->targets, &item->n_targets, a->targets, a->n_targets);
		message_set(&item->chap_user, a->user ? a->user : "");
		MESSAGE_APPEND(r->array_list, arrays, item);
	}
	return HV_OK;
}
