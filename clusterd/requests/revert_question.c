/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/revert_question.h"

#include "hypervisor/definition/kept.h"
#include "proto/message.h"
#include "resource/controller/task/revert.h"
#include "resource/controller/task/snapshot_plan.h"

/* The present disk files tell the host whether a disk has left its base since the snapshot. */
static void add_present_files(const char *xml, Hv__SnapshotTask *d)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	for (const struct kept *k = kept.at; k < kept.at + kept.count; k++)
		if (k->kind == KEPT_DISK && *k->path == '/') {
			Hv__SnapshotDisk *disk = MESSAGE_NEW(snapshot_disk);

			message_set(&disk->target, k->target);
			message_set(&disk->image, k->path);
			MESSAGE_APPEND(d, disks, disk);
		}
}

bool revert_question(const struct cluster *c, const struct vm *vm, Hv__Query *query)
{
	_cleanup_message_ Hv__SnapshotTask *asked =
	    message_unpack(&hv__snapshot_task__descriptor, query->body);
	_cleanup_message_ Hv__SnapshotTask *d = MESSAGE_NEW(snapshot_task);
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, asked->name);

	if (!s)
		return false;
	d->action = HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT;
	d->memory = asked->memory;
	d->running = vm->node;
	d->compares = d->takes_images = d->judges = true;
	add_present_files(query->xml, d);
	snapshot_sketch_revert(&vm->snapshots, s, d);
	revert_ask(c, vm, s, d);
	free(query->body.data);
	query->body = message_pack(&d->base);
	return true;
}
