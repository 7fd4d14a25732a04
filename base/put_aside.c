/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/put_aside.h"

#include "base/file.h"

bool folder_put_aside(const char *folder, const char *suffix)
{
	_cleanup_free_ char *aside = hv_xasprintf("%s%s", folder, suffix);
	_cleanup_closedir_ DIR *earlier = opendir(aside);
	const struct dirent *entry;

	if (access(folder, F_OK) < 0)
		return false;
	while (earlier && (entry = readdir(earlier)))
		unlinkat(dirfd(earlier), entry->d_name, 0);
	return file_rename(folder, aside, FILE_VOLATILE);
}
