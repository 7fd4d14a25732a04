/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/drill_forecast.h"

#include "proto/message.h"
#include "resource/controller/maintenance/drill.h"
#include "resource/forecast/roll_forecast.h"
#include "resource/forecast/what_if.h"
#include "resource/placement/placement.h"

/* The VMs do not exist yet. All have one size, so the first fit is as good as any. */
static bool has_room(const struct cluster *drained)
{
	const struct vm one = {.mem_mib = DRILL_VM_MIB, .vcpus = 1, .pages = PAGES_SMALL};
	size_t placed = 0, count = cluster_roll(drained)->drill.n_vms;

	for (size_t i = 0; i < cluster_node_count(drained); i++) {
		const struct node *n = cluster_node_at(drained, i);
		struct load load = {0};

		for (; node_reachable(n) && node_takes_vms(n) && placed < count; placed++) {
			load_add(&load, &one, +1);
			if (placement_room(drained, n, &load) != FIT_OK)
				break;
		}
	}
	return placed == count;
}

static enum hv_rc judge_drain(const struct image *state, const Hv__MoveObstacles *obstacles,
			      const char *node, char **ret_text)
{
	struct what_if *w = roll_forecast_drain(state, obstacles, node);
	char *text = steal_ptr(w->refusal);
	size_t live = 0;

	for (size_t i = 0; i < w->n_vms && !text; i++) {
		const struct what_if_vm *vm = &w->vms[i];

		live += vm->change == WHAT_IF_MIGRATED;
		if (vm->change != WHAT_IF_MIGRATED && vm->change != WHAT_IF_STARTED)
			text = hv_xasprintf("vm %s cannot leave while it runs: %s", vm->name,
					    vm->why ? vm->why : "it would have to be shut down");
	}
	if (!text && !has_room(w->after))
		text = hv_xstrdup("the other hosts would have no room for the drill's VMs");
	what_if_free(w);
	*ret_text = text ? text : hv_xasprintf("VMs to move: %zu live", live);
	return text ? HV_HELD : HV_OK;
}

/* NULL: no objection. `lead_us` passes before the host is gone. */
static char *take_vm(const struct what_if *w, const struct what_if_vm *vm, uint64_t lead_us,
		     Hv__DrillForecast *f)
{
	const struct drill *d = &cluster_roll(w->after)->drill;
	const struct vm *known = cluster_vm_by_name(w->after, vm->name);

	if (vm->change == WHAT_IF_DOWN)
		return hv_xasprintf("vm %s would stay down: %s", vm->name,
				    vm->why ? vm->why : "no host can take it");
	for (size_t i = 0; known && i < d->n_vms; i++)
		if (strcmp(d->vms[i].uuid, known->uuid) == 0)
			f->running_us[i] = lead_us + vm->after_us;
	return NULL;
}

static enum hv_rc judge_loss(const struct image *state, const struct cluster *c, uint64_t detect_us,
			     char **ret_text, Hv__DrillForecast *f)
{
	const struct roll *r = cluster_roll(c);
	const struct node *n = cluster_node(c, r->hosts[0].node);
	uint64_t lead_us = r->drill.by_watchdog ? n->watch.watchdog_ms * HV_US_PER_MS : 0;
	const struct what_if_question q = {
	    .lose = &n->id, .n_lose = 1, .keeps_quorum = true, .detect_us = detect_us};
	struct what_if *w = what_if_ask(state, &q);
	char *text = NULL;

	f->lost_us = lead_us + detect_us;
	f->proven_us = w->n_fences ? lead_us + w->fences[0].after_us : 0;
	f->n_running_us = r->drill.n_vms;
	f->running_us = hv_xcalloc(f->n_running_us + 1, sizeof(*f->running_us));
	for (size_t i = 0; i < w->n_vms && !text; i++)
		text = take_vm(w, &w->vms[i], lead_us, f);
	what_if_free(w);
	*ret_text = text ? text : hv_xstrdup("the drill's VMs would fail over");
	return text ? HV_HELD : HV_OK;
}

enum hv_rc drill_forecast(const struct image *state, const Hv__MoveObstacles *obstacles,
			  uint64_t detect_us, char **ret_text, Hv__DrillForecast **ret)
{
	struct what_if *now = what_if_ask(state, &(struct what_if_question){0});
	const struct roll *r = cluster_roll(now->after);
	enum hv_rc rc;

	if (r->phase == ROLL_CONFIRMING) {
		*ret = MESSAGE_NEW(drill_forecast);
		rc = judge_loss(state, now->after, detect_us, ret_text, *ret);
	} else {
		rc = judge_drain(state, obstacles, r->hosts[0].name, ret_text);
	}
	what_if_free(now);
	return rc;
}
