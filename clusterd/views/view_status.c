/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/grants/sight.h"
#include "clusterd/requests/kind_verbs.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/prepare_setting.h"
#include "clusterd/views/view_condition.h"
#include "clusterd/views/view_disk_witness.h"
#include "clusterd/views/view_failover_note.h"
#include "clusterd/views/view_firewall.h"
#include "clusterd/views/view_guest.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_now.h"
#include "clusterd/views/view_protection.h"

#include "clusterd/views/view_apart.h"
#include "clusterd/requests/access.h"
#include "clusterd/views/view_restore_list.h"
#include "clusterd/views/view_zone.h"
#include "proto/message.h"
#include "resource/controller/calendar.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/members/list_change.h"
#include "resource/controller/vm/restart_need.h"
#include "resource/forecast/protection.h"
#include "resource/state/cluster_id.h"
#include "resource/state/api.h"
#include "resource/state/level.h"
#include "resource/state/lun.h"
#include "resource/state/migration_link.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MAX_ATTENTION 50
#define MAX_OPS 50
#define MAX_HELD_BY 3
#define MAX_WARNINGS 64
#define LONG_LOCK_US (30 * HV_US_PER_S)
#define MAX_STORAGE 8 /* storages of a node that are named */

static void add_string(char ***list, size_t *count, char *s)
{
	*list = hv_xrealloc(*list, *count + 1, sizeof(char *));
	(*list)[(*count)++] = s;
}

static void add_clock(const struct view *v, const struct node *n, Hv__StatusResponse *s)
{
	_cleanup_free_ char *fault = n->state == NODE_ONLINE ? calendar_clock_fault(v->c, n) : NULL;

	if (fault)
		add_string(&s->warnings, &s->n_warnings,
			   hv_xasprintf("host %s: %s", n->name, fault));
}

static void add_storage(const struct view *v, const struct node *n, Hv__StatusResponse *s)
{
	struct storage_trouble bad[MAX_STORAGE];
	size_t k = 0, count = view_storage_trouble(v->c, n, MAX_STORAGE, bad);

	for (; k < count && k < MAX_STORAGE && s->n_warnings < MAX_WARNINGS; k++)
		add_string(&s->warnings, &s->n_warnings,
			   hv_xasprintf("storage %s cannot be used on %s: %s", bad[k].place,
					n->name, bad[k].text));
	if (k < count && s->n_warnings < MAX_WARNINGS)
		add_string(&s->warnings, &s->n_warnings,
			   hv_xasprintf("%zu more storages cannot be used on %s: hvcluster storage",
					count - k, n->name));
}

static void add_full_storage(const struct view *v, Hv__StatusResponse *s)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster_storage_count(v->c); i++) {
		const struct storage *full = cluster_storage_at(v->c, i);

		if (full->nearly_full && count++ < MAX_STORAGE)
			add_string(&s->warnings, &s->n_warnings,
				   hv_xasprintf("storage %s is nearly full, and VMs pause when it "
						"is full: see 'hvcluster storage show %s'",
						full->name, full->name));
	}
	if (count > MAX_STORAGE)
		add_string(
		    &s->warnings, &s->n_warnings,
		    hv_xasprintf("%zu more storages are nearly full: see 'hvcluster storage list'",
				 count - MAX_STORAGE));
}

static void add_pool_warnings(const struct view *v, Hv__StatusResponse *s)
{
	for (size_t i = 0, count = 0; i < cluster_storage_count(v->c); i++) {
		const struct storage *pool = cluster_storage_at(v->c, i);
		const struct kind_verbs *kind = kind_verbs_of(pool->kind);
		const char *text = kind->health_warning ? kind->health_warning(v->c, pool) : NULL;

		if (storage_kind_has(pool->kind, NEEDS_KEY) && pool->automatic &&
		    count++ < MAX_STORAGE)
			add_string(&s->warnings, &s->n_warnings, rbd_unadded_warning(pool->place));
		if (text)
			add_string(&s->warnings, &s->n_warnings,
				   hv_xasprintf("storage %s: %s", pool->name, text));
	}
}

static void add_api(const struct view *v, Hv__StatusResponse *s)
{
	const struct api *api = cluster_api(v->c);

	if (v->current && api->enabled && api->address && !api->holder)
		add_string(
		    &s->warnings, &s->n_warnings,
		    hv_xasprintf(
			"no host can hold the cluster's address %s: see 'hvcluster api show'",
			api->address));
}

/* Only the first such host is named: `hvcluster check` lists all. */
static void add_capacity(Hv__StatusResponse *s)
{
	for (size_t i = 0; i < s->n_nodes; i++) {
		if (*s->nodes[i]->no_room) {
			add_string(&s->warnings, &s->n_warnings, view_str(s->nodes[i]->no_room));
			return;
		}
	}
}

static void add_survive(const struct view *v, Hv__StatusResponse *s)
{
	uint32_t survive = cluster_survive(v->c);
	char *text = NULL;

	if (survive == 1 && v->c->tuning.survive_zone)
		return; /* view_zones() warns */
	if (v->current && survive > s->may_lose)
		text = hv_xasprintf(
		    "survive=%u does not hold: the cluster can lose %u more host%s and "
		    "keep its quorum",
		    survive, s->may_lose, s->may_lose == 1 ? "" : "s");
	else if (survive > 1 && v->protection && v->protection->survive_breach)
		text = hv_xstrdup(v->protection->survive_breach);
	if (text)
		add_string(&s->warnings, &s->n_warnings, text);
}

static void add_upgrade(const struct view *v, Hv__StatusResponse *s)
{
	_cleanup_free_ char *text = view_upgrade_text(v);

	if (text)
		add_string(&s->warnings, &s->n_warnings,
			   hv_xasprintf("upgrade: %s ('hvcluster upgrade' says more)", text));
}

static void add_site(const struct view *v, Hv__StatusResponse *s)
{
	if (site_text(v->c))
		add_string(&s->warnings, &s->n_warnings,
			   hv_xasprintf("%s: nothing is fenced or started", site_text(v->c)));
	else if (cluster_site(v->c)->quorum_ends)
		add_string(
		    &s->warnings, &s->n_warnings,
		    hv_xstrdup("the hosts that were not shut down are no majority: their VMs "
			       "run on, and their watchdogs are stopped"));
}

/* Takes `text`. False: it is NULL. */
static bool add_warning(Hv__StatusResponse *s, char *text)
{
	if (!text)
		return false;
	if (s->n_warnings < MAX_WARNINGS)
		add_string(&s->warnings, &s->n_warnings, text);
	else
		free(text);
	return true;
}

static void add_long_locks(const struct view *v, Hv__StatusResponse *s)
{
	for (size_t i = 0; v->current && i < cluster_lun_count(v->c); i++) {
		const struct lun *l = cluster_lun_at(v->c, i);
		const struct node *n = cluster_node(v->c, l->holder);

		if (!n || v->now_us < l->locked_us + LONG_LOCK_US)
			continue;
		add_warning(
		    s,
		    hv_xasprintf("%s has held the lock of storage %s for %" PRIu64
				 " s, so no other host can create, grow or delete a disk there%s. "
				 "Check its paths to the LUN; if it hangs, reset it or run "
				 "'hvcluster fence host %s'",
				 n->name, l->storage,
				 (uint64_t)((v->now_us - l->locked_us) / HV_US_PER_S),
				 l->blocked_us ? ", and a guest needs room" : "", n->name));
	}
}

static char *lone_warning(const struct view *v)
{
	if (!view_decides(v) || v->status->n_members != 1 || !v->status->minority)
		return NULL;
	return hv_xasprintf("%s is the only member: after a reboot it starts no VM until another "
			    "host is back, or 'hvcluster quorum force'",
			    view_node_name(v, v->self));
}

/* The other host is not proven off, so this one is no last host (fence/lease/last_host.h). */
static char *awaited_reboot_warning(const struct view *v)
{
	if (!v->current || !cluster_barrier(v->c) || v->status->n_members != 1)
		return NULL;
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		if (n->barrier && n->leaving != NODE_STAYS)
			return hv_xasprintf(
			    "until %s is back or proven off, a restart of clusterd or corosync on "
			    "%s may get that host reset with its VMs",
			    n->name, view_node_name(v, v->self));
	}
	return NULL;
}

/* The last host needs no vote, so it does not raise quorum-needs-both. */
static char *lone_witness_warning(const struct view *v)
{
	const struct vote_info *info = v->seen.votes;

	if (!v->status->leads_alone || !v->list || !v->list->device_ms || !info || !info->known ||
	    info->device_votes)
		return NULL;
	return hv_xasprintf("the witness gives no vote, and %s goes on without it; check "
			    "corosync-qnetd on the witness and corosync-qdevice on the host",
			    view_node_name(v, v->self));
}

static void add_warnings(const struct view *v, Hv__StatusResponse *s)
{
	char *list = list_text(v->c), *roll = view_roll_warning(v);

	for (size_t i = 0; i < v->n_warnings; i++)
		add_string(&s->warnings, &s->n_warnings, view_str(v->warnings[i]));
	add_site(v, s);
	if (cluster_arm(v->c) != ARMED)
		add_string(&s->warnings, &s->n_warnings,
			   hv_xasprintf("THE CLUSTER IS %s: nothing is fenced, started, stopped or "
					"moved before 'hvcluster arm'",
					cluster_arm(v->c) == ARMING ? "BEING ARMED" : "DISARMED"));
	if (v->current && cluster_barrier(v->c) && !add_warning(s, view_apart_barrier(v->c)) &&
	    !add_warning(s, view_disk_witness_tie(v)))
		add_string(&s->warnings, &s->n_warnings,
			   hv_xstrdup("without a majority of the hosts nothing begins before the "
				      "lost hosts are proven off; if their fencing fails, check "
				      "that they are off and run 'hvcluster fence confirm HOST'"));
	if (strcmp(cluster_setting(v->c, "quorum_loss"), "ignore") == 0)
		add_warning(s, hv_xstrdup(QUORUM_IGNORED_WARNING));
	add_warning(s, awaited_reboot_warning(v));
	add_warning(s, lone_warning(v));
	add_warning(s, lone_witness_warning(v));
	if (roll)
		add_string(&s->warnings, &s->n_warnings, roll);
	if (list)
		add_string(&s->warnings, &s->n_warnings, list);
	view_task_warnings(v, s);
	add_upgrade(v, s);
	view_alert_warnings(v, &s->warnings, &s->n_warnings);
	add_api(v, s);
	add_capacity(s);
	add_survive(v, s);
	add_full_storage(v, s);
	add_pool_warnings(v, s);
	add_long_locks(v, s);
	if (!cluster_migration_tls(v->c))
		add_string(&s->warnings, &s->n_warnings,
			   hv_xstrdup("live migrations are not encrypted (migration_tls=off)"));
	if (cluster_storage_count(v->c) > HV_MAX_STORAGE)
		add_string(
		    &s->warnings, &s->n_warnings,
		    hv_xasprintf("hosts look at %u storages only, and the VMs of the others do not "
				 "start: 'hvcluster storage add' a folder above many of them",
				 HV_MAX_STORAGE));
	add_warning(s, view_disk_witness_warning(v));
	view_fence_warnings(v, MAX_WARNINGS, &s->warnings, &s->n_warnings);
	for (size_t i = 0; i < cluster_node_count(v->c) && s->n_warnings < MAX_WARNINGS; i++) {
		const struct node *n = cluster_node_at(v->c, i);

		add_clock(v, n, s);
		if (v->current && cluster_arm(v->c) == ARMED)
			add_warning(s, view_apart_deadline(n, v->now_us));
		add_storage(v, n, s);
		/* A host that has left in order has stopped its watchdog, and has no VM to lose. */
		if (n->state != NODE_ONLINE && n->admin == NODE_MAINTENANCE && !n->owned.count)
			continue;
		if (n->configured && !n->n_devices && !cluster_watchdog_proves(v->c, n))
			add_string(
			    &s->warnings, &s->n_warnings,
			    hv_xasprintf(
				"%s has no fence device: if it is lost, its VMs do not start "
				"elsewhere by themselves; see 'hvcluster fence add --help'",
				n->name));
	}
}

/*
 * A UUID exists on two hosts. The cluster asks the VM's own node, and then destroys the other copy.
 */
static void add_copy(const struct view *v, const struct vm *vm, hv_node_id node, const char *what,
		     Hv__StatusResponse *s)
{
	if (s->n_warnings < MAX_WARNINGS)
		add_string(&s->warnings, &s->n_warnings,
			   hv_xasprintf("VM %s: A SECOND COPY on %s %s; do not start VMs of the "
					"cluster by hand; see 'hvcluster vm explain %s'",
					vm->name, view_node_name(v, node), what, vm->name));
}

static void add_guest(const struct view *v, const struct vm *vm, Hv__StatusResponse *s)
{
	_cleanup_free_ char *text = guest_trouble_text(v->c, vm);

	if (text)
		add_string(&s->warnings, &s->n_warnings, hv_xasprintf("VM %s: %s", vm->name, text));
}

static void add_vms(const struct view *v, struct view_budget *b, Hv__StatusResponse *s)
{
	const struct protection_basis basis = view_protection_basis(v);
	size_t n = cluster_vm_count(v->c);

	for (size_t i = 0; i < n; i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (!sight_has_vm(v, vm))
			continue;
		s->vms++;
		if (vm->ails && s->n_warnings < MAX_WARNINGS)
			add_guest(v, vm, s);
		add_warning(s, view_apart_migration(v, vm));
		if (vm->seen_on)
			add_copy(v, vm, vm->seen_on,
				 "was seen, and the cluster asks the VM's own host", s);
		s->vms_saved += vm->state == VM_STOPPED && vm->saved.file;
		s->vms_templates += vm->state == VM_STOPPED && vm->is_template;
		s->vms_down += view_vm_is_down(vm) || view_vm_is_dead(v, vm);
		if (!view_vm_needs_attention(vm) && !view_guest_fails(v, vm))
			continue;
		if (s->attention_total++ < MAX_ATTENTION)
			view_add(b, &s->attention, &s->n_attention, view_judged_vm(&basis, vm));
	}
}

/* Has the VM's host stopped deciding, or would it with the loss of one more host? */
static bool may_be_left_alone(const struct view *v, const Hv__StatusResponse *s,
			      const struct vm *vm)
{
	if (!view_decides(v) || node_is_spared(cluster_node(v->c, vm->node)))
		return true;
	return !s->may_lose && v->status->n_view > 1;
}

static void add_restart_need(const struct view *v, enum restart_need need, Hv__StatusResponse *s)
{
	static const char *const texts[RESTART_NEED_COUNT] = {
	    [RESTART_NEEDS_SITE] = "its replica's site may have taken it over; see "
				   "--after-outage in 'hvcluster help replica set'",
	    [RESTART_NEEDS_ROOM] = "its next start needs more room; 'hvcluster vm restart' applies "
				   "that change",
	    [RESTART_NEEDS_HOLDS] = "it is on a shared LUN, and a change waits for its next start; "
				    "'hvcluster vm restart' applies that change",
	};
	const struct vm *first = NULL;
	char more[48] = "";
	size_t count = 0;

	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (vm->state == VM_RUNNING && vm->managed && may_be_left_alone(v, s, vm) &&
		    vm_restart_need(v->c, vm) == need && sight_has_vm(v, vm) && !count++)
			first = vm;
	}
	if (count > 1)
		snprintf(more, sizeof(more), " (like %zu more)", count - 1);
	if (first)
		add_warning(s, hv_xasprintf("VM %s%s stays down after a crash while nothing can be "
					    "decided: %s",
					    first->name, more, texts[need]));
}

/* Before the gate no VM is restarted in place. */
static void add_restart_needs(const struct view *v, Hv__StatusResponse *s)
{
	if (!gate_open(v->c, GATE_HEARD_OWNER))
		return;
	for (enum restart_need need = RESTART_NEEDS_NOTHING + 1; need < RESTART_NEED_COUNT; need++)
		add_restart_need(v, need, s);
}

static void add_counts(const struct view *v, Hv__StatusResponse *s)
{
#define X(name, text, meaning) [VM_##name] = 0,
	uint32_t counts[] = {VM_STATE_LIST(X)};
#undef X

	for (size_t i = 0; i < cluster_vm_count(v->c); i++)
		if (sight_has_vm(v, cluster_vm_at(v->c, i)))
			counts[view_vm_state(v, cluster_vm_at(v->c, i))]++;
	for (enum vm_state state = 0; state < ARRAY_SIZE(counts); state++)
		if (counts[state])
			MESSAGE_APPEND(s, vm_states, view_state_count(state, counts[state]));
}

static Hv__OpInfo *running_op(const struct view *v, const struct operation *op)
{
	Hv__OpInfo *info = view_op_info(v, op);

	view_held_by(v, op, MAX_HELD_BY, info);
	return info;
}

static void add_ops(const struct view *v, struct view_budget *b, Hv__StatusResponse *s)
{
	size_t n = cluster_op_count(v->c);

	for (size_t i = 0; i < n; i++) {
		const struct operation *op = cluster_op_at(v->c, i);

		if (op->state != OP_RUNNING || !sight_has_op(v, op))
			continue;
		if (op->kind == OP_VM_DESTROY && cluster_vm(v->c, op->vm) &&
		    cluster_vm(v->c, op->vm)->op != op->id &&
		    !add_warning(s, view_apart_copy(v->c, cluster_vm(v->c, op->vm), op->node)))
			add_copy(v, cluster_vm(v->c, op->vm), op->node, "is being destroyed", s);
		if (s->ops_total++ < MAX_OPS)
			view_add(b, &s->ops, &s->n_ops, running_op(v, op));
	}
}

static void add_log(const struct view *v, Hv__StatusResponse *s)
{
	const struct rl_status *st = v->status;
	struct vote_count votes = view_votes(v);

	s->quorate = votes.quorate;
	s->active = v->current;
	s->last_host = v->last_host;
	s->deciding = view_decides(v);
	s->state_age_ms = v->seen.state_age_ms;
	s->epoch = hv_xasprintf("%" PRIu64 "/%u", st->epoch.number, st->epoch.node);
	s->applied = cluster_index(v->c);
	s->committed = st->commit_index;
	s->digest = hv_xasprintf("%016" PRIx64, cluster_digest(v->c));
	s->coordinator = view_str(view_node_name(v, st->coordinator));
	s->votes = votes.present;
	s->votes_needed = st->votes_needed;
	s->votes_total = votes.total;
	s->feature = cluster_feature(v->c);
}

static void add_turns(const struct view *v, Hv__StatusResponse *s)
{
	if (!v->turns)
		return;
	s->loop_longest_us = v->turns->longest_us;
	s->loop_longest_cpu_us = v->turns->longest_cpu_us;
	s->loop_too_long = v->turns->too_long;
}

bool view_has_single_network(const struct view *v)
{
	const struct node *self = cluster_node(v->c, v->self);
	size_t links = 0;

	if (!v->list || v->list->n_nodes < 2 || !self || !self->watch.watchdog_ms ||
	    self->both_go_on)
		return false;
	for (size_t i = 0; i < NODELIST_LINKS; i++)
		links += v->list->nodes[0].links[i].family != 0;
	return links == 1 && !*cluster_setting(v->c, MIGRATION_NETWORK) &&
	       !cluster_setting_is_set(v->c, "network_outage_s");
}

enum hv_rc view_status(const struct view *v, const Hv__StatusRequest *req _unused_,
		       Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES - 16384};
	Hv__StatusResponse *s = hv_xcalloc(1, sizeof(*s));

	hv__status_response__init(s);
	r->body_case = HV__CONTROL_RESPONSE__BODY_STATUS;
	r->status = s;
	s->cluster = view_str(v->cluster_name);
	s->version = view_str(HV_VERSION);
	s->level = HV_LEVEL;
	if (cluster_has_id(v->c))
		s->cluster_id = cluster_id_text(v->c);
	s->records_pending = v->records_pending ? v->records_pending(v->daemon) : 0;
	view_awaited(v, &s->awaited, &s->n_awaited);
	s->local_reason = view_str(v->local_reason);
	s->role = view_str(role_name(v->role));
	if (v->rights && v->rights->best != NO_ROLE)
		s->granted = view_str(role_name(v->rights->best));
	s->guest_admin = v->guest_admin;
	s->site = view_str(site_phase_name(cluster_site(v->c)->phase));
	s->arm = view_str(arm_state_name(cluster_arm(v->c)));
	if (cluster_failover_count(v->c))
		s->failovers = cluster_failover_at(v->c, cluster_failover_count(v->c) - 1)->id;
	view_failover_notes(v, s);
	s->may_lose = view_may_lose(v, &s->may_lose_text);
	add_log(v, s);
	add_turns(v, s);
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		view_add(&budget, &s->nodes, &s->n_nodes,
			 view_node_info(v, cluster_node_at(v->c, i)));
	view_fence_summary(v, s);
	s->no_receivers = !cluster_alerts(v->c)->n_programs;
	s->single_network = view_has_single_network(v);
	view_conditions(v, NULL, &budget, &s->conditions, &s->n_conditions);
	view_condition_warnings(&budget, s);
	view_restore_warnings(v, s);
	add_warnings(v, s);
	add_counts(v, s);
	add_ops(v, &budget, s);
	add_vms(v, &budget, s);
	add_restart_needs(v, s);
	view_protection(v, &budget, s);
	view_zones(v, &budget, s);
	view_snapshot_summary(v, s);
	view_backup_summary(v, s);
	view_replica_summary(v, s);
	view_tag_warnings(v, s);
	view_firewall_warnings(v, s);
	view_ended_ops(v, &budget, s);
	s->health = view_is_member(v) ? NULL : view_health(v, s);
	return HV_OK;
}
