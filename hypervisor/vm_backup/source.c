/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_backup/source.h"

#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/definition/original_stamp.h"
#include "hypervisor/vm_files/original.h"
#include "hypervisor/vm_files/soundness.h"
#include "proto/phrases.h"

#include <errno.h>
#include <string.h>

bool source_has(const struct source *s, xmlNodePtr disk)
{
	return disk_is_copied(disk, s->skipped, s->n_skipped);
}

const char *source_obstacle(xmlNodePtr disk, bool live)
{
	const char *name = device_key(disk);
	xmlNodePtr source = tree_child(disk, "source");

	if (!hv_name_valid(name) || strchr(name, '.'))
		fail(HV_BAD_XML, "a disk has the invalid target '%.40s'", name);
	if (tree_child(disk, "encryption") || tree_child(source, "encryption"))
		return "is encrypted, and would be restored in plain text";
	if (tree_is(disk, NULL, "device", "lun"))
		return "is passed through to the guest";
	if (!live && !source_image(disk) &&
	    (*device_source(disk) != '/' || tree_child(source, "slices")))
		return "is no whole file or device, and is read only while the VM runs";
	return NULL;
}

enum hv_rc source_judge(xmlNodePtr disk, bool live, char **ret_why)
{
	_cleanup_free_ char *path = NULL;
	const char *what;
	int error;

	if (!tree_is(disk, "driver", "type", "qcow2") || *device_source(disk) != '/' ||
	    tree_child(tree_child(disk, "source"), "slices"))
		return HV_OK;
	what = soundness_of_chain(device_source(disk), live, &path);
	error = errno;
	if (verdict_is_damage(what)) {
		*ret_why = hv_xasprintf("disk %s is damaged: %s %s", device_key(disk), path, what);
		return HV_CORRUPT;
	}
	/* QEMU still reads a file that was deleted, and that is the last chance to save its data. */
	if (!what || live)
		return HV_OK;
	*ret_why = hv_xasprintf("cannot check disk %s: %s %s", device_key(disk), path, what);
	errno = error;
	return HV_IO;
}

enum hv_rc source_judge_original(xmlNodePtr disk, bool live, char **ret_why)
{
	const char *file = original_of(disk).file;
	enum hv_rc rc = original_judge(disk);
	int error = errno;

	if (rc == HV_OK || (rc == HV_IO && error == ENOENT && live)) /* the last chance, as above */
		return HV_OK;
	*ret_why = rc == HV_CORRUPT
		       ? hv_xasprintf("disk %s is damaged: its original %s " PHRASE_CHANGED,
				      device_key(disk), file)
		       : hv_xasprintf("cannot check disk %s: its original %s: %s", device_key(disk),
				      file, strerror(error));
	errno = error;
	return rc;
}

/* qemu-nbd exports the bitmap of one layer, so the top layer must have all its bits. */
bool source_has_bitmap(xmlNodePtr disk, const char *bitmap, const char *origin)
{
	json_auto_t *names = tree_is(disk, "driver", "type", "qcow2") && *origin
				 ? bitmaps_sound_in_image(device_source(disk), bitmap)
				 : NULL;
	const char *name;

	BITMAPS_EACH (name, names)
		if (strcmp(name, bitmap) == 0)
			return bitmap_reaches(names, bitmap, origin, device_source(disk));
	return false;
}

const char *source_image(xmlNodePtr disk)
{
	return disk_has(disk, CAN_TRACK) && disk_is_plain_volume(disk) ? disk_image(disk) : NULL;
}

uint8_t *source_image_changes(xmlNodePtr disk, uint64_t bytes, const char *bitmap,
			      const char *origin)
{
	const char *image = source_image(disk);
	struct volume_facts facts;

	if (!image || !*origin)
		return NULL;
	facts = image_facts(image);
	return strcmp(facts.identity, origin) == 0 ? image_changes(image, bytes, bitmap, NULL)
						   : NULL;
}
