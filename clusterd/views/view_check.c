/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd's part of `hvcluster check`: the findings that follow from the replicated state, and the
 * plan of what the hosts are to measure (setup/check/survey.h).
 */
#include "clusterd/requests/underlay.h"
#include "clusterd/views/view_checklist.h"
#include "clusterd/views/view_condition.h"
#include "clusterd/views/cpu_loss.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_protection.h"

#include "base/plural.h"
#include "clusterd/views/view_zone.h"
#include "proto/message.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/controller/fence/nfs_client.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/alert.h"
#include "resource/state/cluster_cpu.h"
#include "resource/state/migration_link.h"
#include "resource/state/vm_memory.h"
#include "resource/state/zone.h"
#include "resource/state/lun.h"

#include <nettle/base16.h>
#include <nettle/memops.h>
#include <nettle/sha2.h>
#include <string.h>

#define UNFIT_NAMED 8	   /* obstacles of one host */
#define RESERVE_BYTES 2048 /* for the finding that says that the list was cut */

struct findings {
	Hv__CheckResponse *response;
	struct view_budget budget;
	bool cut;
};

/* Takes `text` and `fix`. */
static void add(struct findings *all, enum check_code code, const char *node, char *text, char *fix)
{
	Hv__CheckFinding *f = MESSAGE_NEW(check_finding);

	f->code = view_str(check_code_name(code));
	f->node = view_str(node);
	f->text = text;
	f->fix = fix;
	if (!view_add(&all->budget, &all->response->findings, &all->response->n_findings, f))
		all->cut = true;
}

/* A configuration is fixed on its host. The remedy for a certificate names its hosts itself. */
static char *fix_of(const Hv__Condition *it)
{
	if (!setup_condition_has_code(it->code) ||
	    strcmp(it->code, check_code_name(CHECK_CERTIFICATE)) == 0)
		return view_str(it->remedy);
	return hv_xasprintf("on %s: %s", it->node, it->remedy);
}

static void add_conditions(struct findings *all, const struct view *v)
{
	for (struct condition_walk w = {0}; view_next_condition(v, &w);) {
		Hv__CheckFinding *f;

		/* The check's own probes find these, and are more recent. */
		if (strcmp(w.it.code, LINK_DOWN_CODE) == 0 ||
		    strcmp(w.it.code, PING_TIMEOUT_CODE) == 0 ||
		    strcmp(w.it.code, NFS_UNSAFE_CODE) == 0)
			continue;
		f = MESSAGE_NEW(check_finding);
		f->code = view_str(w.it.code);
		f->severity = view_str(condition_is_error(&w.it) ? "error" : "warning");
		f->node = view_str(w.it.node);
		f->text = view_str(w.it.text);
		f->meaning = view_str(strcmp(w.it.unprotects, "none") == 0
					  ? "The host reports this until the cause is gone."
					  : "VMs are not protected until the cause is gone.");
		f->fix = fix_of(&w.it);
		if (!view_add(&all->budget, &all->response->findings, &all->response->n_findings,
			      f))
			all->cut = true;
	}
}

/* The first other host whose latest test of the device failed. */
static const struct node *failed_tester(const struct view *v, const struct node *n,
					const struct fence_device *d)
{
	for (size_t i = 0; i < d->n_paths; i++) {
		const struct node *by = cluster_node(v->c, d->paths[i].node);

		if (by && by != n && by->configured && d->paths[i].rc != HV_OK)
			return by;
	}
	return NULL;
}

static void add_device(struct findings *all, const struct view *v, const struct node *n,
		       const struct fence_device *d)
{
	const struct node *tester = failed_tester(v, n, d);
	enum check_code code = CHECK_FENCE_WRONG;
	char *text;

	if (d->other || d->doubt) {
		text = hv_xasprintf("the fence device %s %s to %s", d->name,
				    d->other ? "belongs" : "may belong",
				    view_node_name(v, d->other ? d->other : d->doubt));
	} else if (d->said == SAID_OFF) {
		text =
		    hv_xasprintf("the fence device %s reported the running host as off", d->name);
	} else if (d->said == SAID_NOTHING || (d->said == SAID_UNKNOWN && !d->tested)) {
		code = CHECK_FENCE_UNVERIFIED;
		text = hv_xasprintf("the fence device %s has never seen the host on", d->name);
	} else if (tester) {
		code = CHECK_FENCE_FAILS;
		text = hv_xasprintf("the latest test of the fence device %s from %s failed",
				    d->name, tester->name);
	} else {
		return;
	}
	add(all, code, n->name, text,
	    hv_xasprintf("check address, login and plug in 'hvcluster fence list %s'; hvcluster "
			 "fence test %s %s",
			 n->name, n->name, d->name));
}

/* Two hosts without a witness fence each other, and only the head start lets one of them win. */
static void add_slow_fence(struct findings *all, const struct view *v, const struct node *n)
{
	const unsigned long long took_ms = n->fence_took_us / HV_US_PER_MS;

	if (!n->n_devices || !disk_witness_peer(v->c, n->id) || v->c->list.device ||
	    disk_witness_storage(v->c) || n->fence_took_us <= v->c->tuning.fence_priority_delay_us)
		return;
	add(all, CHECK_FENCE_SLOW, n->name,
	    hv_xasprintf("its latest fence took %llu ms, which is above fence_priority_delay_ms",
			 took_ms),
	    hv_xasprintf("hvcluster settings set fence_priority_delay_ms=%llu",
			 (took_ms / 1000 + 3) * 1000));
}

static void add_fencing(struct findings *all, const struct view *v, const struct node *n)
{
	bool provable = cluster_watchdog_proves(v->c, n);

	for (size_t i = 0; i < n->n_devices; i++) {
		const struct fence_device *d = n->devices[i];

		add_device(all, v, n, d);
		provable = provable || !d->waited || !cluster_must_see(v->c, n, d->level);
	}
	if (node_drill_failures(n))
		add(all, CHECK_FENCE_FAILS, n->name, hv_xstrdup("the host has failed its drill"),
		    hv_xasprintf("remove the cause, then: hvcluster drill %s --by %s", n->name,
				 node_drill_failures(n) & WAY_DEVICE ? "device" : "watchdog"));
	add_slow_fence(all, v, n);
	if (view_is_only_cut_from_storage(v, n))
		add(all, CHECK_FENCE_STORAGE_ONLY, n->name,
		    hv_xasprintf("%s cuts the host off from a storage, and no device of that level "
				 "switches it off",
				 n->devices[0]->agent),
		    hv_xstrdup("add the host's BMC to the same level; or remove the device and use "
			       "watchdogs, with two hosts by 'hvcluster quorum disk add STORAGE'"));
	if (!provable)
		add(all, CHECK_FENCE_MISSING, n->name,
		    hv_xstrdup(
			"neither a fence device nor a watchdog can prove that the host is off"),
		    hv_xasprintf("hvcluster fence add %s ipmi --agent fence_ipmilan -o ip=BMC -o "
				 "username=USER -o lanplus=1 --secret-file password=FILE",
				 n->name));
}

/* NULL also where a rule or a storage keeps the VM from the host anyway. */
static const char *obstacle_on(const struct view *v, const struct vm *vm, const struct node *n)
{
	const char *obstacle = vm->fitness.n_unfit ? vm_verdict(vm, n) : NULL;

	if (vm_is_replica_copy(vm) && !vm->replica->whole)
		return NULL; /* its disks do not exist yet */
	if (obstacle && local_place(v->c, vm) && fitness_lacks_disk(v->c, vm, n) &&
	    vm_copy_host(vm) != n->id)
		return NULL; /* its disks are on another host, as they should be */
	return obstacle && *obstacle && !rule_excludes(vm, n->id) &&
		       !storage_lacking(v->c, vm, n, NULL)
		   ? obstacle
		   : NULL;
}

static char *unfit_fix(const struct view *v, const struct node *n, const char *vm)
{
	const struct vm *unfit = cluster_vm_by_name(v->c, vm);
	bool of_cpu = vm_verdict_has(unfit, n, CODE_CPU);

	if (of_cpu && vm_is_replica_copy(unfit))
		return hv_xasprintf(
		    "at the VM's own site: hvcluster vm set %s cpu_model=host-model", vm);
	if (of_cpu)
		return hv_xasprintf(
		    "hvcluster vm set %s cpu_model=cluster; it applies at the next start", vm);
	return hv_xasprintf("provide it on %s, change the VM (hvcluster vm edit %s), or keep it "
			    "off the host (hvcluster rule add NAME ban %s %s)",
			    n->name, vm, vm, n->name);
}

/* VMs with the same obstacle share a finding; the last one stands for all further obstacles. */
static void add_unfit(struct findings *all, const struct view *v, const struct node *n)
{
	struct {
		const char *vm, *obstacle;
		size_t more;
	} found[UNFIT_NAMED];
	size_t count = 0;

	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		const char *obstacle = obstacle_on(v, vm, n);
		size_t at = 0;

		if (!obstacle)
			continue;
		while (at < count && at < UNFIT_NAMED - 1 &&
		       strcmp(found[at].obstacle, obstacle) != 0)
			at++;
		if (at < count)
			found[at].more++;
		else
			found[count++] = (typeof(*found)){vm->name, obstacle, 0};
	}
	for (size_t i = 0; i < count; i++)
		add(all, CHECK_HOST_UNFIT, n->name,
		    found[i].more ? hv_xasprintf("the host cannot start VM %s (%s) and %zu more",
						 found[i].vm, found[i].obstacle, found[i].more)
				  : hv_xasprintf("the host cannot start VM %s: %s", found[i].vm,
						 found[i].obstacle),
		    unfit_fix(v, n, found[i].vm));
}

/* Why the host takes no VMs although no administrator has drained it; NULL: it takes them. */
static char *not_ready(const struct node *n)
{
	if (n->state != NODE_ONLINE)
		return hv_xasprintf("the host is %s", node_state_name(n->state));
	if (n->quarantined)
		return hv_xstrdup("the host is in quarantine");
	if (n->log_lost_us)
		return hv_xstrdup("the host cannot write the cluster's log");
	if (n->nfs_held)
		return hv_xstrdup("the release of the host's former NFS locks has not ended");
	return n->hypervisor_ok ? NULL : hv_xstrdup("libvirt does not answer");
}

static void add_node(struct findings *all, const struct view *v, const struct node *n)
{
	char *state = not_ready(n), *capacity = view_capacity_text(v, n);

	if (state)
		add(all, CHECK_HOST_NOT_READY, n->name, state,
		    hv_xasprintf("hvcluster host show %s; on %s: systemctl status corosync "
				 "clusterd libvirtd",
				 n->name, n->name));
	if (capacity)
		add(all, CHECK_MEMORY, n->name, capacity,
		    hv_xasprintf("the remedy for each VM: hvcluster what-if lose %s", n->name));
	if (n->state != NODE_ONLINE)
		return;
	add_unfit(all, v, n);
	if (all->response->plan->n_nodes > 1)
		add_fencing(all, v, n);
}

static void add_cluster(struct findings *all, const struct view *v)
{
	if (!v->current)
		add(all, CHECK_NO_QUORUM, view_node_name(v, v->self),
		    view_str(v->local_reason ? v->local_reason : hv_rc_text(HV_NO_QUORUM)),
		    hv_xstrdup("hvcluster quorum"));
	if (site_text(v->c))
		add(all, CHECK_DISARMED, "", hv_xstrdup(site_text(v->c)),
		    hv_xstrdup("hvcluster startup"));
	if (cluster_arm(v->c) != ARMED)
		add(all, CHECK_DISARMED, "", hv_xstrdup("the cluster is disarmed"),
		    hv_xstrdup("hvcluster arm"));
	if (!cluster_migration_tls(v->c))
		add(all, CHECK_TLS_OFF, "", hv_xstrdup("live migrations are not encrypted"),
		    hv_xstrdup("hvcluster settings set migration_tls required"));
	if (v->list && v->list->minority_rules)
		add(all, CHECK_MINORITY, "",
		    hv_xstrdup("corosync.conf lets fewer than half of the hosts have the quorum"),
		    hv_xstrdup(
			"take last_man_standing and allow_downscale out of corosync.conf, and "
			"give a quorum device the algorithm ffsplit"));
	if (!all->response->join_servers && all->response->plan->n_nodes > 1)
		add(all, CHECK_INCOMPLETE, "",
		    hv_xstrdup("only this host has measured: a cluster that was made by hand does "
			       "not answer checks before its first token"),
		    hv_xstrdup("on the host that has the CA: hvcluster token"));
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		if (cluster_node_at(v->c, i)->configured)
			add_node(all, v, cluster_node_at(v->c, i));
}

/* An inactive host and a disarmed cluster have findings of their own. */
static void add_protection(struct findings *all, const struct view *v)
{
	struct protection_summary s;

	view_protection_summary(v, &s);
	free(s.text);
	if (s.cluster.why && s.unprotected && v->current && cluster_arm(v->c) == ARMED)
		add(all, CHECK_UNPROTECTED, "",
		    hv_xasprintf("no VM is protected: %s", s.cluster.why),
		    view_str(s.cluster.remedy));
	for (const struct named_lack *it = s.vms; it < s.vms + s.n_vms; it++)
		add(all, CHECK_UNPROTECTED, view_node_name(v, it->vm->node), view_lack_text(it),
		    view_str(it->lack.remedy));
	if (s.n_vms && s.unprotected > s.n_vms)
		add(all, CHECK_UNPROTECTED, "",
		    hv_xasprintf("%zu more VMs are not protected", s.unprotected - s.n_vms),
		    hv_xstrdup("hvcluster vm list"));
	if (s.unknown)
		add(all, CHECK_INCOMPLETE, "",
		    hv_xasprintf("the protection of %u VM%s is not known: %s", s.unknown,
				 plural(s.unknown), s.unknown_lack.why),
		    hv_xstrdup(s.unknown_lack.remedy ? s.unknown_lack.remedy
						     : "in a moment: hvcluster status"));
}

static void add_zones(struct findings *all, const struct view *v)
{
	for (const char *name = NULL; (name = zone_after(v->c, name));) {
		_cleanup_message_ Hv__ZoneInfo *zone = view_zone(v, name, true);

		for (size_t i = 0; i < zone->n_lacks; i++)
			add(all, CHECK_ZONE, "", view_zone_lack_text(zone, zone->lacks[i]),
			    view_str(zone->lacks[i]->remedy));
	}
}

static void add_processors(struct findings *all, const struct view *v)
{
	struct cpu_loss losses[CPU_LOSS_KINDS];
	size_t count = cpu_loss_survey(v->c, losses);
	char vendors[HV_TEXT_MAX];

	if (cluster_cpu_vendors(v->c, vendors))
		add(all, CHECK_CPU_VENDORS, "",
		    hv_xasprintf("the hosts have processors of several vendors: %s", vendors),
		    hv_xstrdup("keep room for a drain on each vendor's hosts (hvcluster cpu), or: "
			       "hvcluster vm set VM live_migration=off"));
	for (const struct cpu_loss *it = losses; it < losses + count; it++)
		add(all, CHECK_CPU_OUTDATED, "",
		    hv_xasprintf("the CPU of %zu VM%s (%s%s) is outdated: %s", it->count,
				 plural(it->count), it->vms,
				 it->count > CPU_LOSS_NAMED ? ",..." : "", it->why),
		    hv_xasprintf(
			"hvcluster vm set %s cpu_model=cluster; it applies at the next start",
			it->vms));
}

static void add_full_storage(struct findings *all, const struct view *v)
{
	for (size_t i = 0; i < cluster_storage_count(v->c); i++) {
		const struct storage *s = cluster_storage_at(v->c, i);

		if (s->nearly_full)
			add(all, CHECK_STORAGE_FULL, "",
			    hv_xasprintf("storage %s (%s) is nearly full", s->name, s->place),
			    hv_xasprintf("grow it, or delete snapshots and unneeded files: "
					 "hvcluster storage show %s",
					 s->name));
	}
}

/* The probes of a check have no key, so the hosts' regular looks count. */
static void add_failing_pools(struct findings *all, const struct view *v)
{
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		for (size_t k = 0; node_is_member(n) && k < n->n_bad_storage; k++) {
			const struct storage_fault *f = &n->bad_storage[k];

			if (storage_at_has(f->path, NEEDS_KEY))
				add(all, f->hangs ? CHECK_STORAGE_HANGS : CHECK_STORAGE_MISSING,
				    n->name,
				    hv_xasprintf("%s cannot be used on %s: %s", f->path, n->name,
						 f->text),
				    hv_xstrdup("ceph health detail"));
		}
	}
}

/* Automatic storages with the same obstacle share a finding: each VM may have one. */
static void add_nfs_leases(struct findings *all, const struct view *v, const struct node *n)
{
	const struct nfs_obstacle *told = NULL;

	for (size_t i = 0; i < cluster_storage_count(v->c); i++) {
		const struct storage *s = cluster_storage_at(v->c, i);
		const struct storage_sight *mount = nfs_mount_of(s, n->id);
		const struct nfs_obstacle *obstacle = mount ? nfs_obstacle(v->c, n, s, 0) : NULL;

		if (!obstacle || (obstacle == told && s->automatic))
			continue;
		told = obstacle;
		add(all, CHECK_NFS_LEASE, n->name,
		    hv_xasprintf("the host's locks on %s would outlast it by about %u s: %s",
				 s->place, nfs_lease_s(mount), obstacle->why),
		    view_str(obstacle->remedy));
	}
}

static bool locks_are_released(const struct view *v, const struct storage *s)
{
	bool any = false;

	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		if (n->state != NODE_ONLINE || !nfs_mount_of(s, n->id))
			continue;
		if (nfs_obstacle(v->c, n, s, 0))
			return false;
		any = true;
	}
	return any;
}

static void list_lock_releases(const struct view *v, Hv__CheckResponse *check)
{
	for (size_t i = 0; i < cluster_storage_count(v->c); i++) {
		const struct storage *s = cluster_storage_at(v->c, i);

		if (check->n_nfs_lock_release < CHECK_STORAGE_MAX && locks_are_released(v, s))
			MESSAGE_APPEND(check, nfs_lock_release, view_str(s->name));
	}
}

/* ---- the plan */

static bool is_overcommitted(const struct cluster *c, const struct node *n)
{
	uint64_t above_floors_mib = 0;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (vm->node == n->id && vm_ceiling_mib(vm) > vm_guaranteed_mib(vm))
			above_floors_mib += vm_ceiling_mib(vm) - vm_guaranteed_mib(vm);
	}
	return above_floors_mib && n->mem_used_mib + above_floors_mib > n->mem_mib;
}

static void plan_nodes(const struct view *v, Hv__CheckPlan *plan)
{
	plan->self = HV_MAX_NODES;
	plan->tunnel_mtu = underlay_guest_mtu(v->c);
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);
		const char *address = plan->tls ? n->setup.tls_address : n->setup.tcp_address;
		_cleanup_free_ char *tunnel = underlay_address(v->c, v->list, n->id);
		Hv__CheckNode *node;

		if (!n->configured)
			continue;
		if (n->id == v->self)
			plan->self = (uint32_t)plan->n_nodes;
		node = MESSAGE_NEW(check_node);
		node->name = view_str(n->name);
		node->id = n->id;
		node->up = n->state == NODE_ONLINE || n->state == NODE_JOINING ||
			   n->state == NODE_MANAGER_DOWN;
		node->libvirt_address = view_str(address && !*address ? n->name : address);
		node->migration_address = migration_address(v->c, n->id, n->id);
		node->own_network = node->migration_address != NULL;
		if (!node->migration_address)
			node->migration_address = view_str(n->setup.memory_address);
		node->tunnel_address = view_str(tunnel);
		node->overcommitted = is_overcommitted(v->c, n);
		MESSAGE_APPEND(plan, nodes, node);
	}
}

static bool planned(const Hv__CheckPlan *plan, const char *path)
{
	for (size_t i = plan->n_storage; i > 0; i--)
		if (strcmp(plan->storage[i - 1]->path, path) == 0)
			return true;
	return false;
}

/* False: the plan is full. */
static bool plan_place(const struct view *v, const char *place, const char *vm, Hv__CheckPlan *plan)
{
	const struct storage *s = cluster_storage_of(v->c, place);
	Hv__CheckStorage *storage;

	if (storage_at_has(place, NEEDS_KEY) || (s && !storage_kind_has(s->kind, CAN_SHARE)) ||
	    planned(plan, place))
		return true;
	/* The markers of all hosts would queue for the lock. cli/lun/check.c judges it. */
	if (s && cluster_lun(v->c, s->name))
		return true;
	if (plan->n_storage == CHECK_STORAGE_MAX)
		return false;
	storage = MESSAGE_NEW(check_storage);
	storage->path = view_str(place);
	storage->vm = view_str(vm);
	for (size_t i = 0; s && i < plan->n_nodes; i++)
		if (!storage_is_for(s, plan->nodes[i]->name))
			storage->excluded |= 1U << i;
	MESSAGE_APPEND(plan, storage, storage);
	return true;
}

/* False: there is more storage than a plan holds. */
static bool plan_storage(const struct view *v, Hv__CheckPlan *plan)
{
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		for (size_t k = 0; k < vm->n_storage; k++)
			if (!plan_place(v, vm->storage[k], vm->name, plan))
				return false;
	}
	for (size_t i = 0; i < cluster_storage_count(v->c); i++)
		if (!plan_place(v, cluster_storage_at(v->c, i)->place, "", plan))
			return false;
	return true;
}

/* Is there an unused, unexpired token with this hash of its secret? */
static bool token_valid(const struct view *v, const ProtobufCBinaryData *hash)
{
	const struct host_list *list = cluster_host_list(v->c);
	char hex[BASE16_ENCODE_LENGTH(SHA256_DIGEST_SIZE)];

	if (hash->len != SHA256_DIGEST_SIZE || !v->current)
		return false;
	base16_encode_update(hex, hash->len, hash->data);
	for (size_t i = 0; i < list->n_tokens; i++) {
		const struct join_token *t = &list->tokens[i];

		if (!t->key && t->until_us > v->now_us && strlen(t->secret) == sizeof(hex) &&
		    memeql_sec(t->secret, hex, sizeof(hex)))
			return true;
	}
	return false;
}

static void judge_receivers(const struct alerts *all, Hv__CheckResponse *check)
{
	check->no_receivers = !all->n_programs;
	check->receivers_fail = all->n_programs > 0;
	for (size_t i = 0; i < all->n_programs; i++)
		if (all->programs[i].sender && !all->programs[i].problem)
			check->receivers_fail = false;
}

enum hv_rc view_check(const struct view *v, const Hv__CheckRequest *req, Hv__ControlResponse *r)
{
	Hv__CheckResponse *check = MESSAGE_NEW(check_response);
	struct findings all = {.response = check};
	bool all_storage;

	r->body_case = HV__CONTROL_RESPONSE__BODY_CHECK;
	r->check = check;
	check->cluster = view_str(v->cluster_name);
	check->join_servers = cluster_host_list(v->c)->base != NULL;
	check->token_valid = req && token_valid(v, &req->secret_hash);
	check->plan = MESSAGE_NEW(check_plan);
	check->plan->tls = cluster_migration_tls(v->c);
	plan_nodes(v, check->plan);
	for (size_t i = 0; i < cluster_vm_count(v->c) && !(req && req->without_storage); i++)
		check->snapshot_files |= cluster_vm_at(v->c, i)->snapshots.n_files > 0;
	all_storage = (req && req->without_storage) || plan_storage(v, check->plan);
	judge_receivers(cluster_alerts(v->c), check);
	list_lock_releases(v, check);
	check->backup_targets = cluster_backup_target_count(v->c) && !(req && req->without_storage);
	if (!(req && req->without_storage))
		view_open_steps(v, check);
	all.budget.left = VIEW_BYTES - RESERVE_BYTES - hv__check_response__get_packed_size(check);
	if (!all_storage)
		add(&all, CHECK_INCOMPLETE, "",
		    hv_xasprintf("only the first %d folders and devices were checked",
				 CHECK_STORAGE_MAX),
		    hv_xstrdup("hvcluster check PATH..."));
	add_cluster(&all, v);
	add_conditions(&all, v);
	add_full_storage(&all, v);
	add_failing_pools(&all, v);
	add_protection(&all, v);
	add_zones(&all, v);
	add_processors(&all, v);
	for (size_t i = 0; check->plan->n_nodes > 1 && i < cluster_node_count(v->c); i++)
		if (cluster_node_at(v->c, i)->state == NODE_ONLINE)
			add_nfs_leases(&all, v, cluster_node_at(v->c, i));
	all.budget.left = RESERVE_BYTES;
	if (all.cut)
		add(&all, CHECK_INCOMPLETE, "",
		    hv_xstrdup("there are more findings than fit in a report"),
		    hv_xstrdup("fix these, then: hvcluster check"));
	return HV_OK;
}
