/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/need_storages.h"

#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/places.h"
#include "proto/message.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"
#include "resource/state/roll.h"

#include <string.h>

/* NULL: it is on none. */
static const struct storage *storage_of_file(const struct cluster *c, const Hv__NeedQuestion *q,
					     size_t i)
{
	const Hv__KeptFile *attached = i < q->n_files ? NULL : q->attached[i - q->n_files];
	struct kept k = {.path = attached ? attached->path : q->files[i],
			 .pool = attached ? attached->pool : (char *)""};
	_cleanup_free_ char *place = NULL;

	k.device = !storage_at_has(k.path, CAN_FOLDERS);
	place = kept_place(&k);
	return place ? cluster_storage_of(c, place) : NULL;
}

static bool has_now(const struct storage *s, const struct node *n)
{
	return storage_standing_usable(storage_standing(s, n));
}

static bool is_local(const struct storage *s, const struct node *n)
{
	return storage_standing(s, n) == STANDING_LOCAL;
}

/* False: the host is excluded, or has never shown what others share. */
static bool is_meant_for(const struct storage *s, const struct node *n)
{
	const struct storage_sight *sight = storage_sight(s, n->id);

	return storage_is_for(s, n->name) && (!s->marker || !sight || sight->had || has_now(s, n));
}

/* ---- the host */

static bool has_files(const struct cluster *c, const Hv__NeedQuestion *q, const struct node *n)
{
	for (size_t i = 0; i < q->n_files + q->n_attached; i++) {
		const struct storage *s = storage_of_file(c, q, i);

		if (!s || !has_now(s, n) || is_local(s, n))
			return false;
	}
	return true;
}

const struct node *need_storages_host(const struct cluster *c, const Hv__NeedQuestion *q,
				      const struct node *self)
{
	const struct node *best = has_files(c, q, self) ? self : NULL;

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->state == NODE_ONLINE && has_files(c, q, n) &&
		    (!best || storage_count_lacking(c, n) < storage_count_lacking(c, best)))
			best = n;
	}
	return best ? best : self;
}

/* ---- the storages that it lacks */

/* The hosts that may have the question's files. */
struct hosts {
	const struct node *at[HV_MAX_NODES];
	size_t count;
};

static bool may_have_a_file(const struct cluster *c, const Hv__NeedQuestion *q,
			    const struct node *host, const struct node *n)
{
	bool any_storage = false;

	for (size_t i = 0; i < q->n_files + q->n_attached; i++) {
		const struct storage *s = storage_of_file(c, q, i);

		if (s && (is_local(s, host) ? n == host : is_meant_for(s, n)))
			return true;
		any_storage |= s != NULL;
	}
	return !any_storage;
}

static bool is_doubt(const struct storage *s, const struct node *host, const struct hosts *hosts)
{
	bool local = is_local(s, host);

	if (storage_kind_has(s->kind, CAN_SNAPSHOT) || (has_now(s, host) && !local))
		return false;
	for (size_t i = 0; i < hosts->count; i++)
		if (is_meant_for(s, hosts->at[i]) && !(local && hosts->at[i] == host))
			return true;
	return false;
}

/* A host that could answer for all shared storages; NULL: there is none. */
static const struct node *host_with_all(const struct cluster *c, const struct node *host,
					const struct hosts *hosts)
{
	for (size_t i = 0; i < hosts->count; i++) {
		bool all = hosts->at[i] != host;

		for (size_t k = 0; all && k < cluster_storage_count(c); k++) {
			const struct storage *s = cluster_storage_at(c, k);

			all = is_meant_for(s, hosts->at[i]) ||
			      !(is_doubt(s, host, hosts) || (s->marker && has_now(s, host)));
		}
		if (all)
			return hosts->at[i];
	}
	return NULL;
}

/* A host that misses a link of a chain would take the chain for ended. */
static bool can_answer(const struct cluster *c, const struct storage *own, const struct node *n)
{
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (s->marker && !storage_kind_has(s->kind, CAN_SNAPSHOT) && is_meant_for(s, n) &&
		    !has_now(s, n))
			return false;
	}
	return n->state == NODE_ONLINE && has_now(own, n);
}

static void add_disk_hosts(const struct cluster *c, const struct storage *s,
			   const struct node *host, Hv__LackedStorage *lacked)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);
		Hv__DiskHost *other;

		if (n == host || !n->configured || !is_meant_for(s, n))
			continue;
		other = MESSAGE_NEW(disk_host);
		other->id = n->id;
		other->able = can_answer(c, s, n);
		message_set(&other->name, n->name);
		MESSAGE_APPEND(lacked, hosts, other);
	}
}

static Hv__LackedStorage *lacked_of(const struct cluster *c, const struct storage *s,
				    const struct node *host, const struct node *better)
{
	Hv__LackedStorage *lacked = MESSAGE_NEW(lacked_storage);
	const struct node *awaited = is_meant_for(s, host) ? host : better;
	bool local = is_local(s, host) || !storage_kind_has(s->kind, CAN_SHARE);

	message_set(&lacked->place, s->place);
	if (!local && better && better->state == NODE_ONLINE && has_now(s, better)) {
		lacked->way_out =
		    hv_xasprintf("%s can tell, so migrate the VM there if it runs", better->name);
	} else if (!local && awaited) {
		lacked->way_out =
		    hv_xasprintf("try again when %s has it ('hvcluster storage show %s'), or take "
				 "that VM out of the cluster",
				 awaited->name, s->name);
	} else {
		lacked->trusts_vm_folders = true;
		add_disk_hosts(c, s, host, lacked);
		message_set(&lacked->way_out, "name that disk's base in its VM's definition, or "
					      "say with <backingStore/> that it has none");
	}
	return lacked;
}

/* A disk on local storage can lie only on files that its own host has. */
static bool may_have_users(const struct cluster *c, const struct storage *s,
			   const struct hosts *hosts)
{
	for (size_t i = 0; !storage_kind_has(s->kind, CAN_SHARE) && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		bool there = !fitness_disk_host(vm) || vm->target;

		for (size_t k = 0; k < hosts->count; k++)
			there |= hosts->at[k]->id == fitness_disk_host(vm);
		for (size_t k = 0; there && k < vm->n_storage; k++)
			if (storage_lies_in(vm->storage[k], s->place))
				return true;
	}
	return storage_kind_has(s->kind, CAN_SHARE);
}

void need_storages_add(const struct cluster *c, Hv__NeedQuestion *q, const struct node *host)
{
	struct hosts hosts = {0};
	const struct node *better;

	for (size_t i = 0; i < cluster_node_count(c) && hosts.count < HV_MAX_NODES; i++)
		if (may_have_a_file(c, q, host, cluster_node_at(c, i)))
			hosts.at[hosts.count++] = cluster_node_at(c, i);
	better = host_with_all(c, host, &hosts);
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (has_now(s, host) || storage_standing(s, host) == STANDING_WAITING)
			MESSAGE_APPEND(q, places, hv_xstrdup(s->place));
		if (is_doubt(s, host, &hosts) && (has_now(s, host) || may_have_users(c, s, &hosts)))
			MESSAGE_APPEND(q, lacked, lacked_of(c, s, host, better));
	}
}

/* A drill deletes only the empty disk that it has just made, so an unseen disk is no doubt. */
void need_storages_add_for(const struct cluster *c, const struct vm *vm, Hv__NeedQuestion *q,
			   const struct node *host)
{
	const struct drill *d = &cluster_roll(c)->drill;

	for (const struct drill_vm *it = d->vms; it < d->vms + d->n_vms; it++)
		if (it->made && it->deleting && strcmp(it->uuid, vm->uuid) == 0)
			return;
	need_storages_add(c, q, host);
}

/* ---- before a command */

/* As vm-files judges it: a disk in a VM's own folder lies on nothing that its definition does not name. */
static char *unseen_disk(const struct cluster *c, const struct vm *other)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	if (!vm_xml(other, &xml, &len, &why))
		return NULL;
	kept_read(xml, len, &kept);
	for (const struct kept *k = kept.at; k < kept.at + kept.count; k++) {
		_cleanup_free_ char *folder = *k->path == '/' ? path_parent(k->path) : NULL;

		if (folder && k->kind == KEPT_DISK && !k->raw && !k->base_named &&
		    local_path(c, k->path) && !storage_is_vm_folder(folder))
			return hv_xstrdup(k->path);
	}
	return NULL;
}

char *need_storages_warning(const struct cluster *c, const struct vm *vm, const char *then)
{
	for (size_t i = 0; !local_place(c, vm) && i < cluster_vm_count(c); i++) {
		const struct vm *other = cluster_vm_at(c, i);
		const struct node *n =
		    local_place(c, other) ? cluster_node(c, fitness_disk_host(other)) : NULL;
		_cleanup_free_ char *disk = n && !node_is_member(n) ? unseen_disk(c, other) : NULL;

		if (disk)
			return hv_xasprintf("%s is away, and %.200s of VM %s there may lie on this "
					    "VM's files. Until it is back, %s",
					    n->name, disk, other->name, then);
	}
	return NULL;
}
