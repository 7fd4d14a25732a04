/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tags in use: their VMs, and what selects VMs by them. */
#include "clusterd/grants/sight.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/controller/replica/query.h"
#include "resource/controller/vm/tagging.h"

#define NAMES_SHOWN 20

/* Why a rule or replication of these tags does not apply to the VM. NULL: all do. The caller frees. */
static char *left_out(const struct cluster *c, const struct vm *vm, const char *tags)
{
	const struct peer_site *site = NULL;
	const struct site_tag *t = vm_replica(vm) ? NULL : site_tag_find(c, tags, &site);
	const char *why = t ? replica_tag_obstacle(c, vm, site) : NULL;

	if (why && *why)
		return hv_xasprintf("%s is not replicated: %s", vm->name, why);
	for (size_t i = 0; tags && i < cluster_rule_count(c); i++) {
		const struct rule *r = cluster_rule_at(c, i);

		if (tags_have_any(tags, r->tags) && !rule_has_vm(r, vm))
			return hv_xasprintf(
			    "%s is not in rule %s, which is full or contradicts its other rules",
			    vm->name, r->name);
	}
	return NULL;
}

void view_tag_warnings(const struct view *v, Hv__StatusResponse *s)
{
	_cleanup_free_ char *first = NULL;
	unsigned count = 0;

	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		_cleanup_free_ char *why = left_out(v->c, vm, vm->tags);

		count += why != NULL;
		if (!first)
			first = steal_ptr(why);
	}
	if (count)
		MESSAGE_APPEND(
		    s, warnings,
		    hv_xasprintf("in spite of its tag, VM %s%s", first,
				 count > 1 ? "; for more such VMs see 'hvcluster tag list'" : ""));
}

static int tag_cmp(const void *a, const void *b)
{
	return strcmp(((const Hv__TagInfo *)a)->name, ((const Hv__TagInfo *)b)->name);
}

static Hv__TagInfo *info_of(struct set *all, char *tag)
{
	Hv__TagInfo *info = set_find(all, &(Hv__TagInfo){.name = tag});

	if (!info) {
		info = MESSAGE_NEW(tag_info);
		message_set(&info->name, tag);
		set_add(all, info);
	}
	return info;
}

static void add_vm(const struct cluster *c, const struct vm *vm, Hv__TagInfo *info)
{
	char *why = info->n_left_out < NAMES_SHOWN ? left_out(c, vm, info->name) : NULL;

	if (info->vms++ < NAMES_SHOWN)
		MESSAGE_APPEND(info, names, hv_xstrdup(vm->name));
	if (why)
		MESSAGE_APPEND(info, left_out, why);
}

static void add_users(const struct cluster *c, struct set *all)
{
	const struct peer_sites *sites = cluster_peer_sites(c);

	for (size_t i = 0; i < cluster_backup_job_count(c); i++)
		EACH_TAG (tag, cluster_backup_job_at(c, i)->tags) {
			Hv__TagInfo *info = info_of(all, tag);

			MESSAGE_APPEND(info, jobs, hv_xstrdup(cluster_backup_job_at(c, i)->name));
		}
	for (size_t i = 0; i < cluster_rule_count(c); i++)
		EACH_TAG (tag, cluster_rule_at(c, i)->tags) {
			Hv__TagInfo *info = info_of(all, tag);

			MESSAGE_APPEND(info, rules, hv_xstrdup(cluster_rule_at(c, i)->name));
		}
	for (size_t i = 0; i < sites->n_peers; i++)
		for (size_t k = 0; k < sites->peers[i].n_tags; k++)
			message_set(&info_of(all, sites->peers[i].tags[k].tag)->site,
				    sites->peers[i].name);
}

enum hv_rc view_tag_list(const struct view *v, const Hv__TagListRequest *req,
			 Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__TagListResponse *list = MESSAGE_NEW(tag_list_response);
	struct set all;

	r->body_case = HV__CONTROL_RESPONSE__BODY_TAG_LIST;
	r->tag_list = list;
	set_init(&all, tag_cmp);
	if (!view_is_member(v))
		add_users(v->c, &all);
	for (size_t i = 0; v->rights && i < v->rights->n_projects; i++)
		for (size_t k = 0; k < v->rights->projects[i]->n_tags; k++)
			info_of(&all, v->rights->projects[i]->tags[k]);
	for (size_t i = 0; i < cluster_vm_count(v->c); i++)
		EACH_TAG (tag, cluster_vm_at(v->c, i)->tags)
			if (sight_has_vm(v, cluster_vm_at(v->c, i)))
				add_vm(v->c, cluster_vm_at(v->c, i), info_of(&all, tag));
	for (size_t i = 0; i < all.count; i++) {
		_cleanup_message_ Hv__TagInfo *info = all.items[i];

		if (!list->more && strcmp(info->name, req->after) > 0)
			list->more =
			    !view_add(&budget, &list->tags, &list->n_tags, steal_ptr(info));
	}
	set_done(&all);
	return HV_OK;
}
