/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the files of a snapshot: overlays, and the file with the definition. */
#include "storage/small_file.h"
#include "hypervisor/vm_files/snapshots.h"
#include "proto/ids.h"
#include "storage/qemu_img.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void sync_with_folder(const char *path)
{
	_cleanup_free_ char *folder = path_folder(path);

	path_sync(path);
	path_sync(folder);
}

/* QEMU could not open an overlay that root_squash has left to the user nobody. */
void snapshot_copy_owner(const char *overlay, const struct stat *base)
{
	int error = chown(overlay, base->st_uid, base->st_gid) == 0 ? 0 : errno;
	struct stat st;

	chmod(overlay, (base->st_mode & 0666) | 0600);
	if (stat(overlay, &st) != 0)
		fail_errno("find", overlay);
	if (error && st.st_uid != base->st_uid)
		fail(HV_IO,
		     "%s cannot be given to the owner of its disk (%s): export the storage with "
		     "no_root_squash",
		     overlay, strerror(error));
}

void snapshot_make_overlay(const Hv__SnapshotDisk *disk)
{
	struct stat base;

	if (*disk->image != '/' || *disk->overlay != '/')
		fail(HV_PROTOCOL, "an overlay and its base need absolute paths");
	if (stat(disk->image, &base) != 0)
		fail_errno("find", disk->image);
	if (!S_ISREG(base.st_mode))
		fail(HV_REFUSED,
		     "%s is no regular file: leave it out with snapshot='no' ('hvcluster vm edit')",
		     disk->image);
	if (!file_exists(disk->overlay) || !qemu_img_is_overlay_of(disk->overlay, disk->image))
		finish_program(qemu_img_create_overlay(disk->overlay, disk->image, disk->format,
						       disk->subclusters),
			       disk->overlay);
	snapshot_copy_owner(disk->overlay, &base);
	sync_with_folder(disk->overlay);
}

void snapshot_write_definition(const Hv__SnapshotDefinition *file)
{
	small_file_overwrite(file->path, file->xml);
}

void snapshot_read_definition(Hv__SnapshotDefinition *file)
{
	_cleanup_free_ uint8_t *xml = small_file_read(file->path, NULL).data;

	if (!xml)
		fail(HV_IO, "%s is missing", file->path);
	if (strlen((const char *)xml) > HV_XML_MAX)
		xml[HV_XML_MAX] = 0; /* its checksum then tells of the change */
	message_set(&file->xml, (const char *)xml);
}
