/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/file.h"
#include "hypervisor/vm_files/vm_files.h"
#include "storage/copy.h"

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

/* No other host can clean up after a crash of this one. */
static void discard_abandoned(void)
{
	DIR *dir = opendir(WORK_FOLDERS);

	if (!dir)
		fail_errno("read", WORK_FOLDERS);
	for (const struct dirent *entry; (entry = readdir(dir));) {
		_cleanup_free_ char *folder = path_join(WORK_FOLDERS, entry->d_name);
		int lock = storage_is_vm_folder(folder) ? folder_lock(folder, false) : -1;

		if (lock < 0)
			continue;
		folder_clear(folder, DELETE_SCRATCH);
		rmdir(folder);
		close(lock);
	}
	closedir(dir);
}

void work_folder_begin(const char *folder, const char *uuid)
{
	int parent = -1;
	struct stat st;

	if (storage_lies_in(folder, WORK_FOLDERS)) {
		mkdir(WORK_FOLDERS, 0700);
		/* A link may lead to folders that VMs have. */
		if (lstat(WORK_FOLDERS, &st) == 0 && S_ISDIR(st.st_mode))
			parent = folder_lock(WORK_FOLDERS, true);
		room_advise(WORK_FOLDERS, "name a larger folder with --folder");
	}
	if (parent >= 0)
		discard_abandoned();
	folder_begin(folder, uuid);
	if (parent < 0)
		return;
	folder_lock(folder, true); /* until the program ends */
	close(parent);
}
