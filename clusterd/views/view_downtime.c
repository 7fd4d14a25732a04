/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm history` and `report availability`: the downtime ledger for clients. */
#include "clusterd/views/view_items.h"

#include "clusterd/grants/sight.h"
#include "resource/state/level.h"

#define PAGE_OUTAGES 4000 /* read for one answer: keeps the turn of the loop short */
#define NO_FIGURE UINT64_MAX

/* `name`: of a VM that must exist, or NULL. */
static enum hv_rc check_request(const struct view *v, const char *name, Hv__ControlResponse *r)
{
	if (!gate_open(v->c, GATE_DOWNTIME))
		return view_fail(r, HV_REFUSED, "hvcluster upgrade",
				 "downtime is recorded only after the upgrade is finished");
	if (name && !cluster_vm_by_name(v->c, name))
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list", "there is no VM '%.*s'",
				 HV_NAME_MAX, name);
	return HV_OK;
}

/* ---- history */

static Hv__OutageInfo *outage_info(const struct outage *o, bool ongoing)
{
	Hv__OutageInfo *info = hv_xcalloc(1, sizeof(*info));

	hv__outage_info__init(info);
	info->began_wall_ms = o->began_wall_ms;
	info->duration_ms = outage_duration_ms(o);
	info->ongoing = ongoing;
	info->planned = o->planned;
	info->node = view_str(reason_name_shown(o->node));
	info->cause = reason_sentence(&o->reason);
	info->switched_off = o->switched_off || o->reason.code == REASON_SWITCHED_OFF;
	if (o->switched_off) {
		_cleanup_free_ char *cause = info->cause;

		info->cause = hv_xasprintf("%s; the guest was switched off", cause);
	}
	info->code = view_str(reason_code_name(o->reason.code));
	info->unobserved_ms = o->unobserved_ms;
	info->phases = hv_xcalloc(OUTAGE_PHASES, sizeof(*info->phases));
	for (unsigned i = 0; i < OUTAGE_PHASES; i++) {
		Hv__OutagePhase *phase;

		if (!o->phase_ms[i])
			continue;
		phase = hv_xcalloc(1, sizeof(*phase));
		hv__outage_phase__init(phase);
		phase->name = view_str(outage_phase_name(i));
		phase->duration_ms = o->phase_ms[i];
		info->phases[info->n_phases++] = phase;
	}
	return info;
}

enum hv_rc view_vm_history(const struct view *v, const Hv__VmHistoryRequest *req,
			   Hv__ControlResponse *r)
{
	_cleanup_(outage_list_done) struct outage_list list = {0};
	const struct vm *vm = cluster_vm_by_name(v->c, req->vm);
	struct view_budget budget = {.left = VIEW_BYTES};
	enum hv_rc rc = check_request(v, req->vm, r);
	Hv__VmHistoryResponse *h;

	if (rc != HV_OK)
		return rc;
	list = downtime_read(v->c, vm, v->now_us);
	r->body_case = HV__CONTROL_RESPONSE__BODY_VM_HISTORY;
	r->vm_history = h = hv_xcalloc(1, sizeof(*h));
	hv__vm_history_response__init(h);
	h->vm = view_str(vm->name);
	h->since_wall_ms = list.since_wall_ms;
	for (size_t i = list.count; i-- > 0;)
		view_add(&budget, &h->outages, &h->n_outages,
			 outage_info(&list.items[i], vm->downtime.ongoing && i == list.count - 1));
	h->dropped = list.dropped + (uint32_t)(list.count - h->n_outages);
	return HV_OK;
}

/* ---- availability */

static uint64_t minus(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

static uint64_t overlap_ms(const Hv__AvailabilityRequest *period, uint64_t from, uint64_t to)
{
	return minus(to < period->until_wall_ms ? to : period->until_wall_ms,
		     from > period->since_wall_ms ? from : period->since_wall_ms);
}

/* Rounded down: only a VM without any outage has 100 %. */
static uint64_t ppm(uint64_t part, uint64_t whole)
{
	return whole ? (uint64_t)((long double)part * 1000000 / whole) : NO_FIGURE;
}

static void add_outage(Hv__VmAvailability *a, bool planned, uint64_t ms)
{
	if (planned) {
		a->planned_outages += ms > 0;
		a->planned_ms += ms;
		return;
	}
	a->unplanned_outages += ms > 0;
	a->unplanned_ms += ms;
	if (ms > a->longest_unplanned_ms)
		a->longest_unplanned_ms = ms;
}

static Hv__VmAvailability *availability_of(const struct vm *vm, const struct outage_list *list,
					   const Hv__AvailabilityRequest *period)
{
	Hv__VmAvailability *a = hv_xcalloc(1, sizeof(*a));
	uint64_t up_ms;

	hv__vm_availability__init(a);
	a->name = view_str(vm->name);
	a->truncated = list->dropped && list->since_wall_ms > period->since_wall_ms;
	if (list->since_wall_ms)
		a->recorded_ms = overlap_ms(period, list->since_wall_ms, UINT64_MAX);
	for (size_t i = 0; i < list->count; i++) {
		const struct outage *o = &list->items[i];
		bool ongoing = vm->downtime.ongoing && i == list->count - 1;
		uint64_t began = o->began_wall_ms;

		add_outage(a, o->planned,
			   overlap_ms(period, began,
				      ongoing ? UINT64_MAX : began + outage_duration_ms(o)));
		if (began > list->since_wall_ms)
			a->unobserved_ms +=
			    overlap_ms(period, minus(began, o->unobserved_ms), began);
	}
	up_ms = minus(a->recorded_ms, a->planned_ms + a->unplanned_ms + a->unobserved_ms);
	a->availability_ppm = ppm(up_ms, up_ms + a->unplanned_ms);
	a->uptime_ppm = ppm(up_ms, up_ms + a->unplanned_ms + a->planned_ms);
	return a;
}

enum hv_rc view_availability(const struct view *v, const Hv__AvailabilityRequest *req,
			     Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	enum hv_rc rc = check_request(v, *req->vm ? req->vm : NULL, r);
	size_t end = *req->vm ? cluster_vm_lower_bound(v->c, req->vm) : cluster_vm_count(v->c);
	size_t i = *req->vm ? end - 1 : cluster_vm_lower_bound(v->c, req->after), outages = 0;
	Hv__AvailabilityResponse *report;

	if (rc != HV_OK)
		return rc;
	r->body_case = HV__CONTROL_RESPONSE__BODY_AVAILABILITY;
	r->availability = report = hv_xcalloc(1, sizeof(*report));
	hv__availability_response__init(report);
	report->since_wall_ms = req->since_wall_ms;
	report->until_wall_ms = req->until_wall_ms;
	for (; i < end && report->n_vms < VIEW_LIST_LIMIT && outages < PAGE_OUTAGES; i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		_cleanup_(outage_list_done) struct outage_list list = {0};

		if (!sight_has_vm(v, vm))
			continue;
		list = downtime_read(v->c, vm, v->now_us);
		if (!view_add(&budget, &report->vms, &report->n_vms,
			      availability_of(vm, &list, req)))
			break;
		outages += list.count;
	}
	report->more = i < end;
	return HV_OK;
}
