/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/vm_files.h"

#include <string.h>
#include <sys/stat.h>

/* The UUID keeps the name apart from the administrator's own files, and from an earlier VM's. */
char *leave_path(const Hv__VmPlan *plan, const char *folder)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(plan->xml, strlen(plan->xml), &kept);
	if (!*folder && !kept.folder)
		return NULL;
	return hv_xasprintf("%s/%s.%.8s.xml", *folder ? folder : kept.folder, plan->name,
			    plan->uuid);
}

void leave_definition(const Hv__VmPlan *plan)
{
	_cleanup_free_ char *path = leave_path(plan, plan->files->folder);
	bool existed;

	if (!path)
		fail(HV_NOT_FOUND, "the VM has no disk file");
	if (*plan->files->folder)
		mkdir(plan->files->folder, 0700);
	existed = file_exists(path);
	file_put(path, plan->xml, strlen(plan->xml), NULL);
	printf("%c%s", existed ? '=' : '+', path);
}

void leave_undo(const Hv__VmPlan *plan)
{
	_cleanup_free_ char *path = leave_path(plan, plan->files->folder);

	if (path)
		file_delete(path, DELETE_NO_DATA);
}
