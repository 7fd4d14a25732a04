/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/removal_warning.h"

#include "base/text.h"
#include "resource/placement/local_disks.h"

#include <string.h>

#define VMS_NAMED 10

char *removal_warning(const struct cluster *c, const char *host)
{
	struct buffer names = {0};
	size_t count = 0;
	char *text;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const char *holder = local_host_name(c, vm);

		if (holder && strcmp(holder, host) == 0 && count++ < VMS_NAMED)
			buffer_join(&names, ", ", "%s", vm->name);
	}
	if (!count)
		return NULL;
	if (count > VMS_NAMED)
		buffer_printf(&names, " and %zu more", count - VMS_NAMED);
	text = hv_xasprintf("DO NOT WIPE %s YET: only its own drives have the current disks of %s. "
			    "Copy them from there; a replica or a backup is older",
			    host, names.data);
	free(names.data);
	return text;
}
