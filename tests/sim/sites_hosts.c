/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The hosts of one site: membership, reports, and the operations that they carry out. */
#include "resource/state/level.h"
#include "tests/sim/sites.h"

#include <stdio.h>

#define ABSENT HV__OBSERVED__OBSERVED_ABSENT
#define RUNNING HV__OBSERVED__OBSERVED_RUNNING
#define PAUSED HV__OBSERVED__OBSERVED_PAUSED
#define REBOOT_US (20 * HV_US_PER_S)

void site_host_off(struct site_host_sim *h)
{
	h->state = HOST_OFF;
	for (int vm = 0; vm < SITE_VMS; vm++) {
		h->runs[vm] = ABSENT;
		program_end(&h->programs[vm]);
	}
}

void site_send_view(struct sites_world *w, struct site_sim *s, uint32_t outage_ms)
{
	Hv__Member members[SITE_HOSTS], *list[SITE_HOSTS];
	uint32_t lost[SITE_HOSTS];
	Hv__View view = {.members = list, .lost = lost, .outage_ms = outage_ms};

	for (hv_node_id id = 1; id <= SITE_HOSTS; id++) {
		struct site_host_sim *h = &s->hosts[id - 1];

		h->member = h->state == HOST_UP;
		members[id - 1] =
		    (Hv__Member){.node = id, .incarnation = h->boot, .feature = HV_LEVEL};
		if (h->member)
			list[view.n_members++] = &members[id - 1];
		else
			lost[view.n_lost++] = id;
	}
	SITE_EVENT(w, s, 0, VIEW, view, &view);
}

static void report_host(struct sites_world *w, struct site_sim *s, hv_node_id id)
{
	const struct site_host_sim *h = &s->hosts[id - 1];
	Hv__DomainSeen seen[SITE_VMS], *list[SITE_VMS];
	Hv__NodeReport report = HV__NODE_REPORT__INIT;
	char boot[32];

	snprintf(boot, sizeof(boot), "boot-%llu", (unsigned long long)h->boot);
	for (int vm = 0; vm < SITE_VMS; vm++) {
		hv__domain_seen__init(&seen[vm]);
		seen[vm].uuid = (char *)site_vm_uuids[vm];
		seen[vm].observed = h->runs[vm];
		if (h->runs[vm] != ABSENT)
			list[report.n_domains++] = &seen[vm];
	}
	report.node = id;
	report.boot_id = boot;
	report.mem_mib = 8192;
	report.cpus = 8;
	report.inventory_known = true;
	report.domains = list;
	report.incarnation_seen = h->boot;
	SITE_EVENT(w, s, id, NODE_REPORT, node_report, &report);
}

static void fence(struct sites_world *w, struct site_sim *s, const struct operation *op,
		  Hv__OpResult *res)
{
	struct site_host_sim *victim = &s->hosts[op->victim - 1];

	res->power = HV__POWER__POWER_ON;
	if (op->kind == OP_FENCE_TEST || (op->flags & OP_F_POWER_ON))
		return;
	if (op->cancel) {
		res->rc = HV_CANCELLED;
		return;
	}
	site_host_off(victim);
	victim->back_us = w->now_us + REBOOT_US;
	res->fenced_node = op->flags & OP_F_FINAL ? op->victim : 0;
}

static void work_on_vm(struct sites_world *w, struct site_sim *s, const struct operation *op,
		       Hv__OpResult *res)
{
	int vm = op->vm[HV_UUID_LEN - 1] - '1';
	Hv__Observed *runs = &s->hosts[op->node - 1].runs[vm];

	if (op->cancel || (op->kind == OP_VM_MIGRATE &&
			   (*runs == ABSENT || s->hosts[op->target - 1].state != HOST_UP))) {
		res->rc = op->cancel ? HV_CANCELLED : HV_FAILED;
	} else if (op->kind == OP_VM_START) {
		sites_check_start(w, s, vm);
		*runs = RUNNING;
	} else if (op->kind == OP_VM_MIGRATE) {
		s->hosts[op->target - 1].runs[vm] = PAUSED;
		*runs = ABSENT;
	} else if (op->kind == OP_VM_STOP || op->kind == OP_VM_DESTROY) {
		*runs = ABSENT;
	} else if (op->kind == OP_VM_RESUME && *runs == PAUSED) {
		*runs = RUNNING;
	}
	res->observed = *runs;
}

static void carry_out(struct sites_world *w, struct site_sim *s, hv_node_id id)
{
	for (size_t i = 0; i < cluster_op_count(s->c); i++) {
		const struct operation *op = cluster_op_at(s->c, i);
		Hv__OpResult res = HV__OP_RESULT__INIT;

		if (op->state != OP_RUNNING || op->node != id || op->deadline_us ||
		    !prng_chance(&w->prng, 500))
			continue;
		res.op = op->id;
		res.attempt = op->attempt;
		res.node = id;
		if (op->vm)
			work_on_vm(w, s, op, &res);
		else
			fence(w, s, op, &res);
		SITE_EVENT(w, s, id, OP_RESULT, op_result, &res);
		return;
	}
}

static void run_guests(struct sites_world *w, struct site_sim *s, hv_node_id id)
{
	struct site_host_sim *h = &s->hosts[id - 1];

	for (int vm = 0; vm < SITE_VMS; vm++) {
		const struct vm *v = cluster_vm(s->c, site_vm_uuids[vm]);
		char *uuid = (char *)site_vm_uuids[vm];
		Hv__VmsAbsent absent = {
		    .node = id, .looked = cluster_index(s->c), .n_uuids = 1, .uuids = &uuid};

		if (h->runs[vm] == RUNNING)
			s->disks[vm].version = w->vms[vm].latest = ++w->writes;
		if (v && v->n_sought && h->state == HOST_UP && h->member)
			SITE_EVENT(w, s, id, VMS_ABSENT, vms_absent, &absent);
		program_work(w, s, id, vm);
	}
}

void site_hosts_work(struct sites_world *w, struct site_sim *s)
{
	for (hv_node_id id = 1; id <= SITE_HOSTS; id++) {
		struct site_host_sim *h = &s->hosts[id - 1];

		if (h->state != HOST_UP && !h->member && h->back_us <= w->now_us) {
			h->boot += h->state == HOST_OFF;
			h->state = HOST_UP;
		}
		if (h->member != (h->state == HOST_UP) && prng_chance(&w->prng, 400))
			site_send_view(w, s, 0);
		if (h->state != HOST_OFF)
			run_guests(w, s, id);
		if (h->state != HOST_UP || !h->member)
			continue;
		if (cluster_node(s->c, id)->state == NODE_JOINING)
			report_host(w, s, id);
		else
			carry_out(w, s, id);
	}
}
