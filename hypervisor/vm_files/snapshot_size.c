/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks that no overlay is merged into a larger file. A merge shrinks nothing, so the disk would grow, and
 * have the base's old data behind its end. A replica's overlay shrinks when the other site replaces a disk.
 */
#include "base/size.h"
#include "hypervisor/vm_files/snapshots.h"
#include "storage/qemu_img.h"

#include <sys/stat.h>

/* 0: not known. The merge itself reports a file that cannot be read. */
static uint64_t disk_bytes(const Hv__SnapshotFile *file)
{
	_cleanup_free_ char *why = NULL;
	struct disk_image image;
	struct stat st;

	return stat(file->path, &st) == 0 && S_ISREG(st.st_mode) &&
		       qemu_img_info(file->path, file->format, &image, &why) == HV_OK
		   ? image.virtual_bytes
		   : 0;
}

void snapshot_check_sizes(const Hv__SnapshotSurvey *survey)
{
	for (size_t i = 0; i < survey->n_cleanup; i++) {
		const Hv__SnapshotCleanup *item = survey->cleanup[i];
		const uint64_t overlay = item->merge ? disk_bytes(survey->files[item->file]) : 0;
		const uint64_t base = overlay ? disk_bytes(survey->files[item->backing]) : 0;

		if (overlay < base)
			fail(HV_REFUSED,
			     "the disk has shrunk to %s above %s, and a merge would bring back the "
			     "data behind its end: remove any later snapshots, and grow the disk "
			     "to %s with 'hvcluster disk resize'",
			     HV_SIZE_TEXT(overlay), survey->files[item->backing]->path,
			     HV_SIZE_TEXT(base));
	}
}
