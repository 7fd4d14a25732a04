/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists: page after page, each as long as an answer may be. */
#include "clusterd/grants/sight.h"
#include "clusterd/requests/kept_cache.h"
#include "clusterd/views/view_disk_witness.h"
#include "clusterd/views/view_firewall.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_protection.h"

#include "fence/fence_plan.h"
#include "proto/message.h"

#include <string.h>

static Hv__VmDetails *details_of(const struct cluster *c, const struct kept_cache *cache,
				 const struct vm *vm)
{
	const struct xpath_values *macs = kept_cache_macs(cache, vm);
	const struct xpath_values *addresses = kept_cache_addresses(cache, vm);
	Hv__VmDetails *details = MESSAGE_NEW(vm_details);

	for (size_t i = 0; i < macs->count; i++)
		MESSAGE_APPEND(details, macs, view_str(macs->at[i]));
	view_given_addresses(c, vm, kept_cache_nics(cache, vm), addresses,
			     &details->given_addresses, &details->n_given_addresses);
	details->notes = view_str(vm->notes);
	return details;
}

enum hv_rc view_vm_list(const struct view *v, const Hv__VmListRequest *req, Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct protection_basis basis = view_protection_basis(v);
	/* While clusterd is still reading the definitions, the list comes without details. */
	bool details = req->details && v->kept && kept_cache_fill(v->kept, v->c);
	const struct project *project = cluster_project(v->c, req->project);
	const struct node *only = NULL;
	uint32_t limit = req->limit && req->limit < VIEW_LIST_LIMIT ? req->limit : VIEW_LIST_LIMIT;
	size_t n = cluster_vm_count(v->c);
	Hv__VmListResponse *list;

	if (req->node[0] && !(only = cluster_node_by_name(v->c, req->node)))
		return view_no_node(r, req->node);
	if (*req->project && (!project || (v->rights && !rights_know_project(v->rights, project))))
		return view_fail(r, HV_NOT_FOUND, "hvcluster project list",
				 "there is no project " SUBJECT_CUT(64), req->project);
	list = hv_xcalloc(1, sizeof(*list));
	hv__vm_list_response__init(list);
	r->body_case = HV__CONTROL_RESPONSE__BODY_VM_LIST;
	r->vm_list = list;
	for (size_t i = req->after[0] ? cluster_vm_lower_bound(v->c, req->after) : 0; i < n; i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		Hv__VmInfo *info;

		if (only && vm->node != only->id && vm->target != only->id)
			continue;
		if (!sight_knows_vm(v, vm) ||
		    (project && cluster_project(v->c, vm->project) != project))
			continue;
		info = list->n_vms < limit ? view_judged_vm(&basis, vm) : NULL;
		if (info && details)
			info->details = details_of(v->c, v->kept, vm);
		if (!info || !view_add(&budget, &list->vms, &list->n_vms, info)) {
			list->more = true;
			break;
		}
	}
	return HV_OK;
}

enum hv_rc view_settings(const struct view *v, const Hv__SettingsRequest *req,
			 Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__SettingsResponse *s;
	const char *help;

	if (*req->key && setting_check(req->key, "", &help) != HV_OK)
		return view_fail(r, HV_NOT_FOUND, "hvcluster settings list",
				 "there is no setting " SUBJECT_CUT(64), req->key);
	s = hv_xcalloc(1, sizeof(*s));
	hv__settings_response__init(s);
	r->body_case = HV__CONTROL_RESPONSE__BODY_SETTINGS;
	r->settings = s;
	for (size_t i = 0; i < setting_count(); i++) {
		const struct setting_info *info = setting_at(i);
		Hv__SettingInfo *item;

		if (*req->key && strcmp(req->key, info->key) != 0)
			continue;
		item = hv_xcalloc(1, sizeof(*item));
		hv__setting_info__init(item);
		item->key = view_str(info->key);
		item->value = view_str(cluster_setting(v->c, info->key));
		item->preset = view_str(cluster_setting_preset(v->c, info->key));
		item->help = view_str(info->help);
		item->preset_no_limit = setting_limited_work(info->key) != NULL;
		item->no_limit = item->preset_no_limit && !cluster_setting_is_set(v->c, info->key);
		for (char *word; (word = setting_choice(i, item->n_choices));)
			MESSAGE_APPEND(item, choices, word);
		view_add(&budget, &s->settings, &s->n_settings, item);
	}
	return HV_OK;
}

static void add_watchdog(const struct view *v, const struct node *n, Hv__FenceListResponse *list)
{
	_cleanup_free_ char *text = view_watchdog_text(v, n);

	if (text)
		list->watchdogs[list->n_watchdogs++] =
		    hv_xasprintf("%s: %s%s", n->name, text,
				 cluster_must_see(v->c, n, FENCE_PLAN_WATCHDOG_LEVEL)
				     ? " (no proof here: the host must be seen off, and a watchdog "
				       "cannot show that)"
				     : "");
}

enum hv_rc view_fence_list(const struct view *v, const Hv__FenceListRequest *req,
			   Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__FenceListResponse *list;

	if (req->node[0] && !cluster_node_by_name(v->c, req->node))
		return view_no_node(r, req->node);
	list = hv_xcalloc(1, sizeof(*list));
	hv__fence_list_response__init(list);
	r->body_case = HV__CONTROL_RESPONSE__BODY_FENCE_LIST;
	r->fence_list = list;
	list->unprotected = hv_xcalloc(cluster_node_count(v->c), sizeof(char *));
	list->watchdogs = hv_xcalloc(cluster_node_count(v->c), sizeof(char *));
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		if (req->node[0] && strcmp(n->name, req->node) != 0)
			continue;
		add_watchdog(v, n, list);
		if (n->configured && !n->n_devices && !cluster_watchdog_proves(v->c, n))
			list->unprotected[list->n_unprotected++] = view_str(n->name);
		view_devices_of(v, n, &budget, &list->devices, &list->n_devices);
	}
	return HV_OK;
}
