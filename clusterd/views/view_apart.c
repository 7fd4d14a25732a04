/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_apart.h"

#include "clusterd/views/view_now.h"

static char *waits_for(const struct node *n, const char *what)
{
	return hv_xasprintf(
	    "%s while %s is apart: bring %s back "
	    "there, or run 'hvcluster fence host %s', which restarts all of its VMs",
	    what, n->name, n->in_ring ? "clusterd" : "corosync and clusterd", n->name);
}

static char *vm_waits_for(const struct node *n, const struct vm *vm, const char *how)
{
	_cleanup_free_ char *what = hv_xasprintf("VM %s %s", vm->name, how);

	return n && node_is_spared(n) ? waits_for(n, what) : NULL;
}

char *view_apart_barrier(const struct cluster *c)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->barrier && node_is_spared(n))
			return waits_for(n, "without a majority of the hosts nothing begins");
	}
	return NULL;
}

/*
 * A guest that its source lacks may have run on there and crashed, which leaves the target's copy older
 * than the disks. So only the source can say that the guest has left, and only the log tells the target.
 * Where the source's probes can say it (fence/departure.h), the wait ends by itself.
 */
char *view_apart_migration(const struct view *v, const struct vm *vm)
{
	const struct node *owner = cluster_node(v->c, vm->node);

	if (!owner || (!vm->target && vm->state != VM_RESUMING && !vm->arriving))
		return NULL;
	if (view_is_stalled(v))
		return hv_xasprintf(
		    "VM %s may stay paused until this host takes part in the cluster "
		    "again, because it was being migrated or resumed",
		    vm->name);
	if (!vm->target)
		return vm_waits_for(
		    owner, vm, "may stay paused, because its host cannot be told to resume it,");
	if (node_is_spared(owner))
		return vm_waits_for(
		    owner, vm,
		    "may stay paused, because only its source knows how its migration has ended,");
	if (!cluster_barrier(v->c))
		return NULL;
	return vm_waits_for(cluster_node(v->c, vm->target), vm,
			    "may stay paused, because the end of its migration cannot be decided,");
}

char *view_apart_copy(const struct cluster *c, const struct vm *vm, hv_node_id copy_on)
{
	return vm_waits_for(
	    cluster_node(c, copy_on), vm,
	    "cannot be started or moved, because its surplus copy is not destroyed");
}

char *view_apart_deadline(const struct node *n, uint64_t now_us)
{
	if (!node_is_spared(n) || !n->apart.hearing || n->deadline_us <= now_us)
		return NULL;
	return hv_xasprintf(
	    "%s is given up in %llu s unless it is back by then, which ends its VMs", n->name,
	    (unsigned long long)((n->deadline_us - now_us) / HV_US_PER_S));
}

char *view_apart_unreached(const struct cluster *c, const Hv__Command *cmd)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (!node_is_spared(n) || !n->owned.count)
			continue;
		if (cmd->body_case == HV__COMMAND__BODY_SITE_SHUTDOWN)
			return hv_xasprintf("%s is apart. Unless clusterd runs there, its guests "
					    "are not shut down, and its watchdog resets it",
					    n->name);
		if (cmd->body_case == HV__COMMAND__BODY_SITE_STARTUP && n->off_order)
			return hv_xasprintf("%s is apart, and still powers off: 'hvcluster host "
					    "power on %s' afterwards",
					    n->name, n->name);
		if (cmd->body_case == HV__COMMAND__BODY_ARM && cmd->arm->disarm &&
		    n->watch.watchdog_ms)
			return hv_xasprintf(
			    "%s is apart and STAYS ARMED: seconds without any network still reset "
			    "it. Shut its guests down before you pull its only cable",
			    n->name);
	}
	return NULL;
}
