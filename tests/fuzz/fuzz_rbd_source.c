/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any text as a keyring and as a storage's source: a key is valid, and a disk keeps its user. */
#include "hypervisor/definition/rbd_disk.h"

#include "proto/message.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xstrndup(size ? (const char *)data : "", size);
	_cleanup_free_ char *key = rbd_key_find(text, "hv"), *user = rbd_source_user(text);
	_cleanup_doc_ xmlDocPtr doc = rbd_source_valid(text) ? tree_read("<disk/>") : NULL;
	_cleanup_message_ Hv__RbdImage *image = NULL;

	hv_assert(!key || (rbd_key_valid(key) && strstr(text, key)));
	if (!doc)
		return 0;
	rbd_disk_write(xmlDocGetRootElement(doc), "rbd:vms", text, "a");
	image = rbd_disk_read(xmlDocGetRootElement(doc));
	hv_assert(image && *image->monitors && strcmp(image->user, user) == 0);
	return 0;
}
