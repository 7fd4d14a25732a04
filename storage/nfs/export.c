/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/nfs/export.h"

#include "base/child.h"
#include "base/file.h"
#include "base/text.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

/* vers=4: the server's highest. retry=0: mount.nfs gives up at once, and hypervisord repeats the probe. */
#define OPTIONS "hard,vers=4,lookupcache=pos,retry=0"

char *nfs_export_mount(const char *source, const char *folder, bool to_look)
{
	const char *const argv[] = {
	    "mount", "-t", "nfs", "-o", OPTIONS, source, folder, to_look ? "-rn" : NULL, NULL};
	_cleanup_close_ int said = memfd_create("mount", MFD_CLOEXEC);
	const struct child_spec spec = {
	    .argv = argv, .in = CHILD_NOTHING, .out = said, .err = said};
	const int status = said < 0 ? -errno : child_run(&spec);
	char text[HV_TEXT_MAX / 2] = "";

	if (status == 0)
		return NULL;
	if (status < 0 || pread(said, text, sizeof(text) - 1, 0) <= 0)
		snprintf(text, sizeof(text), "%s",
			 status < 0 ? strerror(-status) : "mount has failed");
	return hv_xasprintf("%s cannot be mounted: %s", source, text);
}
