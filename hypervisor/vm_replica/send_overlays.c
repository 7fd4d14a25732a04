/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A snapshot that was taken in a lost host's last seconds is known to nobody, and its overlay has the
 * guest's latest writes. The VM's next start looks for one, and so does the sender of a VM that stays stopped.
 */
#include "hypervisor/vm_replica/send.h"

#include "hypervisor/definition/changes.h"
#include "hypervisor/programs/overlay_scan.h"

#include <sys/stat.h>
#include <unistd.h>

/* Fails on a missing disk, on which no overlay would be found. */
static bool is_device(const char *path)
{
	int fd = file_open(path);
	struct stat st;

	if (fstat(fd, &st) != 0)
		fail_errno("read", path);
	close(fd);
	return S_ISBLK(st.st_mode);
}

static void need_no_overlay(const struct sender *s, char *disk)
{
	_cleanup_free_ char *folder = path_folder(disk), *found = NULL;
	bool device = is_device(disk), ok;
	size_t len;
	FILE *out = open_memstream(&found, &len);
	const char *path;

	hv_assert(out);
	ok = overlay_scan(&disk, 1, device ? s->send.overlay_places : &folder,
			  device ? s->send.n_overlay_places : 1, out);
	fclose(out);
	if (!ok)
		fail(HV_IO, "overlays of the VM's disks cannot be looked for: %.*s",
		     (int)strcspn(found, "\n"), found);
	path = strchr(found, '\t');
	if (path)
		fail(HV_HELD,
		     "the VM's host was lost, and the overlay %.*s may have its latest writes",
		     (int)strcspn(path + 1, "\t"), path + 1);
}

void send_find_overlays(struct sender *s)
{
	_cleanup_free_ char **disks = NULL;
	size_t count = definition_disks(s->duty->xml, strlen(s->duty->xml), &disks);

	for (size_t i = 0; i < count; i++) {
		need_no_overlay(s, disks[i]);
		free(disks[i]);
	}
	s->seen.no_overlays = true;
	duty_report(s);
}
