/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/snapshot/merge_flush.h"

#include "hypervisor/backup/bitmap.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/running/disk_flush.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "proto/message.h"
#include "storage/qemu_img.h"

#include <string.h>

/* `layer`: a <disk> or a <backingStore>. */
static const json_t *node_of(const json_t *nodes, xmlNodePtr layer)
{
	return bitmap_node(
	    nodes, tree_get(layer, tree_is_element(layer, "disk") ? "source" : NULL, "index"));
}

static const char *name_of(const json_t *nodes, xmlNodePtr layer)
{
	return json_string_value(json_object_get(node_of(nodes, layer), "node-name"));
}

static bool is_read_only(const json_t *nodes, xmlNodePtr layer)
{
	return json_is_true(json_object_get(node_of(nodes, layer), "ro"));
}

enum merge_flush merge_secure(struct step *s, const Hv__SnapshotDisk *merge, const char *target)
{
	_cleanup_doc_ xmlDocPtr live = pool_disks_resolved(change_read_live(s->domain));
	json_auto_t *nodes = bitmap_nodes(s->domain);
	xmlNodePtr disk = device_find(live, target), base = tree_child(disk, "backingStore");

	while (base && strcmp(device_source(base), merge->image) != 0)
		base = tree_child(base, "backingStore");
	if (!base || !name_of(nodes, base))
		return MERGE_UNKNOWN;
	/* An aborted merge also leaves a base writable, and the next one then does not even try to flush. */
	if (is_read_only(nodes, base) ||
	    disk_flush(s->domain, disk, name_of(nodes, base), true) == HV_OK)
		return host_name_bases(s->domain, target) ? MERGE_DURABLE : MERGE_UNKNOWN;
	if (qemu_tell(s->domain, "change-backing-file",
		      json_pack("{ss? ss? ss}", "device", name_of(nodes, disk), "image-node-name",
				name_of(nodes, base->parent), "backing-file", merge->overlay)))
		return MERGE_TAKEN_BACK;
	return MERGE_ON_BAD_BASE;
}

bool merge_confirm_flush(struct step *s, const Hv__SnapshotDisk *merge, const char *target)
{
	enum merge_flush found = merge_secure(s, merge, target);

	if (found == MERGE_UNKNOWN)
		step_libvirt_failed(s, "asking QEMU for its disks");
	else if (found != MERGE_DURABLE)
		job_finish(s->job, HV_IO,
			   "the storage has not kept the data of the merge, and may be full: stop "
			   "the VM now, "
			   "make room, and run 'hvcluster vm snapshot merge %s'%s. The data is "
			   "still in %s",
			   s->job->name, found == MERGE_TAKEN_BACK ? "" : " BEFORE the next start",
			   merge->overlay);
	return found == MERGE_DURABLE;
}

static enum hv_rc put_on_overlay(const char *above, const Hv__SnapshotDisk *merge, char **ret_why)
{
	struct disk_image image;
	enum hv_rc rc;

	file_call(FILE_UNCACHE, above, NULL);
	rc = qemu_img_info(above, "qcow2", &image, ret_why);
	/* A file that cannot be read fails the start that needs it, but a hang may be over by then. */
	if (rc == HV_TIMEOUT)
		return rc;
	free(steal_ptr(*ret_why));
	if (rc != HV_OK || strcmp(image.backing, merge->image) != 0)
		return HV_OK;
	if (qemu_img_info(merge->overlay, "qcow2", &image, ret_why) != HV_OK)
		return HV_IO;
	file_call(FILE_UNCACHE, merge->image, NULL);
	return program_run(qemu_img_rebase(above, merge->overlay, "qcow2", true), QEMU_IMG_QUICK_MS,
			   ret_why);
}

char *merge_take_back(const Hv__SnapshotTask *d)
{
	_cleanup_free_ char *why = NULL;

	for (size_t i = 0; d->n_disks && i < d->n_files; i++)
		if (put_on_overlay(d->files[i], d->disks[0], &why) != HV_OK)
			return hv_xasprintf("an interrupted merge cannot be taken back: %s", why);
	return NULL;
}

char *merge_prepare_start(const struct job *j)
{
	_cleanup_message_ Hv__SnapshotTask *d = NULL;

	if (j->task && strcmp(j->task->step, MERGE_STEP_NAME) == 0)
		d = message_unpack(&hv__snapshot_task__descriptor, j->task->data);
	return d ? merge_take_back(d) : NULL;
}
