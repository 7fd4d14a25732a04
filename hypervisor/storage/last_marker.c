/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/last_marker.h"

#include "base/file.h"
#include "hypervisor/task/files.h"
#include "proto/ids.h"

#include <inttypes.h>
#include <string.h>

/* The file has "MARKER SOURCE". */
static char *path_of(const char *place)
{
	return hv_xasprintf("%s/%s.marker", vm_files_state_dir(), place);
}

void last_marker_note(const char *place, const char *source, uint64_t marker)
{
	_cleanup_free_ char *path = path_of(place);
	_cleanup_free_ char *text = hv_xasprintf("%" PRIu64 " %s", marker, source);

	if (marker != last_marker(place, source) &&
	    !file_replace(path, text, strlen(text), &(struct file_options){.flags = FILE_VOLATILE}))
		unlink(path);
}

uint64_t last_marker(const char *place, const char *source)
{
	_cleanup_free_ char *path = path_of(place);
	char text[2 * HV_PATH_MAX], *rest;
	uint64_t marker;

	file_peek(path, text, sizeof(text));
	marker = strtoull(text, &rest, 10);
	return *rest == ' ' && strcmp(rest + 1, source) == 0 ? marker : 0;
}
