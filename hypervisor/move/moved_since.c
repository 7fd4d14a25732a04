/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/move/moved_since.h"

#include "base/text.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/firmware_files.h"
#include "hypervisor/move/move_xml.h"
#include "proto/storage_kind.h"

#include <string.h>

/* A move always ends in a VM's folder. */
static bool has_moved(const char *from, const char *to)
{
	_cleanup_free_ char *before = path_parent(from), *after = path_parent(to);

	return *to == '/' && storage_is_vm_folder(after) && strcmp(before, after) != 0;
}

static xmlNodePtr seed_of(xmlDocPtr doc, const struct kept_list *kept)
{
	for (size_t i = 0; i < kept->count; i++)
		if (kept->at[i].seed)
			return device_find(doc, kept->at[i].target);
	return NULL;
}

static void follow_seed(xmlNodePtr then, xmlNodePtr now)
{
	if (!then || !now || strcmp(device_source(then), device_source(now)) == 0)
		return;
	tree_set(then, NULL, "type", tree_get(now, NULL, "type"));
	tree_copy_child(then, now, "source");
	tree_copy_child(then, now, "auth");
}

/* NULL: none, or one that does not move. */
static const char *nvram_of(const struct kept_list *kept)
{
	const struct kept *k = kept_first(kept, KEPT_NVRAM);

	return k && kept_dies_with_vm(k) ? k->path : NULL;
}

static void follow_nvram(xmlDocPtr doc, const char *from, const char *to)
{
	Hv__MovedVolume v = HV__MOVED_VOLUME__INIT;

	v.kind = HV__MOVED_VOLUME__KIND__NVRAM;
	v.from = (char *)from;
	v.to = (char *)to;
	if (from && to && has_moved(from, to))
		move_xml_switch(doc, &v);
}

void moved_since_follow(xmlDocPtr then, xmlDocPtr present, const char *definition_file)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list now = {0};
	_cleanup_free_ char *home = path_parent(definition_file), *beside = NULL;
	const struct kept *own;

	kept_read_doc(then, &before);
	kept_read_doc(present, &now);
	follow_seed(seed_of(then, &before), seed_of(present, &now));
	/* The VM may have no NVRAM any more. A revert makes the file from the snapshot's copy. */
	own = firmware_nvram_beside(&before);
	if (own)
		beside = hv_xasprintf("%s/%s", home, path_base(own->path));
	follow_nvram(then, nvram_of(&before), nvram_of(&now) ? nvram_of(&now) : beside);
}

void moved_since_take_nvram(xmlDocPtr saved, xmlDocPtr defined)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list now = {0};

	kept_read_doc(saved, &before);
	kept_read_doc(defined, &now);
	follow_nvram(saved, nvram_of(&before), nvram_of(&now));
}

/* A disk that moves while it is detached always becomes independent. */
static bool is_independent(xmlNodePtr disk, const char *image, xmlDocPtr present,
			   const Hv__SnapshotTask *d)
{
	xmlNodePtr now = device_find(present, device_key(disk));

	for (size_t i = 0; now && i < d->n_replaced; i++)
		if (strcmp(d->replaced[i]->target, device_key(disk)) == 0)
			return !bases_next(now, NULL);
	return has_moved(device_source(disk), image);
}

void moved_since_drop_bases(xmlDocPtr then, xmlDocPtr present, const Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_disks; i++) {
		xmlNodePtr disk = device_find(then, d->disks[i]->target);

		if (disk && *d->disks[i]->image == '/' &&
		    is_independent(disk, d->disks[i]->image, present, d))
			while (bases_next(disk, NULL))
				tree_drop(bases_next(disk, NULL));
	}
}
