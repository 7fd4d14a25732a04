/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage add, storage remove. */
#include "resource/controller/admin.h"
#include "resource/controller/storage/storage_drain.h"

#include "base/text.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "resource/controller/admin_zone.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/controller/storage/storage_rules.h"
#include "resource/controller/task/carry_stopped.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/lun.h"
#include "resource/state/storage_list.h"

#define HELP "hvcluster help storage add"
#define ALL_STORAGES "hvcluster storage list"

struct answer answer_no_more_storages(void)
{
	return answer_no(HV_LIMIT,
			 CMD("hvcluster storage add NAME PATH") ", for a folder above many of them",
			 "the cluster has the maximum of %u storages", HV_MAX_STORAGE);
}

/* ---- the request by itself */

static struct answer check_hosts(struct cluster *c, const Hv__StorageAdd *cmd)
{
	for (size_t i = 0; i < cmd->n_hosts; i++) {
		if (!node_find_name(c, cmd->hosts[i]))
			return answer_no_node(cmd->hosts[i]);
		for (size_t k = 0; k < i; k++)
			if (strcmp(cmd->hosts[i], cmd->hosts[k]) == 0)
				return answer_no(HV_BAD_INPUT, HELP, "%s is named twice",
						 cmd->hosts[i]);
	}
	return answer_ok(0);
}

static struct answer check_request(struct cluster *c, const Hv__StorageAdd *cmd)
{
	enum storage_kind kind = storage_kind_find(cmd->kind);
	struct answer a;

	if (!hv_name_valid(cmd->name))
		return answer_no(HV_BAD_INPUT, HELP, "that is no name for a storage");
	if (kind == STORAGE_KIND_COUNT)
		return answer_no(HV_BAD_INPUT, HELP, "there is no such kind of storage");
	if (cmd->unmaps && !gate_open(c, GATE_LUN_UNMAP))
		return answer_closed(gate_level(GATE_LUN_UNMAP), gate_what(GATE_LUN_UNMAP));
	if (*cmd->zone && gate_open(c, GATE_ZONES) && !storage_kind_has(kind, CAN_SHARE))
		return answer_no(
		    HV_BAD_INPUT, "hvcluster host set HOST zone=ZONE",
		    "a local storage has no zone: each host's part fails with that host");
	a = storage_rules_check(c, kind, cmd);
	if (a.rc == HV_OK)
		a = admin_check_zone(c, cmd->zone);
	return a.rc == HV_OK ? check_hosts(c, cmd) : a;
}

/* ---- the request against the VMs and the other storages */

static bool has_place_in(const struct vm *vm, const char *folder)
{
	for (size_t i = 0; i < vm->n_storage; i++)
		if (storage_lies_in(vm->storage[i], folder))
			return true;
	return false;
}

/* Would a place of the VM belong to `s`, which is not in the cluster yet? */
static bool would_use(const struct cluster *c, const struct vm *vm, const struct storage *s)
{
	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *now = cluster_storage_of(c, vm->storage[i]);

		if (storage_lies_in(vm->storage[i], s->place) &&
		    (!now || now->automatic || storage_lies_in(s->place, now->place)))
			return true;
	}
	return false;
}

static bool same_source(const struct cluster *c, const struct storage *old, const struct storage *s)
{
	if (old && cluster_lun(c, old->name)) /* a further LUN leaves it the same storage */
		return true;
	return strcmp(old && old->source ? old->source : "", s->source ? s->source : "") == 0;
}

static struct answer refuse_hosts(const struct vm *vm, const struct storage *s, const char *host)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf("hvcluster vm migrate %s %s", vm->name, s->hosts ? s->hosts[0] : "HOST");

	return answer_no(HV_REFUSED, hint,
			 "VM " SUBJECT " is using %s on %s, which is not among the hosts", vm->name,
			 s->place, host);
}

/* Which files a migration carries must not change while it runs. */
static struct answer check_migrations(const struct cluster *c, const struct storage *s)
{
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if ((vm->carry || carry_stopped_runs(vm) ||
		     (vm->target && !storage_kind_has(s->kind, CAN_SHARE))) &&
		    has_place_in(vm, s->place))
			return answer_no(HV_BUSY, "hvcluster status",
					 "VM " SUBJECT " has files in %s, and is migrating",
					 vm->name, s->place);
	}
	return answer_ok(0);
}

/* A storage that `s` would replace, and that two hosts share; NULL: none. */
static const struct storage *shared_within(const struct cluster *c, const struct storage *s)
{
	for (size_t i = 0; i < c->storages.count; i++) {
		const struct storage *old = c->storages.items[i];

		if (old->automatic ? !storage_lies_in(old->place, s->place)
				   : strcmp(old->place, s->place) != 0)
			continue;
		for (size_t a = 0; a < old->n_sights; a++)
			for (size_t b = 0; b < a; b++)
				if (local_is_shared(old, old->sights[a].node, old->sights[b].node))
					return old;
	}
	return NULL;
}

/* Copies and old disks are found by their local storage's folder. */
static struct answer refuse_copied(const struct vm *vm, const struct storage *now)
{
	return answer_no(HV_REFUSED,
			 QUOTED_CMD("hvcluster replica remove") " and 'replica discard' first",
			 "VM " SUBJECT " has a replica or old disks in local storage " SUBJECT,
			 vm->name, now->name);
}

/* `s` would take the place of the local storage `now` for this VM. */
static struct answer check_local_vm(const struct cluster *c, const struct vm *vm,
				    const struct storage *now, const struct storage *s)
{
	const struct node *own = cluster_node(c, fitness_disk_host(vm));
	const struct node *keeper = vm->copy ? cluster_node(c, vm->copy->host) : NULL;

	if (storage_kind_has(s->kind, CAN_SHARE) && !shared_within(c, now))
		return answer_no(HV_REFUSED,
				 SAME_WITH("--local") OR_ELSE QUOTED_CMD(
				     "hvcluster storage remove --force") " first",
				 "VM " SUBJECT " has local disks in storage " SUBJECT
				 ", which would not be local any more",
				 vm->name, now->name);
	if (own && !storage_kind_has(s->kind, CAN_SHARE) && !storage_is_for(s, own->name))
		return refuse_hosts(vm, s, own->name);
	if (vm->copy &&
	    (storage_kind_has(s->kind, CAN_SHARE) || strcmp(s->place, now->place) != 0 ||
	     (keeper && !storage_is_for(s, keeper->name))))
		return refuse_copied(vm, now);
	return answer_ok(0);
}

/* The storage `s` is added or removed. */
static struct answer check_local_vms(const struct cluster *c, const struct storage *s, bool removed)
{
	struct answer a = check_migrations(c, s);

	for (size_t i = 0; gate_open(c, GATE_LOCAL_STAYS) && i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		for (size_t k = 0; a.rc == HV_OK && k < vm->n_storage; k++) {
			const struct storage *now = cluster_storage_of(c, vm->storage[k]);

			if (!now || storage_kind_has(now->kind, CAN_SHARE) ||
			    (vm->media_places & 1U << k) ||
			    !storage_lies_in(vm->storage[k], s->place) ||
			    !storage_lies_in(s->place, now->place))
				continue;
			if (!removed)
				a = check_local_vm(c, vm, now, s);
			else if (vm->copy)
				a = refuse_copied(vm, now);
		}
	}
	return a;
}

static struct answer check_vms(const struct cluster *c, const struct storage *old,
			       const struct storage *s)
{
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];
		const hv_node_id at[] = {vm->node, vm->target};

		if (!same_source(c, old, s) && (vm->node || vm_in_task(vm)) &&
		    has_place_in(vm, s->place)) {
			struct answer a = storage_rules_check_new_source(s, vm);

			if (a.rc != HV_OK)
				return a;
		}
		for (size_t k = 0; k < ARRAY_SIZE(at); k++)
			if (at[k] && !storage_is_for(s, node_name(c, at[k])) && would_use(c, vm, s))
				return refuse_hosts(vm, s, node_name(c, at[k]));
	}
	return check_local_vms(c, s, false);
}

static struct answer check_others(const struct cluster *c, const struct storage *old,
				  const struct storage *s)
{
	const struct storage *named = cluster_storage_by_name(c, s->name);
	const struct storage *shared =
	    !storage_kind_has(s->kind, CAN_SHARE) ? shared_within(c, s) : NULL;

	if (shared)
		return answer_no(HV_REFUSED, SAME_WITHOUT("--local"),
				 "the hosts share %s, so it is not local", shared->place);
	if (named && named != old)
		return answer_no(HV_EXISTS, ALL_STORAGES,
				 "there is a storage " SUBJECT " already, at %s", named->name,
				 named->place);
	if (old && !old->automatic && old != named)
		return answer_no(HV_EXISTS, ALL_STORAGES, "%s is storage " SUBJECT " already",
				 old->place, old->name);
	if (!old && c->storages.count >= HV_MAX_STORAGE)
		return answer_no_more_storages();
	return check_vms(c, old, s);
}

/* ---- the commands */

static struct storage *storage_from(const struct cluster *c, const Hv__StorageAdd *cmd)
{
	struct storage *s = storage_new(cmd->name, storage_kind_find(cmd->kind), cmd->place);

	s->source = *cmd->source ? hv_xstrdup(cmd->source) : NULL;
	s->key = storage_kind_has(s->kind, NEEDS_KEY) ? hv_xstrndup(cmd->key, RBD_KEY_MAX) : NULL;
	s->blocklist = s->key && cmd->blocklist && gate_open(c, GATE_BLOCKLIST);
	s->hosts = cmd->n_hosts ? hv_xcalloc(cmd->n_hosts, sizeof(char *)) : NULL;
	for (; s->n_hosts < cmd->n_hosts; s->n_hosts++)
		s->hosts[s->n_hosts] = hv_xstrdup(cmd->hosts[s->n_hosts]);
	if (gate_open(c, GATE_ZONES))
		text_set_optional(&s->zone, cmd->zone);
	s->look_us = c->now_us + STORAGE_LOOK_US;
	return s;
}

/* The marker is chosen again, which is the way out when the storage has really become another. */
static void keep_sights(const struct cluster *c, const struct storage *old, struct storage *s)
{
	for (size_t i = 0; i < old->n_sights; i++) {
		const struct storage_sight *from = &old->sights[i];
		struct storage_sight *to;

		if (!from->works || !from->marker || !storage_is_for(s, node_name(c, from->node)))
			continue;
		to = storage_sight_make(s, from->node);
		*to = *from;
		to->text = NULL;
		to->address = from->address ? hv_xstrdup(from->address) : NULL;
		to->nfs_server = from->nfs_server ? hv_xstrdup(from->nfs_server) : NULL;
		to->inherited = false;
	}
}

static void add_former(struct storage *s, char *const *sources, size_t count)
{
	for (size_t i = 0; i < count && s->n_former_sources < STORAGE_FORMER_MAX; i++)
		if (rbd_source_valid(sources[i]) &&
		    !texts_have(s->former_sources, s->n_former_sources, sources[i]))
			MESSAGE_APPEND(s, former_sources, hv_xstrdup(sources[i]));
}

/* Hosts know the storage's disks by these (proto/rbd_follow.h). A restore brings them in `cmd`. */
static void keep_sources(const struct storage *old, const Hv__StorageAdd *cmd, struct storage *s)
{
	if (old && old->source && old->users) {
		add_former(s, &old->source, 1);
		add_former(s, old->former_sources, old->n_former_sources);
	}
	add_former(s, cmd->former_sources, cmd->n_former_sources);
}

struct answer admin_storage_add(struct cluster *c, const char *actor, const Hv__StorageAdd *cmd)
{
	struct answer a = check_request(c, cmd);
	struct storage *old, *s;

	if (a.rc != HV_OK)
		return a;
	old = (struct storage *)cluster_storage_by_place(c, cmd->place);
	s = storage_from(c, cmd);
	a = check_others(c, old, s);
	if (a.rc == HV_OK)
		a = storage_rules_check_claims(c, s->name, s);
	if (a.rc == HV_OK && old && strcmp(old->name, s->name) != 0)
		a = storage_drain_check_name(c, old);
	if (a.rc != HV_OK) {
		storage_free(s);
		return a;
	}
	journal_why(c, SEV_NOTICE, "storage", s->name, old ? storage_kind_name(old->kind) : "new",
		    cmd->kind, WHY(ADMIN, .subject = actor));
	if (old && same_source(c, old, s))
		keep_sights(c, old, s);
	if (storage_kind_has(s->kind, NEEDS_KEY) && gate_open(c, GATE_FORMER_SOURCES))
		keep_sources(old, cmd, s);
	if (old && cluster_lun(c, old->name) && gate_open(c, GATE_ARRAYS) &&
	    !text_starts(s->source, old->source)) /* a growth was undone */
		lun_recount_paths(c, cluster_lun(c, old->name));
	if (old)
		storage_delete(c, old);
	lun_storage_added(c, s);
	s->full_size = cmd->full_size && cluster_lun(c, s->name);
	s->unmaps = cmd->unmaps && cluster_lun(c, s->name) && gate_open(c, GATE_LUN_UNMAP);
	hv_assert(storage_index(c, s));
	storages_renew(c);
	c->freed = true;
	return a;
}

static struct answer refuse_used(const struct storage *s)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster storage show %s", s->name);

	return answer_no(HV_REFUSED, hint, "VMs have files in storage " SUBJECT "; %s", s->name,
			 s->automatic ? "it goes by itself with the last of them"
			 : s->key     ? "without it the hosts would lack its key"
			 : s->source  ? "without it they would not be mounted"
				      : "with --force their folders become storages of their own");
}

struct answer admin_storage_remove(struct cluster *c, const char *actor,
				   const Hv__StorageRemove *cmd)
{
	struct storage *s = (struct storage *)cluster_storage_by_name(c, cmd->name);
	struct answer a;

	if (!s)
		return answer_no(HV_NOT_FOUND, ALL_STORAGES, "there is no storage " SUBJECT,
				 hv_name_valid(cmd->name) ? cmd->name : "?");
	if (s == disk_witness_storage(c))
		return answer_no(HV_REFUSED, "hvcluster quorum disk remove",
				 "storage " SUBJECT " is the disk witness", s->name);
	if (s->users && (!cmd->force || s->automatic || s->source))
		return refuse_used(s);
	a = check_local_vms(c, s, true);
	if (a.rc == HV_OK)
		a = storage_rules_check_claims(c, s->name, NULL);
	if (a.rc == HV_OK)
		a = storage_drain_check_name(c, s);
	if (a.rc != HV_OK)
		return a;
	journal_why(c, SEV_NOTICE, "storage", s->name, storage_kind_name(s->kind), "removed",
		    WHY(ADMIN, .subject = actor));
	projects_forget_storage(c, s->name);
	lun_storage_removed(c, s);
	storage_delete(c, s);
	storages_renew(c);
	c->freed = true;
	return answer_ok(0);
}
