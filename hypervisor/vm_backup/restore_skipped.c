/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks that are not in a point, which a VM with its former identity uses as they are. */
#include "hypervisor/vm_backup/vm_backup.h"

#include "base/file.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/snapshot/snapshot_xml.h"

char *skipped_as_in(const Hv__VmPlan *plan, const char *present, char **ret_gone)
{
	_cleanup_message_ Hv__SnapshotTask *stored = MESSAGE_NEW(snapshot_task);
	_cleanup_doc_ xmlDocPtr doc = xml_read(plan->xml);
	_cleanup_doc_ xmlDocPtr now = xml_read(present);
	_cleanup_free_ char *renamed = NULL;

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		if (!file_of_disk(plan->files, device_key(disk)))
			continue;
		MESSAGE_APPEND(stored, disks, MESSAGE_NEW(snapshot_disk));
		MESSAGE_APPEND(stored, replaced, MESSAGE_NEW(snapshot_disk));
		message_set(&stored->disks[stored->n_disks - 1]->target, device_key(disk));
		message_set(&stored->replaced[stored->n_disks - 1]->target, device_key(disk));
	}
	tree_set_content(tree_section(doc, "name"), xml_content(tree_section(now, "name")));
	bases_take(doc, now);
	renamed = xml_text(doc);
	return snapshot_xml_with_present_disks(renamed, present, stored, ret_gone);
}

/*
 * The definition that `vm remove` has left beside the disks since the point was made, or NULL. The
 * target's password does not vouch for that file, so nobody else may have been able to write it.
 */
static char *left_definition(const Hv__BackupPlan *answer, const char *then)
{
	const Hv__VmPlan former = {
	    .name = answer->plan->name, .uuid = answer->plan->uuid, .xml = (char *)then};
	_cleanup_free_ char *path = leave_path(&former, ""), *xml = NULL, *why = NULL;
	_cleanup_close_ int fd =
	    path ? open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;
	struct domain_info info;
	struct stat st;

	if (fd < 0 || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) || st.st_uid != geteuid() ||
	    (st.st_mode & (S_IWGRP | S_IWOTH)) || (uint64_t)st.st_mtime < answer->point->time_s)
		return NULL;
	xml = fd_load(fd, HV_XML_MAX, NULL);
	if (!xml || domain_xml_parse(xml, strlen(xml), &info, &why) != HV_OK ||
	    strcmp(info.uuid, former.uuid) != 0 || strcmp(info.name, former.name) != 0)
		return NULL;
	return steal_ptr(xml);
}

/* A move or a snapshot since the point has outdated the file that the point names. */
void skipped_follow_removal(Hv__BackupPlan *answer, const char *then)
{
	_cleanup_free_ char *left = left_definition(answer, then), *gone = NULL;
	_cleanup_free_ char *xml = left ? skipped_as_in(answer->plan, left, &gone) : NULL;
	_cleanup_doc_ xmlDocPtr doc = xml ? xml_read(xml) : NULL;
	size_t count = 0;

	if (!xml)
		return;
	message_set(&answer->plan->xml, xml);
	for (size_t i = 0; i < answer->n_skipped_disks; i++)
		if (device_find(doc, answer->skipped_disks[i]))
			answer->skipped_disks[count++] = answer->skipped_disks[i];
		else
			free(answer->skipped_disks[i]);
	answer->n_skipped_disks = count;
}
