/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/rbd_qemu.h"

#include <stdio.h>
#include <string.h>

/* QEMU loads the library with its first image. libvirt may not answer now. */
bool rbd_qemu_has_images(pid_t pid)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/maps", (int)pid), *line = NULL;
	FILE *maps = fopen(path, "re");
	bool found = false;
	size_t size = 0;

	if (!maps)
		return false;
	while (!found && getline(&line, &size, maps) > 0)
		found = strstr(line, "/librbd.so");
	fclose(maps);
	return found;
}
