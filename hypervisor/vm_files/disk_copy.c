/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/disk_copy.h"

#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/disk_driver.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/volume_name.h"
#include "storage/copy.h"

/* ---- the plan */

static void note_base(xmlDocPtr doc, const Hv__NewFile *file)
{
	const char *from =
	    storage_at_has(file->source, CAN_CLONE) ? volume_name_bare(file->source) : NULL;

	if (!from || strncmp(from, file->image, strcspn(from, "/") + 1) != 0)
		fail(HV_REFUSED,
		     "a thin clone of %s must be in %s: add --full, or leave out --storage",
		     file->source, from ? "the same pool" : "a folder");
	bases_add(doc, file->image, from, "raw");
}

void disk_copy_plan(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec)
{
	_cleanup_doc_ xmlDocPtr originals = spec->keeps_pools ? xml_read(spec->source_xml) : NULL;

	for (size_t i = 0; i < files->n_files; i++) {
		Hv__NewFile *file = files->files[i];
		xmlNodePtr disk = originals ? device_find_source(doc, file->name) : NULL;
		xmlNodePtr original = disk ? device_find(originals, device_key(disk)) : NULL;

		if (file->kind != HV__NEW_FILE__KIND__DISK || !*file->source_format)
			continue;
		if (disk)
			volumes_place_copy(files, file, disk, original);
		if (files->thin && (*file->image || volume_has(file->source, CAN_CLONE)))
			note_base(doc, file);
	}
}

/* ---- the copy */

void disk_copy_make(const Hv__VmPlan *plan, const Hv__NewFile *file, const char *path)
{
	const struct volume from = {file->source, file->source_format},
			    to = volume_of_disk(file, path);

	volume_check_learned(to.name);
	if (file->bytes)
		create_check_size(from.name, volume_bytes(from), file->bytes);
	if (plan->files->thin) {
		volume_clone(from, to.name, file->bytes,
			     plan->subclusters && disks_allow_subclusters(plan->xml));
		return;
	}
	volume_check_idle(from.name);
	volume_copy(from, to, (struct copy_options){.bytes = file->bytes});
}

/* ---- templates */

static void each_own(const Hv__VmPlan *plan, enum base_step step)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(plan->xml);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		if (!disk_is_own(disk) || !disk_has(disk, CAN_CLONE))
			continue;
		volume_check_learned(disk_image(disk));
		volume_base(disk_image(disk), step);
	}
}

void template_disks_snapshot(const Hv__VmPlan *plan)
{
	each_own(plan, BASE_CHECK_POSSIBLE);
	each_own(plan, BASE_CHECK_IDLE);
	each_own(plan, BASE_MAKE);
}

void template_disks_unsnapshot(const Hv__VmPlan *plan)
{
	each_own(plan, BASE_DROP);
}

void template_disks_end(const Hv__VmPlan *plan)
{
	each_own(plan, BASE_CHECK_NO_CLONES);
	each_own(plan, BASE_DROP);
}
