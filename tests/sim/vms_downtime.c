/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The downtime ledger when all is healed. The digest does not cover its pages, so they are compared here. */
#include "tests/sim/vms.h"

#include "resource/state/level.h"
#include "resource/state/state_fields.h"

static uint64_t history_hash(const struct cluster *c, const char *uuid)
{
	_cleanup_(outage_list_done) struct outage_list list =
	    downtime_read(c, cluster_vm(c, uuid), cluster_now_us(c));
	uint64_t h = list.dropped;

	for (size_t i = 0; i < list.count; i++)
		h = record_hash(h, &record_outage, &list.items[i]);
	return h;
}

static void check_vm(struct sim *s, const struct cluster *c, const struct vm *vm)
{
	_cleanup_(outage_list_done) struct outage_list list =
	    downtime_read(c, vm, cluster_now_us(c));
	int k = vms_find(s, vm->uuid);
	bool runs = k >= 0 && vm->node && vms_dom(s, vm->node, k)->state == DOM_RUNNING;
	uint64_t total_ms = 0;

	for (size_t i = 0; i < list.count; i++)
		total_ms += outage_duration_ms(&list.items[i]);
	if (total_ms > downtime_clock_ms(c, cluster_now_us(c)))
		sim_fail(s, "%s was down for longer than the cluster exists", vm->name);
	if (list.dropped && list.count < DOWNTIME_PAGE_OUTAGES)
		sim_fail(s, "%u outages of %s are missing", list.dropped, vm->name);
	if (runs && !vm->ails && (!vm->downtime.number || vm->downtime.ongoing))
		sim_fail(s, "%s runs, but not by the downtime ledger", vm->name);
	if (!runs && vm->downtime.number && !vm->downtime.ongoing)
		sim_fail(s, "%s does not run, and has no outage", vm->name);
}

void vms_downtime_check(struct sim *s, const struct cluster *c)
{
	for (size_t i = 0; i < cluster_vm_count(c) && gate_open(c, GATE_DOWNTIME); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		check_vm(s, c, vm);
		for (size_t h = 0; h < s->n; h++) {
			const struct mind *m = s->hosts[h].proc.mind;

			if (m && cluster_digest(m->c) == cluster_digest(c) &&
			    history_hash(m->c, vm->uuid) != history_hash(c, vm->uuid))
				sim_fail(s, "I4: node %u has another history of %s", m->h->id,
					 vm->name);
		}
	}
}
