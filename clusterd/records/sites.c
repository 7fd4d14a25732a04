/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/records/sites.h"

#include "base/text.h"
#include "proto/host_copy.h"
#include "proto/message.h"
#include "proto/volume_name.h"
#include "resource/controller/vm/vm_record.h"
#include "resource/placement/fitness.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

const struct storage *storage_of_site(const struct cluster *c, const char *site)
{
	_cleanup_free_ char *place = *site != '/'		  ? volume_name_place(site)
				     : storage_is_vm_folder(site) ? path_parent(site)
								  : NULL;
	const struct storage *s = *site == '/' ? cluster_storage_by_place(c, site) : NULL;

	return s ? s : cluster_storage_of(c, place ? place : site);
}

bool storage_takes_records(const struct storage *s)
{
	return s && storage_kind_has(s->kind, CAN_SMALL_FILES) &&
	       storage_kind_takes_volumes(s->kind, s->source && *s->source);
}

bool storage_shares_records(const struct storage *s)
{
	return storage_kind_has(s->kind, CAN_SHARE) && (s->marker || *s->place != '/');
}

/* ---- hosts */

/* The host that works on the VM writes, so that it knows when its next job may begin. */
static bool is_writer(const struct cluster *c, const struct vm *vm, const struct storage *s,
		      hv_node_id self)
{
	hv_node_id worker = vm->node || !vm->task ? vm->node : vm->task->node, caretaker;

	if (!storage_shares_records(s))
		return fitness_disk_host(vm) ? fitness_disk_host(vm) == self
					     : storage_is_for(s, node_name(c, self));
	if (storage_works_on(s, cluster_node(c, worker)))
		return worker == self;
	caretaker = storage_caretaker(c, s);
	if (!storage_works_on(s, cluster_node(c, caretaker)) &&
	    node_reachable(cluster_node(c, worker)))
		return worker == self;
	return caretaker == self;
}

/* ---- sites */

struct record_site *record_site_find(const struct record_sites *sites, const char *name)
{
	for (size_t i = 0; i < sites->count; i++)
		if (strcmp(sites->at[i].name, name) == 0)
			return &sites->at[i];
	return NULL;
}

static struct record_site *add_site(struct record_sites *sites, const char *name,
				    struct record_site like)
{
	if (!record_site_find(sites, name)) {
		like.name = hv_xstrdup(name);
		sites->at = hv_xrealloc(sites->at, sites->count + 1, sizeof(like));
		sites->at[sites->count++] = like;
	}
	return record_site_find(sites, name);
}

static void add_prefix(struct record_sites *sites, const struct vm *vm, const struct storage *s,
		       const char *word, Hv__VmRecord__Role role)
{
	_cleanup_free_ char *name = hv_xasprintf("%s/%s%s-", s->place, word, vm->uuid);

	add_site(
	    sites, name,
	    (struct record_site){.storage = s, .role = role, .is_prefix = true, .is_ours = true});
}

/* Chores rename and delete those folders, and the trash knows one by the date of its mark. */
static void add_copies(struct record_sites *sites, const struct vm *vm, const struct storage *s,
		       hv_node_id self)
{
	const struct host_copy *k = vm->copy;
	bool has_old_disks = false;

	for (size_t i = 0; i < k->n_holders; i++) {
		if (k->holders[i].node == self && k->holders[i].chores)
			return;
		has_old_disks |= k->holders[i].node == self && k->holders[i].has_old_disks;
	}
	if (k->host == self && k->phase == COPY_KEPT)
		add_prefix(sites, vm, s, HOST_COPY_FOLDER, RECORD_ROLE(COPY));
	if (has_old_disks)
		add_prefix(sites, vm, s, OLD_DISKS_FOLDER, RECORD_ROLE(SUPERSEDED));
}

/* Malloc'ed; NULL: it is no own disk, or is a device or on a server. */
static char *disk_of(const struct kept *k)
{
	char *disk;

	if (k->kind != KEPT_DISK || k->use != KEPT_OWN || k->detached || k->device)
		return NULL;
	if (k->volume)
		return hv_xstrdup(k->volume);
	if (*k->path != '/' || *k->pool)
		return NULL;
	disk = hv_xstrdup(k->path);
	storage_place_tidy(disk);
	return disk;
}

struct record_sites record_sites_of(const struct cluster *c, const struct vm *vm,
				    const struct kept_list *kept, hv_node_id self)
{
	struct record_sites sites = {0};

	for (size_t i = 0; i < kept->count; i++) {
		_cleanup_free_ char *disk = disk_of(&kept->at[i]);
		_cleanup_free_ char *folder = disk ? path_parent(disk) : NULL;
		const char *name = disk && *disk == '/' ? folder : disk;
		const struct storage *s = name ? storage_of_site(c, name) : NULL;
		struct record_site like = {.storage = s, .role = vm_record_role(vm)}, *site;

		if (!storage_takes_records(s))
			continue;
		like.is_ours = is_writer(c, vm, s, self);
		site = add_site(&sites, name, like);
		MESSAGE_APPEND(site, disks, steal_ptr(disk));
		if (vm->copy && !storage_kind_has(s->kind, CAN_SHARE))
			add_copies(&sites, vm, s, self);
	}
	return sites;
}

void record_sites_done(struct record_sites *sites)
{
	for (size_t i = 0; i < sites->count; i++) {
		free(sites->at[i].name);
		while (sites->at[i].n_disks)
			free(sites->at[i].disks[--sites->at[i].n_disks]);
		free(sites->at[i].disks);
	}
	free(sites->at);
}

/* ---- the record */

static void add_shares(Hv__VmRecord *r)
{
	_cleanup_doc_ xmlDocPtr doc =
	    strstr(r->vm->xml, "<filesystem") ? tree_read(r->vm->xml) : NULL;

	TREE_NAMED (share, tree_section(doc, "devices"), "filesystem") {
		_cleanup_free_ char *folder = hv_xstrdup(tree_get(share, "source", "dir"));

		storage_place_tidy(folder);
		if (*folder == '/' && !tree_child(share, "readonly"))
			MESSAGE_APPEND(r, shares, steal_ptr(folder));
	}
}

Hv__VmRecord *record_for_site(const struct cluster *c, const struct vm *vm,
			      const struct record_site *site)
{
	Hv__VmRecord *r = vm_record_of(c, vm);

	r->role = site->role;
	r->level = cluster_feature(c);
	texts_set(&r->beside, &r->n_beside, site->disks, site->n_disks);
	add_shares(r);
	vm_record_redact(r);
	return r;
}
