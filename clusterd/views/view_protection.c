/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_protection.h"

#include "clusterd/requests/copy_disks.h"
#include "clusterd/requests/nfs_server.h"
#include "clusterd/views/view_condition.h"
#include "clusterd/views/view_guest.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/controller/members/list_change.h"
#include "resource/controller/vm/restart_need.h"
#include "resource/forecast/protection.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/fitness.h"
#include "resource/state/level.h"
#include "resource/state/record.h"
#include "resource/state/setup.h"
#include "resource/state/vm_memory.h"

#include <ctype.h>
#include <inttypes.h>

enum verdict { NOT_RUNNING, PROTECTED, UNPROTECTED, UNKNOWN };

/* ---- the cluster */

static struct lack quorum_lack(const struct view *v)
{
	bool device = v->list && v->list->device_ms;
	_cleanup_free_ char *text = NULL;

	if (view_may_lose(v, &text))
		return (struct lack){0};
	if (device && v->seen.votes && v->seen.votes->device_has && !v->seen.votes->device_votes)
		return (struct lack){"the witness gives no vote",
				     "check corosync-qnetd there, and corosync-qdevice here"};
	return (struct lack){"the cluster cannot lose another host", "see 'hvcluster quorum'"};
}

/* `s` has the fencing summary. */
static struct lack cluster_lack(const struct view *v, const Hv__StatusResponse *s)
{
	bool device = v->list && v->list->device_ms;
	const struct node *peer = disk_witness_peer(v->c, v->self);
	struct lack lack = view_cluster_condition(v);

	if (!v->current)
		return (struct lack){"this host does not take part in the cluster",
				     "see 'hvcluster quorum'"};
	if (s->fence_hosts < 2)
		return (struct lack){"the cluster has only one host",
				     "add another: 'hvcluster token'"};
	if (site_text(v->c))
		return (struct lack){"the site is shut down", "run 'hvcluster startup'"};
	if (cluster_arm(v->c) != ARMED)
		return (struct lack){"the cluster is disarmed", "run 'hvcluster arm'"};
	if (lack.why)
		return lack;
	if (s->fence_hosts == 2 && peer && peer->away_index)
		return (struct lack){"the other host is away, so none could take the VMs over",
				     "bring it back"};
	if (s->fence_able < 2 && s->fence_hosts == 2 && !device &&
	    *cluster_setting(v->c, DISK_WITNESS))
		return quorum_lack(v).why
			   ? quorum_lack(v)
			   : (struct lack){"the disk witness is not ready, so a watchdog is no "
					   "proof that its host is off",
					   "see 'hvcluster quorum'"};
	if (s->fence_able < 2 && s->fence_hosts == 2 && !device)
		return (struct lack){
		    "with two hosts and no witness a watchdog is no proof that the other host is "
		    "off",
		    "add a witness ('hvcluster quorum device add HOST', or on shared storage "
		    "'hvcluster quorum disk add STORAGE'), a fence device such as the BMC for each "
		    "host ('hvcluster help fence add'), or a third host ('hvcluster token')"};
	lack = quorum_lack(v);
	if (!lack.why && s->fence_by_watchdog && list_distrusts_time(v->c))
		return (struct lack){"a watchdog is no proof while the votes are being changed",
				     "wait until the change has ended"};
	return lack;
}

struct protection_basis view_protection_basis(const struct view *v)
{
	Hv__StatusResponse s = HV__STATUS_RESPONSE__INIT;

	view_fence_summary(v, &s);
	return (struct protection_basis){v, cluster_lack(v, &s), s.fence_able == s.fence_hosts,
					 fitness_checkers(v->c),
					 nfs_served_storage(v->c, NULL) != NULL};
}

/* ---- one VM */

/* Is the VM on a host, and meant to stay up? */
static bool is_up(const struct vm *vm)
{
	return vm->node && (vm->intent == INTENT_STARTED || !vm->managed) &&
	       vm->state != VM_STOPPING && vm->state != VM_RECOVERING && vm->state != VM_FROZEN;
}

/* A host that is apart although corosync sees it has no working clusterd. */
static const char *apart_lack(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	if (n->in_ring || !gate_open(c, GATE_HEARD_OWNER) ||
	    vm_restart_need(c, vm) != RESTART_NEEDS_NOTHING)
		return "is on a host that is apart, so nothing would restart it there";
	return "is on a host that is apart, which restarts it only if clusterd runs there";
}

/* The reasons of a VM's own complete the words "VM web1", but for those of the forecast. */
static struct lack own_lack(const struct cluster *c, const struct vm *vm, const struct node *n,
			    bool fenceable)
{
	if (!vm->managed)
		return (struct lack){"is not managed, so the cluster would not restart it",
				     "set its attribute: 'hvcluster vm set VM managed=on'"};
	if (n->state == NODE_MANAGER_DOWN)
		return (struct lack){apart_lack(c, vm, n),
				     "bring that host back: see 'hvcluster status'"};
	if (node_drill_failures(n) && (!n->n_devices || (n->drill_failures & WAY_DEVICE)) &&
	    (!n->watch.watchdog_ms || n->both_go_on || (n->drill_failures & WAY_WATCHDOG)))
		return (struct lack){"is on a host that has failed its drill",
				     "remove the cause, and repeat 'hvcluster drill'"};
	if (!fenceable)
		return (struct lack){"is on a host that cannot be fenced",
				     "see 'hvcluster fence list'"};
	if (setup_lists(n->setup.uncopied_vms, vm->name))
		return (struct lack){
		    "would fail over without its latest UEFI settings or TPM state",
		    "see 'hvcluster check'"};
	return (struct lack){0};
}

static bool may_be_lun(const struct cluster *c, const char *place)
{
	const struct storage *s = cluster_storage_of(c, place);

	return storage_kind_has(s ? s->kind : storage_kind_at(place), MAY_BE_LUN);
}

static struct lack disks_lack(const struct protection_basis *basis, const struct vm *vm,
			      const struct node *n)
{
	const bool runs_on = view_is_only_cut_from_storage(basis->v, n);
	const struct cluster *c = basis->v->c;

	for (size_t i = 0; (runs_on || basis->hosts_serve_nfs) && i < vm->n_storage; i++) {
		if (vm->media_places & 1U << i)
			continue;
		if (runs_on && !may_be_lun(c, vm->storage[i]))
			return (struct lack){
			    "has a disk that is on no LUN, and its host's fence device only takes "
			    "LUNs away, so it may run twice",
			    "see 'hvcluster check'"};
		if (nfs_serving_host(c, cluster_storage_of(c, vm->storage[i])))
			return (struct lack){"has a disk on NFS that one of the hosts serves",
					     "move its disks to a server outside the cluster"};
	}
	return (struct lack){0};
}

static bool forecast_is_current(const struct view *v, const struct vm *vm)
{
	return v->protection_fresh ||
	       (v->protection_recent && protection_covers(v->protection, vm));
}

bool view_forecast_restarts(const struct view *v, const struct vm *vm)
{
	return is_up(vm) && v->protection && !v->protection_failed && forecast_is_current(v, vm) &&
	       !protection_find(v->protection, vm->name);
}

/* `n` is the VM's host. */
static enum verdict judge(const struct protection_basis *basis, const struct vm *vm,
			  const struct node *n, bool fenceable, struct named_lack *ret)
{
	const struct view *v = basis->v;
	const struct unprotected_vm *found;

	*ret = (struct named_lack){.vm = vm, .lead = ""};
	if (!is_up(vm) || view_vm_is_dead(v, vm))
		return NOT_RUNNING;
	ret->lack = basis->cluster.why ? basis->cluster : own_lack(v->c, vm, n, fenceable);
	if (!ret->lack.why)
		ret->lack = disks_lack(basis, vm, n);
	if (ret->lack.why)
		return UNPROTECTED;
	ret->lack = view_vm_condition(v, n, vm);
	if (ret->lack.why) {
		ret->lead = "is not protected: ";
		return UNPROTECTED;
	}
	found = v->protection ? protection_find(v->protection, vm->name) : NULL;
	if (found) {
		*ret = (struct named_lack){vm, {found->why, found->remedy}, "cannot fail over: "};
		return UNPROTECTED;
	}
	if (v->protection_failed)
		ret->lack = (struct lack){"the forecast has failed",
					  "see 'journalctl -u clusterd' on this host"};
	else if (!forecast_is_current(v, vm))
		ret->lack.why = "the forecast is being worked out";
	else if (!gate_open(v->c, GATE_FITNESS))
		ret->lack = (struct lack){"hosts check definitions only after the upgrade",
					  "finish it: see 'hvcluster upgrade'"};
	else if (fitness_awaited_from(v->c, basis->checkers, vm))
		ret->lack.why = "not every host has checked the VM's definition yet";
	return ret->lack.why ? UNKNOWN : PROTECTED;
}

Hv__VmInfo *view_judged_vm(const struct protection_basis *basis, const struct vm *vm)
{
	static const char *const words[] = {"", "protected", "unprotected", "unknown"};
	const struct node *n = vm->node ? cluster_node(basis->v->c, vm->node) : NULL;
	Hv__VmInfo *info = view_vm_info(basis->v, vm);
	_cleanup_free_ char *snapshots = copy_lacks_snapshots(vm->snapshots.n_items);
	struct named_lack found;

	if (!n)
		return info;
	info->protection =
	    view_str(words[judge(basis, vm, n, view_can_be_fenced(basis->v, n), &found)]);
	info->protection_reason =
	    vm_copy_host(vm) && is_up(vm) && !found.lack.why
		? hv_xasprintf("by its replica on %s, with the loss of up to %u s of writes%s",
			       view_node_name(basis->v, vm->copy->host), vm->copy->max_loss_s,
			       snapshots)
		: view_str(found.lack.why);
	if (vm_copy_host(vm) && vm->copy->rounds.lacking_disks) /* spares the others their XML */
		copy_name_lacking_disks(basis->v->c, vm, &info->protection_reason);
	info->protection_remedy = view_str(found.lack.remedy);
	return info;
}

/* ---- all VMs */

static void add_vms_of(const struct protection_basis *basis, const struct node *n,
		       struct protection_summary *s)
{
	bool fenceable = view_can_be_fenced(basis->v, n);

	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];
		struct named_lack found;
		enum verdict verdict = judge(basis, vm, n, fenceable, &found);

		s->protected += verdict == PROTECTED;
		s->unknown += verdict == UNKNOWN;
		s->unprotected += verdict == UNPROTECTED;
		if (verdict == UNKNOWN)
			s->unknown_lack = found.lack;
		if (verdict != UNPROTECTED || basis->cluster.why)
			continue;
		s->mark += record_hash_bytes(0, vm->uuid, HV_UUID_LEN);
		if (s->n_vms < VIEW_UNPROTECTED_MAX)
			s->vms[s->n_vms++] = found;
	}
}

char *view_lack_text(const struct named_lack *it)
{
	return hv_xasprintf("VM %s %s%s", it->vm->name, it->lead, it->lack.why);
}

/* Takes `fault`. */
static char *with_remedy(char *fault, const char *remedy)
{
	_cleanup_free_ char *taken = fault;

	if (!remedy || !*remedy)
		return steal_ptr(taken);
	if (phrases_is_command(remedy))
		return hv_xasprintf("%s. Try: %s", fault, remedy);
	return hv_xasprintf("%s. %c%s", fault, toupper((unsigned char)*remedy), remedy + 1);
}

static char *summary_text(const struct protection_basis *basis, const struct protection_summary *s)
{
	_cleanup_free_ char *text = NULL;

	if (s->cluster.why)
		return with_remedy(hv_xstrdup(s->cluster.why), s->cluster.remedy);
	if (!basis->all_fenceable)
		return hv_xstrdup("not every host has a watchdog or a fence device that has passed "
				  "its test. See 'hvcluster fence list'");
	if (!s->n_vms)
		return s->unknown
			   ? with_remedy(hv_xstrdup(s->unknown_lack.why), s->unknown_lack.remedy)
			   : NULL;
	text = with_remedy(view_lack_text(&s->vms[0]), s->vms[0].lack.remedy);
	if (s->unprotected == 1)
		return steal_ptr(text);
	return hv_xasprintf("%u VMs are not protected. %s", s->unprotected, text);
}

void view_protection_summary(const struct view *v, struct protection_summary *ret)
{
	struct protection_basis basis = view_protection_basis(v);

	*ret = (struct protection_summary){.cluster = basis.cluster};
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		add_vms_of(&basis, cluster_node_at(v->c, i), ret);
	ret->text = summary_text(&basis, ret);
	ret->pending = ret->unknown && !ret->unprotected && basis.all_fenceable;
}

/* Protection is about running VMs. With none, "protected" would be true only by default. */
static bool all_are_down(const struct cluster *c, const struct protection_summary *all)
{
	for (size_t i = 0; !all->protected && i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->intent == INTENT_STARTED &&
		    (vm->state == VM_BLOCKED || vm->state == VM_FAILED || vm->state == VM_FROZEN))
			return true;
	}
	return false;
}

void view_protection(const struct view *v, struct view_budget *b, Hv__StatusResponse *s)
{
	struct protection_summary all;

	view_protection_summary(v, &all);
	if (!all.text && all_are_down(v->c, &all))
		all.text =
		    hv_xstrdup("none runs, and some that should are down. See 'hvcluster vm list'");
	s->vms_protected = !all.text;
	s->unprotected_reason = view_str(all.text);
	s->protection_pending = all.pending;
	s->protected_total = all.protected;
	s->unprotected_total = all.unprotected;
	s->protection_unknown_total = all.unknown;
	for (const struct named_lack *it = all.vms; it < all.vms + all.n_vms; it++)
		view_add(b, &s->unprotected, &s->n_unprotected,
			 view_unprotected(it->vm->name, view_node_name(v, it->vm->node), it->lack));
	free(all.text);
}

Hv__Unprotected *view_unprotected(const char *vm, const char *node, struct lack lack)
{
	Hv__Unprotected *item = MESSAGE_NEW(unprotected);

	item->vm = view_str(vm);
	item->node = view_str(node);
	item->reason = view_str(lack.why);
	item->remedy = view_str(lack.remedy);
	return item;
}

/* ---- one host */

static bool may_run_vms(const struct node *n)
{
	return n->state == NODE_ONLINE || n->state == NODE_MANAGER_DOWN;
}

static bool has_running_peer(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i) != n && may_run_vms(cluster_node_at(c, i)))
			return true;
	return false;
}

char *view_capacity_text(const struct view *v, const struct node *n)
{
	const struct unprotected_vm *first = NULL;
	uint64_t left_mib = 0;
	size_t left = 0;

	if (!v->protection || !may_run_vms(n) || !has_running_peer(v->c, n))
		return NULL;
	for (size_t i = 0; i < v->protection->n_vms; i++) {
		const struct unprotected_vm *found = &v->protection->vms[i];
		const struct vm *vm =
		    found->lost == n->id ? cluster_vm_by_name(v->c, found->name) : NULL;

		if (!vm || !is_up(vm))
			continue;
		first = first ? first : found;
		left++;
		left_mib += vm_guaranteed_mib(vm);
	}
	if (!first)
		return NULL;
	return hv_xasprintf("if %s fails, the other hosts have no %s for %zu of its VMs (%" PRIu64
			    " MiB; the first is %s)",
			    n->name, first->lacks_room ? "room" : "place", left, left_mib,
			    first->name);
}
