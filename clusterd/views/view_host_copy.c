/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A host copy in `replica list`: whether the VM would fail over, and what it would lose. */
#include "clusterd/requests/host_copy.h"

#include "clusterd/views/view_protection.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/placement/copy_host.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/replica_host.h"
#include "resource/state/copy_doubt.h"
#include "resource/state/level.h"

bool view_copy_has_old_disks(const struct vm *vm)
{
	for (size_t i = 0; vm->copy && i < vm->copy->n_holders; i++)
		if (copy_has_old_disks(&vm->copy->holders[i]))
			return true;
	return false;
}

/* Older hosts, and a failed start, report a missing file only in words. */
bool view_copy_is_way_out(const struct cluster *c, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;
	const struct node *n =
	    k && k->rounds.whole && k->phase == COPY_KEPT && !vm->node ? local_host(c, vm) : NULL;

	return n && (local_storage_is_lacking(c, vm, n) || k->rounds.source_damaged ||
		     (k->rounds.problem && !k->rounds.refusal && !gate_open(c, GATE_CODES) &&
		      phrases_source_is_unreadable(k->rounds.problem)) ||
		     phrases_libvirt_lacks_disk(vm->reason.text));
}

static char *absence(const struct view *v, const struct vm *vm, const char *why)
{
	const struct host_copy *k = vm->copy;
	uint64_t due_us = k->away_us + v->c->tuning.copy_replace_us;

	if (!copy_host_pick(v->c, vm))
		return hv_xasprintf("%s, and no other host can take a new replica", why);
	if (!k->away_us || due_us <= v->now_us)
		return hv_xasprintf("%s; 'hvcluster replica move' makes a new replica", why);
	return hv_xasprintf("%s; a new replica is begun within %llu min", why,
			    (unsigned long long)((due_us - v->now_us) / (60 * HV_US_PER_S) + 1));
}

/* Why no round is made; NULL: no cause is known. */
static char *hindrance(const struct view *v, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;
	const char *why = replica_sender(v->c, vm, &(hv_node_id){0});

	for (size_t i = 0; i < k->n_holders; i++)
		if (k->holders[i].problem)
			return hv_xasprintf("%s: %s", view_node_name(v, k->holders[i].node),
					    k->holders[i].problem);
	if (!k->host)
		return hv_xstrdup("the replication has ended, and a host still has files of it");
	if (k->rounds.refusal)
		return hv_xasprintf("%s: %s", view_node_name(v, k->host), k->rounds.refusal);
	if (k->rounds.settings.paused)
		return hv_xstrdup("paused by an administrator");
	if (why && !node_is_member(cluster_node(v->c, k->host)))
		return absence(v, vm, why);
	why = why ? why : k->rounds.problem;
	return why ? hv_xstrdup(why) : NULL;
}

/* A host whose old disks, or else whose replica, cannot be reached; 0: none. */
static hv_node_id absent_host(const struct cluster *c, const struct host_copy *k)
{
	for (size_t i = 0; i < k->n_holders; i++)
		if (copy_has_old_disks(&k->holders[i]) &&
		    !node_is_member(cluster_node(c, k->holders[i].node)))
			return k->holders[i].node;
	return node_is_member(cluster_node(c, k->host)) ? 0 : k->host;
}

/* A host that was removed cannot be brought back. */
static char *remedy_without_source(const struct view *v, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;

	if (cluster_node(v->c, k->former.host))
		return hv_xasprintf("bring %s back, which has the former replica",
				    view_node_name(v, k->former.host));
	if (!copy_has_round(&k->rounds))
		return hv_xstrdup("restore the VM from a backup");
	return hv_xasprintf("hvcluster replica failover %s%s", vm->name,
			    k->rounds.whole ? "" : " --force");
}

static char *remedy(const struct view *v, const struct vm *vm, bool automatic)
{
	const struct host_copy *k = vm->copy;
	uint32_t least_s = copy_least_loss_s(v->c, k->source, replica_interval_s(&k->rounds));

	if (k->waits && !cluster_node(v->c, k->source))
		return remedy_without_source(v, vm);
	if (k->waits && k->former.host && k->former.host != k->source)
		return hv_xasprintf("bring %s back, or %s, which has the former replica",
				    view_node_name(v, k->source),
				    view_node_name(v, k->former.host));
	if (k->waits && !copy_has_round(&k->rounds))
		return hv_xasprintf("bring %s back, or restore the VM from a backup",
				    view_node_name(v, k->source));
	if (k->waits)
		return hv_xasprintf(
		    "bring %s back, which loses nothing; or hvcluster replica failover %s%s",
		    view_node_name(v, k->source), vm->name, k->rounds.whole ? "" : " --force");
	if (view_copy_is_way_out(v->c, vm))
		return hv_xasprintf("repair its storage on %s; or hvcluster replica failover %s",
				    view_node_name(v, k->source), vm->name);
	if (vm->node && k->rounds.source_damaged && copy_is_way_out(v->c, vm))
		return hv_xasprintf(
		    "hvcluster vm stop %s --force, then hvcluster replica failover %s", vm->name,
		    vm->name);
	if (k->host && k->rounds.settings.paused)
		return hv_xasprintf("hvcluster replica resume %s", vm->name);
	if (absent_host(v->c, k))
		return hv_xasprintf("bring %s back", view_node_name(v, absent_host(v->c, k)));
	if (view_copy_has_old_disks(vm))
		return hv_xasprintf("hvcluster replica discard %s, if its old disks are not needed",
				    vm->name);
	if (k->host && !automatic && k->max_loss_s < least_s)
		return hv_xasprintf("hvcluster replica set %s --max-loss %us, or more", vm->name,
				    least_s);
	return view_str("");
}

/* NULL: the VM would fail over by itself. A task or a lock holds it now, but may end with its host. */
static char *why_not_automatic(const struct view *v, const struct vm *vm)
{
	if (!vm->copy->host || ((vm_in_task(vm) || vm->lock) && view_forecast_restarts(v, vm)))
		return NULL;
	return copy_why_waiting(v->c, vm);
}

void view_host_copy(const struct view *v, const struct vm *vm, Hv__ReplicaInfo *i)
{
	const struct host_copy *k = vm->copy;
	_cleanup_free_ char *waiting = why_not_automatic(v, vm);
	_cleanup_free_ char *hindered = k->waits ? NULL : hindrance(v, vm);

	message_set(&i->site, "");
	i->copy_host = view_str(view_node_name(v, k->host));
	i->former_host = view_str(view_node_name(v, k->former.host));
	i->automatic = k->host && !waiting;
	i->loss_ms = copy_has_round(&k->rounds) ? copy_loss_ms(v->c, k, v->now_us) : 0;
	i->lacked_snapshots = k->host ? (uint32_t)vm->snapshots.n_items : 0;
	i->settings->max_loss_s = k->max_loss_s;
	i->text = waiting && !hindered ? hv_xasprintf(PHRASE_NO_FAILOVER "%s", waiting)
				       : view_str(hindered);
	i->codes = CODE_KNOWN | (waiting && !hindered ? CODE_NO_FAILOVER : 0);
	i->remedy = remedy(v, vm, i->automatic);
	for (size_t n = 0; n < k->n_holders; n++)
		if (copy_has_old_disks(&k->holders[n]))
			MESSAGE_APPEND(i, old_disks,
				       hv_xstrdup(view_node_name(v, k->holders[n].node)));
}
