/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The projects, with their quotas and their use. */
#include "base/text.h"
#include "clusterd/grants/granted.h"
#include "clusterd/requests/project_limits.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "proto/project_limits.h"
#include "resource/controller/backup/project_quota.h"
#include "resource/controller/access/quota.h"
#include "resource/controller/replica/query.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/state/level.h"
#include "resource/state/network.h"
#include "resource/state/rights.h"

struct tally {
	struct project_amounts used;
	uint32_t unmeasured;
};

static bool is_measured(const struct project *p, const struct vm *vm)
{
	return vm->disks_measured &&
	       (p->quota.snapshot_mib == QUOTA_UNLIMITED || quota_knows_snapshots(vm));
}

/* A tally for each project, from one pass over the VMs. The caller frees. */
static struct tally *count_all(const struct cluster *c)
{
	const struct projects *all = cluster_projects(c);
	struct tally *tallies = hv_xcalloc(all->n_items + 1, sizeof(*tallies));

	for (size_t i = 0; all->n_items && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const struct project *p = cluster_project(c, vm->project);

		if (!p)
			continue;
		quota_add_use(c, vm, &tallies[p - all->items].used);
		tallies[p - all->items].unmeasured += !vm->task && !is_measured(p, vm);
	}
	return tallies;
}

static Hv__ProjectAmounts *amounts_of(const struct project_amounts *a)
{
	Hv__ProjectAmounts *m = MESSAGE_NEW(project_amounts);

#define X(amount) m->amount = a->amount;
	PROJECT_ALL_AMOUNTS(X)
#undef X
	return m;
}

/* Templates and replicas do not run, and cannot be changed. */
static void add_unenforced(const struct cluster *c, const struct project *p, Hv__ProjectInfo *info)
{
	for (size_t i = 0; i < cluster_vm_count(c) && info->n_unenforced_vms < UNENFORCED_VMS_MAX;
	     i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		_cleanup_free_ char *xml = NULL;

		if (cluster_project(c, vm->project) != p || vm->is_template ||
		    vm_is_replica_copy(vm))
			continue;
		xml = granted_xml_of(vm);
		if (project_limits_differ(c, p, xml))
			MESSAGE_APPEND(info, unenforced_vms, hv_xstrdup(vm->name));
	}
}

static Hv__ProjectInfo *info_of(const struct view *v, const struct project *p,
				const struct tally *tally, bool checks_limits)
{
	Hv__ProjectInfo *info = MESSAGE_NEW(project_info);
	enum role role = v->rights ? rights_on_project(v->rights, p->name) : v->role;

	message_set(&info->name, p->name);
	message_set(&info->description, p->description);
	message_set(&info->role, role_name(role));
	info->limits = project_limits_of(v->c, p);
	if (checks_limits && role != NO_ROLE)
		add_unenforced(v->c, p, info);
	/* The use tells of the project's other VMs. An owner meets it in refusals anyway. */
	if (role != NO_ROLE || !v->rights || v->rights->best >= OWNER) {
		info->quota = amounts_of(&p->quota);
		info->used = amounts_of(&tally->used);
		info->used->backup_mib += quota_removed_backup_mib(v->c, p);
		info->counts_data = gate_open(v->c, GATE_DATA_QUOTAS);
		info->unmeasured_vms = tally->unmeasured;
	}
#define X(list) texts_set(&info->list, &info->n_##list, p->list, p->n_##list);
	PROJECT_ALL_LISTS(X)
#undef X
	info->max_networks = p->max_networks;
	for (size_t i = 0; i < cluster_network_count(v->c); i++)
		if (network_belongs_to(cluster_network_at(v->c, i), p))
			MESSAGE_APPEND(info, own_networks,
				       hv_xstrdup(cluster_network_at(v->c, i)->name));
	for (size_t i = 0; info->used && i < p->n_devices; i++) {
		_cleanup_free_ char *name = hv_xstrndup(p->devices[i], strcspn(p->devices[i], ":"));

		MESSAGE_APPEND(info, used_devices,
			       hv_xasprintf("%s:%u", name, project_device_use(v->c, p, name)));
	}
	for (size_t i = 0; i < p->n_templates; i++) {
		const struct vm *vm = cluster_vm(v->c, p->templates[i]);

		if (vm)
			message_set(&info->templates[i], vm->name);
	}
	return info;
}

enum hv_rc view_project_list(const struct view *v, const Hv__ProjectListRequest *req,
			     Hv__ControlResponse *r)
{
	const struct projects *all = cluster_projects(v->c);
	_cleanup_free_ struct tally *tallies = count_all(v->c);
	Hv__ProjectListResponse *list = MESSAGE_NEW(project_list_response);
	struct view_budget budget = {.left = VIEW_BYTES};

	r->body_case = HV__CONTROL_RESPONSE__BODY_PROJECT_LIST;
	r->project_list = list;
	for (size_t i = 0; i < all->n_items && !list->more; i++) {
		const struct project *p = &all->items[i];

		if (strcmp(p->name, req->after) <= 0 ||
		    (*req->name && strcmp(p->name, req->name) != 0) ||
		    (v->rights && !rights_know_project(v->rights, p)))
			continue;
		list->more =
		    !view_add(&budget, &list->projects, &list->n_projects,
			      info_of(v, p, &tallies[i], *req->name && req->checks_limits));
	}
	return HV_OK;
}
