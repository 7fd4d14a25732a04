/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The hosts on the LUN: power, membership, paths, reports and fencing. */
#include "resource/state/level.h"
#include "tests/sim/lun.h"

#include <stdio.h>

#define PROBE_US (10 * HV_US_PER_S)
#define LASTS_US (60 * HV_US_PER_S)

void san_power_off(struct san *w, struct san_host *h, unsigned seconds)
{
	h->off = true;
	h->back_us = w->now_us + seconds * HV_US_PER_S;
	h->m = (struct san_memory){0};
}

static uint64_t boot_in_ring(const struct san *w, const struct san_host *h)
{
	return !h->off && w->now_us >= h->back_us ? h->boot : 0;
}

void san_send_view(struct san *w)
{
	Hv__Member members[SAN_HOSTS], *list[SAN_HOSTS];
	uint32_t lost[SAN_HOSTS];
	Hv__View view = {.members = list, .lost = lost};

	for (int i = 0; i < SAN_HOSTS; i++) {
		struct san_host *h = &w->hosts[i];

		h->member_boot = boot_in_ring(w, h);
		members[i] =
		    (Hv__Member){.node = h->id, .incarnation = h->boot, .feature = HV_LEVEL};
		if (h->member_boot)
			list[view.n_members++] = &members[i];
		else
			lost[view.n_lost++] = h->id;
	}
	SAN_EVENT(w, NULL, VIEW, view, &view);
}

static void report(struct san *w, struct san_host *h)
{
	Hv__DomainSeen seen[SAN_VMS], *list[SAN_VMS];
	Hv__NodeReport m = HV__NODE_REPORT__INIT;

	for (int vm = 0; vm < SAN_VMS; vm++) {
		hv__domain_seen__init(&seen[vm]);
		seen[vm].uuid = w->vms[vm].uuid;
		seen[vm].observed = san_observed(&h->m.qemus[vm]);
		if (seen[vm].observed != HV__OBSERVED__OBSERVED_ABSENT)
			list[m.n_domains++] = &seen[vm];
	}
	m.node = h->id;
	m.boot_id = h->boot_id;
	m.mem_mib = 8192;
	m.cpus = 8;
	m.inventory_known = true;
	m.domains = list;
	SAN_EVENT(w, h, NODE_REPORT, node_report, &m);
}

static void probe(struct san *w, struct san_host *h, const struct node *n)
{
	uint64_t for_us = h->m.pathless_us ? w->now_us - h->m.pathless_us : 0;
	Hv__StorageSeen seen = HV__STORAGE_SEEN__INIT, *list = &seen;
	Hv__HostHealth m = HV__HOST_HEALTH__INIT;

	seen.path = (char *)LUN_PLACES SAN_NAME;
	seen.hangs = m.hypervisor_ok = m.storage_told = true;
	seen.lasts = for_us >= LASTS_US;
	m.node = h->id;
	m.bad_storage = &list;
	m.n_bad_storage = for_us >= PROBE_US;
	if (m.n_bad_storage != n->n_bad_storage ||
	    (n->n_bad_storage && n->bad_storage->lasts != (bool)seen.lasts))
		SAN_EVENT(w, h, HOST_HEALTH, host_health, &m);
}

static bool fence(struct san *w, const struct operation *op, Hv__OpResult *res)
{
	struct san_host *victim = &w->hosts[op->victim - 1];

	res->power = HV__POWER__POWER_ON;
	res->rc = op->cancel ? HV_CANCELLED : HV_OK;
	if (op->kind == OP_FENCE_TEST || (op->flags & OP_F_POWER_ON) || op->cancel)
		return true;
	if (san_is_member(w, victim) && op->began_us > victim->faulty_us)
		san_fail(w, "I11: host%u is fenced without a fault of its own", victim->id);
	if (!prng_chance(&w->prng, 150))
		return false;
	w->counts->fences++;
	w->counts->blockers += cluster_node(w->c, op->victim)->reason.code == REASON_BLOCKS_GROWTH;
	san_power_off(w, victim, 40);
	res->fenced_node = op->victim;
	return true;
}

static void carry_out(struct san *w, struct san_host *h)
{
	for (size_t i = 0, count = cluster_op_count(w->c); i < count; i++) {
		const struct operation *op = cluster_op_at(w->c, i);
		Hv__OpResult res;

		if (op->state != OP_RUNNING || op->node != h->id || op->deadline_us)
			continue;
		hv__op_result__init(&res);
		res.op = op->id;
		res.attempt = op->attempt;
		res.node = h->id;
		if (op->vm ? san_vm_job(w, h, op, &res) : fence(w, op, &res)) {
			SAN_EVENT(w, h, OP_RESULT, op_result, &res);
			return;
		}
	}
}

/* What has waited for a path is written when one returns, whoever has asked for it. */
static void kernel_works(struct san *w, struct san_host *h)
{
	if (!san_has_paths(w, h)) {
		h->m.pathless_us = h->m.pathless_us ? h->m.pathless_us : w->now_us;
		return;
	}
	for (unsigned volume = 1; h->m.pathless_us && volume < SAN_VOLUMES; volume++) {
		if (!h->m.devices[volume].queued)
			continue;
		san_write(w, h, volume, h->m.devices[volume].queued - 1);
		w->counts->late_writes++;
	}
	if (h->m.writes && w->now_us >= h->m.hangs_us) {
		w->counts->late_writes += h->m.pathless_us || h->m.hangs_us;
		h->m.hangs_us = 0;
		san_write_group(w, h);
	}
	h->m.pathless_us = 0;
}

void san_host_work(struct san *w, struct san_host *h)
{
	const struct node *n = cluster_node(w->c, h->id);
	bool boots = h->off && w->now_us >= h->back_us;

	if (h->late && (boots || prng_chance(&w->prng, 80)))
		san_deliver_late(w, h);
	if (boots) {
		h->off = false;
		snprintf(h->boot_id, sizeof(h->boot_id), "boot-%u", (unsigned)++h->boot);
	}
	if (h->member_boot != boot_in_ring(w, h) && prng_chance(&w->prng, 250))
		san_send_view(w);
	if (h->off)
		return;
	kernel_works(w, h);
	san_guests_work(w, h);
	san_server_work(w, h);
	if (!san_is_member(w, h))
		return;
	if (n->state == NODE_JOINING && prng_chance(&w->prng, 400)) {
		report(w, h);
	} else if (n->state == NODE_ONLINE) {
		probe(w, h, n);
		carry_out(w, h);
	}
}
