/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans the disks of a restore back into the pools of Ceph in which they are, or were. */
#include "hypervisor/vm_backup/vm_backup.h"

#include "base/text.h"
#include "proto/volume_name.h"
#include "storage/volume.h"

/* The disk's present image counts before that in the point. Malloc'ed; NULL: it becomes a file. */
static char *former_image(const Hv__BackupQuery *q, xmlNodePtr then)
{
	_cleanup_doc_ xmlDocPtr now = *q->spec->source_xml ? xml_read(q->spec->source_xml) : NULL;
	xmlNodePtr present = device_find(now, device_key(then));
	const char *image = disk_image(present ? present : then);

	return image && storage_keeps_files(image) ? hv_xstrdup(image) : NULL;
}

void pools_choose(const struct contents *c, const Hv__BackupQuery *q, xmlDocPtr then)
{
	_cleanup_free_ char *first = NULL;

	TREE_NAMED (disk, tree_section(then, "devices"), "disk") {
		_cleanup_free_ char *image = former_image(q, disk);

		if (!restores_disk(c, q, device_key(disk))) {
			/* The firmware's state would lie beside a file that stays. */
			if (!q->n_disks && !*q->spec->name && disk_is_written(disk) &&
			    *tree_get(disk, "source", "file"))
				return;
		} else if (!image) {
			return;
		} else if (!first) {
			first = steal_ptr(image);
		}
	}
	if (!first)
		return;
	q->spec->rbd_place = volume_name_place(first);
	q->spec->rbd_source = storage_source(first);
}

void pools_place_disks(const Hv__BackupQuery *q, xmlDocPtr then, xmlDocPtr doc, Hv__VmPlan *plan)
{
	for (size_t i = 0; i < plan->files->n_files; i++) {
		Hv__NewFile *file = plan->files->files[i];
		_cleanup_free_ char *target = hv_xstrndup(file->name, strcspn(file->name, "."));
		_cleanup_free_ char *former = file->kind == HV__NEW_FILE__KIND__DISK
						  ? former_image(q, device_find(then, target))
						  : NULL;
		_cleanup_free_ char *image =
		    former ? image_named_after(former, plan->files->folder, target) : NULL;

		if (!image)
			continue;
		message_set(&file->image, image);
		volumes_attach(device_find(doc, target), image);
	}
	free(plan->xml);
	plan->xml = xml_text(doc);
}
