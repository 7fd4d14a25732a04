/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/luns.h"

#include "base/child.h"
#include "base/file.h"
#include "proto/ids.h"

#include <string.h>

#define SIGNATURE_MS 30000

char *lun_device(const char *wwid, char **ret_why)
{
	static const char *const prefixes[] = {"dm-uuid-mpath-", "scsi-", "nvme-"};

	for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++) {
		_cleanup_free_ char *link = hv_xasprintf("/dev/disk/by-id/%s%s", prefixes[i], wwid);
		char *device = realpath(link, NULL);

		if (device)
			return device;
	}
	*ret_why = hv_xasprintf("this host does not see LUN %s", wwid);
	return NULL;
}

char *lun_obstacle(const char *device)
{
	const char *const argv[] = {"wipefs",	     "--no-act", "--noheadings",
				    "--output=TYPE", device,	 NULL};
	char found[HV_TEXT_MAX];
	_cleanup_close_ int fd = -1;

	if (child_ask(argv, SIGNATURE_MS, found, sizeof(found)) != 0)
		return hv_xstrdup("it cannot be read");
	if (*found)
		return hv_xasprintf("it has a signature of %.*s", (int)strcspn(found, "\n"), found);
	fd = open(device, O_RDONLY | O_EXCL | O_CLOEXEC);
	return fd < 0 ? hv_xstrdup("this host uses it") : NULL;
}
