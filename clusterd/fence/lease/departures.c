/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/lease/departures.h"

#include "proto/code_list.h"
#include "proto/message.h"
#include "resource/controller/fence/apart.h"

#include <stdio.h>

/* NULL: the VM has no migration that libvirt alone can finish. */
static const struct operation *migration_of(const struct cluster *c, const struct vm *vm)
{
	const struct operation *op = vm->state == VM_MIGRATING ? cluster_op(c, vm->op) : NULL;

	return op && !vm->via_copy && !(op->flags & OP_F_REBOOTED) ? op : NULL;
}

bool departures_note(const struct cluster *c, hv_node_id self, struct departures *note)
{
	const struct node *n = cluster_node(c, self);
	size_t owned = n && n->migrations_running ? n->owned.count : 0;
	uint32_t before = note->count;
	bool changed = false;

	note->count = 0;
	for (size_t i = 0; i < owned && note->count < DEPARTURES_MAX; i++) {
		const struct vm *vm = n->owned.items[i];
		struct departure *d = &note->items[note->count];

		if (!migration_of(c, vm))
			continue;
		note->count++;
		changed |= d->op != vm->op;
		d->op = vm->op;
		snprintf(d->uuid, sizeof(d->uuid), "%s", vm->uuid);
		snprintf(d->name, sizeof(d->name), "%s", vm->name);
	}
	return changed || note->count != before;
}

static Hv__OpResult *result_of(const struct operation *op, uint64_t left_us)
{
	Hv__OpResult *res = MESSAGE_NEW(op_result);

	res->op = op->id;
	res->attempt = op->attempt;
	res->node = op->node;
	res->rc = HV_OK;
	res->codes = CODE_KNOWN;
	res->observed = HV__OBSERVED__OBSERVED_ABSENT;
	res->cause = HV__CAUSE__CAUSE_MIGRATED;
	res->paused_us = left_us;
	message_set(&res->text, "its source is apart, and has reported the end by its probes");
	return res;
}

static Hv__OpResult *first_departure(const struct cluster *c, const struct node *n,
				     const struct lease_guests *g, uint64_t cluster_us)
{
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];
		const struct operation *op = migration_of(c, vm);
		uint64_t ago_us;

		if (op && departure_find(g, op->id, vm->uuid, &ago_us))
			return result_of(op, cluster_us > ago_us ? cluster_us - ago_us : 1);
	}
	return NULL;
}

Hv__OpResult *departures_heard(const struct cluster *c, const struct lease_orders *o,
			       const struct lease_report *r, uint64_t now_us, uint64_t cluster_us)
{
	Hv__OpResult *res = NULL;

	for (size_t i = 0; !res && i < cluster_node_count(c) && !cluster_barrier(c); i++) {
		const struct node *n = cluster_node_at(c, i);
		const struct lease_heard *h;

		if (!n->apart.leased || apart_listener(c, n) != o->self)
			continue;
		h = lease_heard(r, o, n->id, now_us);
		if (h && h->guests_known)
			res = first_departure(c, n, &h->guests, cluster_us);
	}
	return res;
}
