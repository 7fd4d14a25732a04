/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/guest_path.h"

#include "base/text.h"
#include "base/thread.h"
#include "proto/lun_place.h"

_Static_assert(sizeof(LUN_PLACES) == sizeof(LUN_DEVICES), "paths are translated in place");

#define BLOCK_TYPE " type='block'"
#define FILE_TYPE " type='file'"
#define BLOCK_SOURCE "<source dev='" LUN_DEVICES
#define FILE_SOURCE "<source file='" LUN_PLACES

char *guest_path_of(const char *file)
{
	const char *rest = text_after(file, LUN_PLACES);

	return rest ? hv_xasprintf(LUN_DEVICES "%s", rest) : hv_xstrdup(file);
}

bool guest_path_differs(const char *file)
{
	return text_starts(file, LUN_PLACES);
}

/* storage/lvm/server/dates.c stores it every 5 s. */
unsigned guest_date_lag_s(const char *file)
{
	return guest_path_differs(file) ? 6 : 0;
}

bool guest_folder_has_lock(const char *file)
{
	return guest_path_differs(file);
}

void guest_folder_write(char *file, void *(*work)(void *file))
{
	if (!guest_folder_has_lock(file) || !thread_start(work, file))
		work(file);
}

char *guest_paths_to_files(char *text)
{
	for (char *at = text; at && (at = strstr(at, LUN_DEVICES));)
		at = mempcpy(at, LUN_PLACES, strlen(LUN_PLACES));
	return text;
}

/*
 * The text is edited, because callers search for libvirt's own spelling. The last block type before a
 * source is its parent's. The type loses the one byte that the source gains.
 */
char *guest_xml_to_files(char *xml)
{
	for (char *at = xml, *source; at && (source = strstr(at, BLOCK_SOURCE));) {
		char *type = source;

		while (type > at && !text_starts(type, BLOCK_TYPE))
			type--;
		if (!text_starts(type, BLOCK_TYPE)) {
			at = source + 1;
			continue;
		}
		at = mempcpy(type, FILE_TYPE, strlen(FILE_TYPE));
		memmove(at, at + 1, (size_t)(source - at - 1));
		at = mempcpy(source - 1, FILE_SOURCE, strlen(FILE_SOURCE));
	}
	return xml;
}

char *path_in_lun_copy(const char *storage, const char *original)
{
	_cleanup_free_ char *file = guest_paths_to_files(hv_xstrdup(original));
	_cleanup_free_ char *place = hv_xasprintf(LUN_PLACES "%s/", storage);
	const char *rest = text_after(file, place);

	return rest ? hv_xasprintf(LUN_COPY "%s/%s", storage, rest) : NULL;
}
