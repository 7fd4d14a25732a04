/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/save_path.h"

#include "hypervisor/xml/xpath.h"

#include <libgen.h>

char *save_path(const void *xml, size_t len, const char *file)
{
	_cleanup_free_ char *text = hv_xstrndup(len ? xml : "", len);
	_cleanup_doc_ xmlDocPtr doc = tree_read(text);
	_cleanup_free_ char *disk =
	    xpath_first(doc, "/domain/devices/disk[not(readonly or @device='cdrom')]/source/@file");

	if (*file == '/')
		return hv_xstrdup(file);
	return hv_xasprintf("%s/%s", disk ? dirname(disk) : SAVE_DIR, file);
}
