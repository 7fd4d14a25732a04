/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/task/reach.h"

#include "base/text.h"
#include "hypervisor/definition/host_use.h"
#include "hypervisor/definition/pool_disk.h"
#include "proto/image_name.h"
#include "proto/new_files.h"
#include "proto/revert_refusal.h"

#define ASK ": ask an administrator"

/* The files that the task itself exchanges: those of a revert, or else of a restore. */
struct exchange {
	const Hv__SnapshotTask *revert;
	const Hv__VmFiles *files;
};

/* ---- disks and media */

static const char *name_of(const struct kept *k)
{
	return k->volume ? k->volume : *k->path == '/' ? k->path : k->name;
}

static bool has_device(const struct kept_list *list, const struct kept *k)
{
	for (size_t i = 0; i < list->count; i++)
		if (kept_is_device(&list->at[i]) &&
		    strcmp(name_of(&list->at[i]), name_of(k)) == 0 &&
		    (list->at[i].use == k->use || k->use == KEPT_READ_ONLY))
			return true;
	return false;
}

static bool has_target(const struct kept_list *list, const char *target)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->at[i].kind == KEPT_DISK && strcmp(list->at[i].target, target) == 0)
			return true;
	return false;
}

static bool is_listed(const Hv__ProjectReach *reach, const char *name)
{
	for (size_t i = 0; i < reach->n_images; i++) {
		const char *image = reach->images[i];
		size_t len = strlen(image) - 1;

		if (text_ends(image, "*")
			? strncmp(name, image, len) == 0 && image_name_valid(name + len) &&
			      image_has_suffix(name, strlen(name), ".iso")
			: strcmp(name, image) == 0)
			return true;
	}
	return false;
}

static bool comes(struct exchange e, const struct kept *k)
{
	for (size_t i = 0; e.revert && i < e.revert->n_disks; i++)
		if (strcmp(e.revert->disks[i]->target, k->target) == 0)
			return true;
	for (size_t i = 0; e.files && i < e.files->n_files; i++) {
		_cleanup_free_ char *name = new_file_name(e.files, e.files->files[i]);

		if (strcmp(name, name_of(k)) == 0)
			return true;
	}
	return false;
}

static bool goes(struct exchange e, const struct kept *k)
{
	for (size_t i = 0; e.revert && i < e.revert->n_replaced; i++)
		if (strcmp(e.revert->replaced[i]->target, k->target) == 0)
			return true;
	return e.files && texts_have(e.files->replacement->old_files,
				     e.files->replacement->n_old_files, name_of(k));
}

static char *fault_of_disks(const Hv__ProjectReach *reach, const char *present, const char *xml,
			    struct exchange e)
{
	_cleanup_kept_ struct kept_list now = {0};
	_cleanup_kept_ struct kept_list then = {0};

	pool_disks_kept(present, &now);
	pool_disks_kept(xml, &then);
	for (size_t i = 0; i < then.count; i++) {
		const struct kept *k = &then.at[i];

		if (kept_is_device(k) && !k->seed && !has_device(&now, k) && !comes(e, k) &&
		    !(k->kind == KEPT_MEDIUM && k->use == KEPT_READ_ONLY &&
		      is_listed(reach, name_of(k))))
			return hv_xasprintf(
			    "%s would get back a disk or medium that the project does not list" ASK,
			    k->target);
	}
	for (size_t i = 0; i < now.count; i++) {
		const struct kept *k = &now.at[i];

		if (k->kind != KEPT_DISK || k->use != KEPT_OWN || has_device(&then, k) ||
		    goes(e, k))
			continue;
		if (has_target(&then, k->target))
			return hv_xasprintf(
			    "the present disk %s would stay behind, outside the project's quota%s",
			    k->target, e.files && e.files->instant ? ": leave out --instant" : ASK);
		return hv_xasprintf("disk %s would be detached, and its data would stay "
				    "outside the project's quota: first remove it with "
				    "'hvcluster disk remove --delete'%s",
				    k->target,
				    e.files ? ", or restore it as a new VM with --as"
					    : ", or clone the snapshot");
	}
	return NULL;
}

/* ---- the whole definition */

static char *fault_of(const Hv__ProjectReach *reach, const char *present, const char *xml,
		      struct exchange e)
{
	_cleanup_doc_ xmlDocPtr now = tree_read(present);
	_cleanup_doc_ xmlDocPtr then = tree_read(xml);
	_cleanup_free_ char *added = host_use_added(now, then);

	if (!now || !then)
		return hv_xstrdup("the VM's definition cannot be read" ASK);
	if (added)
		return hv_xasprintf("the VM would get back %s" ASK, added);
	TREE_NAMED (n, tree_section(then, "devices"), "interface")
		if (!host_use_in_model(now, n) &&
		    !texts_have(reach->bridges, reach->n_bridges, host_use_bridge(n)))
			return hv_xasprintf(UNLISTED_NETWORK_RETURNS ASK, device_key(n));
	return fault_of_disks(reach, present, xml, e);
}

char *reach_of_revert(const Hv__ProjectReach *reach, const char *present, const char *xml,
		      const Hv__SnapshotTask *d)
{
	if (d->n_replaced < d->n_disks)
		return hv_xstrdup("the snapshot has a disk that the VM no longer has" ASK);
	return fault_of(reach, present, xml, (struct exchange){.revert = d});
}

char *reach_of_replacement(const Hv__ProjectReach *reach, const char *present,
			   const Hv__VmFiles *files)
{
	return fault_of(reach, present, files->replacement->xml, (struct exchange){.files = files});
}
