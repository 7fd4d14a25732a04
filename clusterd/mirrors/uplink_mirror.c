/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/uplink_mirror.h"

#include "base/deadline.h"
#include "base/sorted.h"
#include "proto/message.h"

struct cut_off {
	char *uuid, *fault;
	uint64_t counts_us; /* from then on; 0: it has not been looked at */
};

static struct cut_off *find(const struct uplink_mirror *m, const char *uuid)
{
	size_t at = LOWER_BOUND(i, m->count, strcmp(m->vms[i].uuid, uuid) < 0);

	return at < m->count && strcmp(m->vms[at].uuid, uuid) == 0 ? &m->vms[at] : NULL;
}

void uplink_mirror_done(struct uplink_mirror *m)
{
	for (size_t i = 0; i < m->count; i++) {
		free(m->vms[i].uuid);
		free(m->vms[i].fault);
	}
	free(m->vms);
	*m = (struct uplink_mirror){0};
}

void uplink_mirror_take(struct uplink_mirror *m, const Hv__HvCutOff *said)
{
	struct cut_off *vms = hv_xcalloc(said->n_vms + 1, sizeof(*vms));

	for (size_t i = 0; i < said->n_vms; i++) {
		const struct cut_off *former = find(m, said->vms[i]->uuid);

		vms[i].uuid = hv_xstrdup(said->vms[i]->uuid);
		vms[i].fault = hv_xstrndup(said->vms[i]->fault, HV_OBSTACLE_MAX);
		vms[i].counts_us = former ? former->counts_us : 0;
		hv_text_flatten(vms[i].fault);
	}
	uplink_mirror_done(m);
	*m = (struct uplink_mirror){vms, said->n_vms};
}

uint64_t uplink_mirror_compare(struct uplink_mirror *m, const struct node *self, uint64_t now_us,
			       Hv__FitnessSeen *news)
{
	uint64_t due_us = 0;

	if (!m->vms || (!m->count && !self->cut_off_vms))
		return 0;
	for (size_t i = 0; i < self->owned.count && news->n_uplinks < HV_MAX_VERDICTS; i++) {
		const struct vm *vm = self->owned.items[i];
		struct cut_off *now = find(m, vm->uuid);
		const char *fault = now ? now->fault : "";

		if (now && !now->counts_us)
			now->counts_us = now_us + UPLINK_PATIENCE_US;
		if (now && now_us < now->counts_us) {
			due_us = deadline_sooner(due_us, now->counts_us);
		} else if (strcmp(fault, vm->uplink.fault ? vm->uplink.fault : "") != 0) {
			Hv__VmUplink *item = MESSAGE_NEW(vm_uplink);

			message_set(&item->uuid, vm->uuid);
			message_set(&item->fault, fault);
			MESSAGE_APPEND(news, uplinks, item);
		}
	}
	return due_us;
}
