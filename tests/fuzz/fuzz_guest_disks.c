/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as libvirt's status file, which has text of a VM's owner and may be read half written. */
#include "fence/keeper/guest_disks.h"

#include "tests/fuzz/fuzz.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xcalloc(1, size + 1);
	struct guest_disk disk = {0};
	const char *at = text;

	if (size)
		memcpy(text, data, size);
	for (const char *before = at; guest_disk_next(&at, &disk); before = at) {
		hv_assert(at > before && at <= text + size);
		hv_assert(!disk.name || (disk.protocol && !disk.path));
	}
	hv_assert(!disk.path && !disk.protocol && !disk.name);
	return 0;
}
