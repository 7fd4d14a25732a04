/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/save_path.h"

char *save_path(const void *xml, size_t len, const char *file)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(len ? xml : "", len, &kept);
	return kept_beside(&kept, file);
}
