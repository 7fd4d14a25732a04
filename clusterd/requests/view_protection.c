/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Would the VMs of any one host start elsewhere by themselves if that host failed now? */
#include "clusterd/requests/view_items.h"

#include "clusterd/requests/kept_cache.h"
#include "hypervisor/definition/places.h"
#include "resource/controller/list_change.h"
#include "resource/placement/storage.h"
#include "resource/state/setup.h"

static bool is_place_of(const struct kept *k, const char *place)
{
	_cleanup_free_ char *own = kept_place(k);

	return own && strcmp(own, place) == 0;
}

/* Files that a VM only reads may have been copied to each host's own folder, but not its disks. */
static bool has_local_disk(const struct view *v, const struct vm *vm, const char *place)
{
	const struct storage *s = cluster_storage_of(v->c, place);
	const struct kept_list *kept;

	if (!s || !v->kept || storage_standing(s, cluster_node(v->c, vm->node)) != STANDING_LOCAL)
		return false;
	kept = kept_cache_read(v->kept, v->c, vm);
	for (const struct kept *k = kept->at; k < kept->at + kept->count; k++)
		if (k->kind == KEPT_DISK && k->use != KEPT_READ_ONLY && is_place_of(k, place))
			return true;
	return false;
}

const char *view_storage_lacking(const struct view *v, const struct vm *vm, const struct node *n)
{
	struct vm stopped = *vm;

	stopped.node = 0; /* a start does without a medium */
	for (size_t i = 0; i < vm->n_storage; i++)
		if (!(vm->media_places & 1U << i) && has_local_disk(v, vm, vm->storage[i]))
			return vm->storage[i];
	return storage_lacking(v->c, &stopped, n, NULL);
}

/* A place that the other hosts lack; NULL: one of them has all that the VM needs. */
static const char *ties_to_host(const struct view *v, const struct vm *vm)
{
	const char *place = NULL;

	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		if (n->id == vm->node || n->state != NODE_ONLINE)
			continue;
		place = view_storage_lacking(v, vm, n);
		if (!place)
			break;
	}
	return place;
}

/* NULL: each VM that runs has all that it keeps on another host, too. */
static char *missing_storage(const struct view *v)
{
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		const char *place = vm->node && vm->intent == INTENT_STARTED && vm->managed
					? ties_to_host(v, vm)
					: NULL;

		if (place)
			return hv_xasprintf(
			    "VM %s cannot fail over, because no other host has all of its "
			    "storage (%s). See 'hvcluster storage list'",
			    vm->name, place);
		if (vm->node &&
		    setup_lists(cluster_node(v->c, vm->node)->setup.uncopied_vms, vm->name))
			return hv_xasprintf(
			    "VM %s would fail over without its latest UEFI settings or TPM "
			    "state. See 'hvcluster check'",
			    vm->name);
	}
	return NULL;
}

/* NULL: nothing is missing. */
static const char *missing(const struct view *v, const Hv__StatusResponse *s)
{
	bool device = v->list && v->list->device_ms;
	bool silent = device && v->votes && v->votes->device_has && !v->votes->device_votes;
	bool can_fence = s->fence_able == s->fence_hosts;

	if (!s->active)
		return "this host does not take part in the cluster";
	if (s->fence_hosts < 2)
		return "the cluster has only one host. Add another: 'hvcluster token'";
	if (cluster_arm(v->c) != ARMED)
		return "the cluster is disarmed. Run 'hvcluster arm'";
	if (!can_fence && s->fence_hosts == 2 && !device)
		return "with two hosts and no witness a watchdog is no proof that the other host "
		       "is off. Add a witness ('hvcluster quorum device add HOST'), a fence device "
		       "such as the BMC for each host ('hvcluster help fence add'), or a third "
		       "host ('hvcluster token')";
	if (!s->may_lose && silent)
		return "the witness gives no vote. Check corosync-qnetd there, and "
		       "corosync-qdevice here";
	if (!s->may_lose)
		return "the cluster cannot lose another host. See 'hvcluster quorum'";
	if (!can_fence)
		return "not every host has a watchdog or a fence device that has passed its test. "
		       "See 'hvcluster fence list'";
	if (s->fence_by_watchdog && list_distrusts_time(v->c))
		return "a watchdog is no proof while the votes are being changed";
	return NULL;
}

void view_protection(const struct view *v, Hv__StatusResponse *s)
{
	const char *general = missing(v, s);
	_cleanup_free_ char *why = general ? hv_xstrdup(general) : missing_storage(v);

	s->vms_protected = !why;
	s->unprotected_reason = view_str(why);
}
