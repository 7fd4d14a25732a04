/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/rbd_use.h"

#include "base/text.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/change/plan.h"
#include "hypervisor/definition/firmware_files.h"
#include "hypervisor/definition/rbd_disk.h"
#include "proto/message.h"
#include "proto/rbd_follow.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
#include "resource/state/level.h"

const struct storage *rbd_storage_of(const struct cluster *c, const char *image)
{
	_cleanup_free_ char *place = image ? volume_name_place(image) : NULL;
	const struct storage *s = place ? cluster_storage_by_place(c, place) : NULL;

	return s && !s->automatic ? s : NULL;
}

bool rbd_keeps_files(const struct cluster *c, const char *name)
{
	return storage_at_has(name, NEEDS_OPEN | CAN_SMALL_FILES) &&
	       gate_open(c, GATE_POOL_FILES) && rbd_storage_of(c, name);
}

static bool may_have_network_disk(const struct content *text)
{
	return text && memmem(text->data, text->len, "protocol", strlen("protocol"));
}

Hv__VmMediaPlaces *rbd_places_of(const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	struct domain_info info;
	Hv__VmMediaPlaces *item;
	size_t len;

	if ((vm->n_storage && storage_at_has(vm->storage[vm->n_storage - 1], NEEDS_OPEN)) ||
	    (!may_have_network_disk(vm->xml) && !may_have_network_disk(vm->changes)))
		return NULL;
	if (!vm_xml(vm, &xml, &len, &why) || domain_xml_parse(xml, len, &info, NULL) != HV_OK ||
	    !info.n_storage || !storage_at_has(info.storage[info.n_storage - 1], NEEDS_OPEN))
		return NULL;
	item = MESSAGE_NEW(vm_media_places);
	message_set(&item->uuid, vm->uuid);
	item->definition = vm_definition(vm);
	item->media_places = info.media_places;
	for (size_t i = 0; i < info.n_storage; i++)
		MESSAGE_APPEND(item, storage, hv_xstrdup(info.storage[i]));
	return item;
}

/* ---- warnings */

char *rbd_firmware_warning(const struct cluster *c, const char *xml)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));

	return files && rbd_keeps_files(c, files->copy) ? NULL : firmware_without_folder(files);
}

char *rbd_unadded_warning(const char *place)
{
	const char *pool = volume_name_bare(place);

	return hv_xasprintf("Ceph pool %.64s is not watched, and the hosts do not get its key, "
			    "until you add it: " RBD_ADD_COMMAND,
			    pool, pool);
}

char *rbd_pool_warning(const struct cluster *c, const struct domain_info *info)
{
	for (size_t i = 0; i < info->n_storage; i++)
		if (storage_at_has(info->storage[i], NEEDS_KEY) &&
		    !rbd_storage_of(c, info->storage[i]))
			return rbd_unadded_warning(info->storage[i]);
	return NULL;
}

/* The storage as `add` will leave it. */
static Hv__RbdImage *next_pool(const struct storage *s, const Hv__StorageAdd *add)
{
	Hv__RbdImage *pool = MESSAGE_NEW(rbd_image);

	message_set(&pool->pool, volume_name_bare(s->place));
	message_set(&pool->monitors, rbd_source_monitors(add->source));
	MESSAGE_APPEND(pool, former_sources, hv_xstrdup(s->source));
	for (size_t i = 0; i < s->n_former_sources; i++)
		MESSAGE_APPEND(pool, former_sources, hv_xstrdup(s->former_sources[i]));
	return pool;
}

static bool stays_behind(const struct vm *vm, const Hv__RbdImage *pool)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;
	_cleanup_doc_ xmlDocPtr doc = tree_read(vm_xml(vm, &xml, &len, &why) ? xml : NULL);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		_cleanup_message_ Hv__RbdImage *image = rbd_disk_read(disk);

		if (image && strcmp(image->pool, pool->pool) == 0 && !rbd_follows(image, pool))
			return true;
	}
	return false;
}

static char *warn_of_strangers(const struct cluster *c, const struct storage *s,
			       const Hv__StorageAdd *add)
{
	_cleanup_message_ Hv__RbdImage *pool = next_pool(s, add);

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (texts_have(vm->storage, vm->n_storage, s->place) && stays_behind(vm, pool))
			return hv_xasprintf(
			    "disks with other monitors or another user than the storage's "
			    "may be in another Ceph, and keep their settings. VM %s "
			    "has one: see 'hvcluster vm edit'",
			    vm->name);
	}
	return NULL;
}

char *rbd_source_warning(const struct cluster *c, const Hv__StorageAdd *add)
{
	const struct storage *old = cluster_storage_by_place(c, add->place);

	if (!old || !old->users || !old->source || strcmp(old->source, add->source) == 0)
		return NULL;
	if (gate_open(c, GATE_FORMER_SOURCES))
		return rbd_source_valid(add->source) ? warn_of_strangers(c, old, add) : NULL;
	return hv_xstrdup("existing disks keep the monitors and the user in their definitions: "
			  "change those with 'hvcluster vm edit'");
}

/* ---- tasks */

static xmlNodePtr first_written(xmlDocPtr doc)
{
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_written(disk))
			return disk;
	return NULL;
}

enum hv_rc rbd_resolve_change(const struct cluster *c, Hv__VmChange *change, const char *xml,
			      struct command_plan *plan)
{
	const char *name = change_setting(change, "storage");
	const struct storage *s = name ? cluster_storage_by_name(c, name) : NULL;
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	if (name && (!s || !storage_kind_has(s->kind, NEEDS_OPEN | CAN_MAKE) || s->automatic)) {
		command_plan_text(plan, "no Ceph storage " SUBJECT_CUT(64) " has been added", name);
		plan->hint =
		    CMD("hvcluster storage list") "; a disk in a folder is named by its path";
		return HV_NOT_FOUND;
	}
	if (strcmp(change->verb, "media insert") == 0 && rbd_keeps_files(c, change->source))
		s = rbd_storage_of(c, change->source);
	else if (strcmp(change->verb, "vm set") == 0 && gate_open(c, GATE_POOL_FILES))
		s = rbd_storage_of(c, disk_image(first_written(doc)));
	else if (change->delete_file)
		s = rbd_storage_of(c, disk_image(device_find(doc, change->device)));
	else if (!s && strcmp(change->verb, "disk add") == 0 && !change_setting(change, "file"))
		s = rbd_storage_of(c, disk_image(first_written(doc)));
	message_set(&change->rbd_place, s ? s->place : "");
	message_set(&change->rbd_source, s ? s->source : "");
	return HV_OK;
}

char *rbd_list_own(const struct cluster *c, const struct vm *vm, Hv__VmFiles *files)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;
	_cleanup_doc_ xmlDocPtr doc = tree_read(vm_xml(vm, &xml, &len, &why) ? xml : NULL);
	_cleanup_kept_ struct kept_list kept = {0};
	const char *stays = NULL;

	kept_read_doc(doc, &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];
		const char *image =
		    k->seed || (k->kind == KEPT_DISK && k->use == KEPT_OWN) ? k->image : NULL;

		if (rbd_storage_of(c, image))
			MESSAGE_APPEND(files, old_images, hv_xstrdup(image));
		else if (image)
			stays = image;
	}
	return stays
		   ? hv_xasprintf(
			 "image %.200s is kept, because its pool was not added as a storage", stays)
		   : NULL;
}
