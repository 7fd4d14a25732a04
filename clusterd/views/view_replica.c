/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Views of other sites and of replicated VMs. */
#include "clusterd/views/view_items.h"
#include "clusterd/requests/copy_disks.h"
#include "clusterd/requests/host_copy.h"
#include "proto/message.h"
#include "resource/controller/replica/query.h"
#include "resource/placement/replica_host.h"
#include "resource/state/copy_doubt.h"

enum standing {
	DECIDE,
	WAITING,
	ENDED,
	REFUSED,
	DAMAGED,
	PAUSED,
	FIRST_COPY,
	BEHIND,
	GOOD,
	STANDINGS
};
static const char *const state_names[] = {"decide", "waiting",	  "ended",  "refused", "damaged",
					  "paused", "first-copy", "behind", "ok"};

/* At another site, or on another host. NULL: neither. */
static const struct vm_replica *any_replica(const struct vm *vm)
{
	return vm->copy ? &vm->copy->rounds : vm_replica(vm);
}

static bool both_have_discarded(const struct vm_replica *r)
{
	return r->role == ROLE(COPY) && r->round && r->their_round && r->their_term == r->term;
}

static enum standing standing_of(const struct view *v, const struct vm *vm)
{
	const struct vm_replica *r = any_replica(vm);
	bool ended = vm->copy ? !vm->copy->host : replica_has_ended(v->c, r);

	if (vm->copy && (vm->copy->waits || view_copy_is_way_out(v->c, vm)))
		return DECIDE;
	if (!ended &&
	    (r->role == ROLE(TAKEN) || r->role == ROLE(SUPERSEDED) || both_have_discarded(r)))
		return DECIDE;
	if (r->waits && vm->intent == INTENT_STARTED && !vm->node)
		return WAITING;
	if (ended)
		return ENDED;
	if (r->offered && r->their_problem)
		return REFUSED;
	if (r->damage)
		return DAMAGED;
	if (r->settings.paused)
		return PAUSED;
	if (!r->whole)
		return FIRST_COPY;
	return r->source_damaged || replica_is_behind(v->c, r, v->now_us) ? BEHIND : GOOD;
}

/* Why no round is made; NULL: no cause is known. */
static char *hindrance(const struct view *v, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	const struct peer_site *s = cluster_peer_site_by_ca(v->c, r->ca);
	const char *why = role_sends(r->role) ? replica_sender(v->c, vm, &(hv_node_id){0}) : NULL;

	if (r->role == ROLE(TAKING_OVER) && vm_in_task(vm))
		return hv_xstrdup(
		    "a clone or an export reads the replica: 'hvcluster op cancel' ends it");
	if (s && s->problem)
		return hv_xasprintf("site %s does not answer: %s", s->name, s->problem);
	if (why)
		return hv_xstrdup(why);
	if (role_receives(r->role) && !r->keeper && !r->closed)
		return hv_xstrdup("no host in service has the replica's storages");
	if (r->keeper && !node_is_member(cluster_node(v->c, r->keeper)))
		return hv_xasprintf("%s keeps the replica, and is neither here nor proven off",
				    view_node_name(v, r->keeper));
	if (r->problem)
		return hv_xstrdup(r->problem);
	if (r->role == ROLE(SOURCE) && r->whole && r->their_problem && !r->their_round)
		return hv_xasprintf("it could not start at site %s: %s", r->site, r->their_problem);
	why = r->role == ROLE(COPY) && r->whole ? replica_start_obstacle(v->c, vm) : NULL;
	return why ? hv_xasprintf("it could not start at this site: %s", why) : NULL;
}

static void explain_decision(const struct view *v, const struct vm *vm, Hv__ReplicaInfo *i)
{
	const struct vm_replica *r = vm->replica;
	const struct peer_site *s = cluster_peer_site_by_ca(v->c, r->ca);

	if (r->role == ROLE(COPY)) {
		i->text = view_str("both sites have discarded their disks");
		i->remedy = hv_xasprintf("hvcluster replica failover %s, at the site whose disks "
					 "are to count",
					 vm->name);
		return;
	}
	i->text = r->role == ROLE(TAKEN)
		      ? hv_xasprintf("taken over from site %s by a failover, and not replicated "
				     "until one site gives its disks up",
				     r->site)
		      : hv_xasprintf("site %s has taken it over; the disks here may have later "
				     "writes than the replica had",
				     r->site);
	/* Typed now, a discard could only hit the one site that works. */
	if (r->role == ROLE(TAKEN) && s && s->problem)
		i->remedy = hv_xasprintf(
		    "bring site %s back; if it is gone for good, hvcluster site remove %s --force",
		    r->site, r->site);
	else
		i->remedy = hv_xasprintf(
		    "hvcluster replica discard %s, at the site whose disks are to be given up",
		    vm->name);
}

static void explain_end(const struct view *v, const struct vm *vm, Hv__ReplicaInfo *i)
{
	const struct vm_replica *r = vm->replica;

	i->text = r->removed ? view_str("the replication was ended at this site")
			     : hv_xasprintf("site %s has ended the %s", r->site,
					    site_is_paired(cluster_peer_site_by_ca(v->c, r->ca))
						? "replication"
						: "pairing");
	i->remedy =
	    role_receives(r->role)
		? hv_xasprintf("hvcluster vm remove %s --delete-disks, or hvcluster replica "
			       "failover %s",
			       vm->name, vm->name)
		: hv_xasprintf("hvcluster replica remove %s", vm->name);
}

static void explain(const struct view *v, const struct vm *vm, enum standing standing,
		    Hv__ReplicaInfo *i)
{
	const struct vm_replica *r = vm->replica;
	_cleanup_free_ char *why = hindrance(v, vm);

	if (standing == DECIDE) {
		explain_decision(v, vm, i);
	} else if (standing == ENDED) {
		explain_end(v, vm, i);
	} else if (standing == WAITING) {
		i->text = hv_xasprintf("this site was down, and site %s has not said since whether "
				       "it has taken the VM over",
				       r->site);
		i->remedy = hv_xasprintf("hvcluster replica release %s, if it has not", vm->name);
	} else if (standing == REFUSED) {
		i->text = hv_xasprintf("site %s refuses it: %s", r->site, r->their_problem);
		i->remedy = hv_xasprintf("hvcluster replica set %s, or a change at that site, or "
					 "hvcluster replica remove %s",
					 vm->name, vm->name);
	} else if (standing == PAUSED) {
		i->text = view_str("paused by an administrator");
		i->remedy = hv_xasprintf("hvcluster replica resume %s%s", vm->name,
					 role_receives(r->role) ? ", at the other site" : "");
	} else if (standing != GOOD || r->role != ROLE(SOURCE) || r->problem || r->their_problem) {
		i->text = view_str(why			? why
				   : standing == BEHIND ? "no sync has been completed lately"
							: "");
		if (role_sends(r->role) && vm->state == VM_STOPPED && vm->find_overlays)
			i->remedy =
			    hv_xasprintf("hvcluster vm start %s, or hvcluster vm overlay %s none",
					 vm->name, vm->name);
	}
}

static void add_lacking_disks(const struct view *v, const struct vm *vm, Hv__ReplicaInfo *i)
{
	_cleanup_free_ char *disks = copy_lacking_disks(v->c, vm);
	char *rest = NULL;

	for (const char *name = disks ? strtok_r(disks, ", ", &rest) : NULL; name;
	     name = strtok_r(NULL, ", ", &rest))
		MESSAGE_APPEND(i, lacking_disks, hv_xstrdup(name));
}

Hv__ReplicaInfo *view_replica_info(const struct view *v, const struct vm *vm)
{
	const struct vm_replica *r = any_replica(vm);
	const struct vm *test = r ? cluster_vm(v->c, r->test_vm) : NULL;
	Hv__ReplicaInfo *i = r ? MESSAGE_NEW(replica_info) : NULL;
	enum standing standing;

	if (!r)
		return NULL;
	standing = standing_of(v, vm);
	i->name = view_str(vm->name);
	i->site = view_str(r->site);
	i->role = view_str(replica_role_name(r->role));
	i->state = view_str(state_names[standing]);
	i->whole = r->whole;
	i->in_doubt = r->in_doubt;
	i->source_damaged = r->source_damaged;
	if (copy_has_round(r)) {
		i->behind_ms = replica_age_ms(v->c, r, v->now_us);
		i->point_wall_ms = r->age_wall_ms > r->age_ms ? r->age_wall_ms - r->age_ms : 0;
	}
	i->permille = r->permille;
	i->comparing = r->comparing;
	i->node = view_str(view_node_name(v, r->keeper ? r->keeper : r->sender));
	i->settings = replica_settings_message(&r->settings, role_receives(r->role));
	i->settings->interval_s = replica_interval_s(r);
	i->disk_bytes = r->disk_bytes;
	i->sent_bytes = r->sent_bytes;
	i->tested_wall_ms = r->tested_s * 1000;
	i->test_vm = view_str(test ? test->name : "");
	i->old_test = test && !r->test_named;
	i->started =
	    role_may_run(r->role) ? vm->intent == INTENT_STARTED || r->start_due : r->started;
	add_lacking_disks(v, vm, i);
	if (vm->copy)
		view_host_copy(v, vm, i);
	else
		explain(v, vm, standing, i);
	if (r->damage) {
		_cleanup_free_ char *text =
		    hv_xasprintf("%s%s%s", r->damage, *i->text ? "; " : "", i->text);

		message_set(&i->text, text);
	}
	return i;
}

void view_replica_of_vm(const struct view *v, const struct vm *vm, Hv__VmInfo *info)
{
	const struct vm_replica *r = any_replica(vm);

	if (!r)
		return;
	info->replica_role = view_str(replica_role_name(r->role));
	info->replica = view_str(state_names[standing_of(v, vm)]);
	info->replica_behind_ms = r->whole ? replica_age_ms(v->c, r, v->now_us) : 0;
}

enum hv_rc view_replica_list(const struct view *v, const Hv__ReplicaListRequest *req,
			     Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct vm *only = req && *req->vm ? cluster_vm_by_name(v->c, req->vm) : NULL;
	size_t at = req && !only ? cluster_vm_lower_bound(v->c, req->after) : 0;
	Hv__ReplicaListResponse *list;

	if (req && *req->vm && !only)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(63), req->vm);
	if (only && !any_replica(only))
		return view_fail(r, HV_NOT_FOUND, "hvcluster replica add VM SITE",
				 "VM " SUBJECT " is not replicated", only->name);
	r->body_case = HV__CONTROL_RESPONSE__BODY_REPLICA_LIST;
	r->replica_list = list = MESSAGE_NEW(replica_list_response);
	for (; at < cluster_vm_count(v->c) && !list->more; at++) {
		const struct vm *vm = cluster_vm_at(v->c, at);

		if (any_replica(vm) && (!only || vm == only))
			list->more =
			    !view_add(&budget, &list->vms, &list->n_vms, view_replica_info(v, vm));
	}
	return HV_OK;
}

/* ---- sites */

static Hv__SiteInfo *site_info(const struct view *v, const struct peer_site *s)
{
	const struct set *vms = &cluster_peer_sites(v->c)->vms;
	Hv__SiteInfo *i = MESSAGE_NEW(site_info);

	i->name = view_str(s->name);
	i->cluster = view_str(s->cluster);
	i->ca = view_str(s->ca);
	i->version = view_str(s->version);
	i->state = view_str(s->ended ? "ended" : s->problem ? "unreachable" : "connected");
	i->problem = view_str(s->ended ? "it has ended the pairing" : s->problem);
	i->since_wall_ms = view_wall_of(v, s->since_us);
	for (size_t k = 0; k < s->n_hosts; k++)
		MESSAGE_APPEND(i, hosts, site_host_message(&s->hosts[k]));
	texts_set(&i->addresses, &i->n_addresses, s->addresses, s->n_addresses);
	i->grant = site_grant_message(&s->grant);
	i->used_bytes = s->used_bytes;
	i->without_room = s->without_room;
	for (size_t k = 0; k < s->n_tags; k++) {
		Hv__SiteTag *tag = MESSAGE_NEW(site_tag);

		tag->tag = view_str(s->tags[k].tag);
		tag->settings = replica_settings_message(&s->tags[k].settings, false);
		MESSAGE_APPEND(i, tags, tag);
	}
	for (size_t k = 0; k < vms->count; k++)
		if (vm_replica_at(vms->items[k], s))
			vm_is_replica_copy(vms->items[k]) ? i->copies++ : i->sources++;
	return i;
}

enum hv_rc view_site_list(const struct view *v, const Hv__SiteListRequest *req _unused_,
			  Hv__ControlResponse *r)
{
	const struct peer_sites *all = cluster_peer_sites(v->c);
	struct view_budget budget = {.left = VIEW_BYTES};

	r->body_case = HV__CONTROL_RESPONSE__BODY_SITE_LIST;
	r->site_list = MESSAGE_NEW(site_list_response);
	for (size_t i = 0; i < all->n_peers; i++)
		if (!all->peers[i].forget_us)
			view_add(&budget, &r->site_list->sites, &r->site_list->n_sites,
				 site_info(v, &all->peers[i]));
	return HV_OK;
}

/* ---- status */

static void warn_of(Hv__StatusResponse *s, uint32_t count, const char *one, const char *many)
{
	if (count)
		MESSAGE_APPEND(s, warnings,
			       hv_xasprintf("%u %s: see 'hvcluster replica list'", count,
					    count == 1 ? one : many));
}

static void count_sites(const struct peer_sites *all, Hv__ReplicaSummary *sum,
			Hv__StatusResponse *s)
{
	for (size_t i = 0; i < all->n_peers; i++) {
		const struct peer_site *site = &all->peers[i];

		sum->sites += !site->forget_us;
		sum->unreachable_sites += site_is_paired(site) && site->problem;
		if (site_is_paired(site) && site->told)
			MESSAGE_APPEND(
			    s, warnings,
			    hv_xasprintf("site %s does not answer: see 'hvcluster site list'",
					 site->name));
	}
}

void view_replica_summary(const struct view *v, Hv__StatusResponse *s)
{
	const struct peer_sites *all = cluster_peer_sites(v->c);
	_cleanup_message_ Hv__ReplicaSummary *sum = MESSAGE_NEW(replica_summary);
	uint32_t with_old_disks = 0, damaged = 0;
	uint32_t *const counts[STANDINGS] = {&sum->decide,     &sum->waiting, &sum->ended,
					     &sum->refused,    &damaged,      &sum->paused,
					     &sum->first_copy, &sum->behind,  &sum->ok};

	count_sites(all, sum, s);
	for (size_t i = 0; i < replica_vm_count(v->c); i++) {
		const struct vm *vm = replica_vm_at(v->c, i);
		const struct vm_replica *r = any_replica(vm);
		enum standing standing = r ? standing_of(v, vm) : STANDINGS;
		uint64_t age_ms = r && r->whole ? replica_age_ms(v->c, r, v->now_us) : 0;

		if (!r)
			continue;
		++*counts[standing];
		with_old_disks += view_copy_has_old_disks(vm);
		role_receives(r->role) ? sum->copies++ : sum->sources++;
		if ((standing == GOOD || standing == BEHIND) && age_ms > sum->most_behind_ms)
			sum->most_behind_ms = age_ms;
	}
	warn_of(s, sum->decide, "VM waits for a decision after a failover",
		"VMs wait for a decision after a failover");
	warn_of(s, sum->waiting, "VM waits for another site's word",
		"VMs wait for another site's word");
	warn_of(s, with_old_disks, "VM has old disks from before a failover",
		"VMs have old disks from before a failover");
	warn_of(s, sum->behind, "replica is behind", "replicas are behind");
	warn_of(s, sum->refused, "replica is refused", "replicas are refused");
	warn_of(s, damaged, "replica is damaged", "replicas are damaged");
	sum->behind += damaged; /* so that the existing alert rules fire */
	if (sum->sites || sum->sources || sum->copies)
		s->replicas = steal_ptr(sum);
}
