/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/host/rbd_tidy.h"

#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/query/query.h"
#include "hypervisor/vm_files/vm_files.h"
#include "storage/rbd/host/rbd_keys.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_object.h"
#include "storage/rbd/rbd_program.h"

#include <syslog.h>

#define POLL_MS 250

static void tidy_image(xmlNodePtr disk, const char *uuid)
{
	const char *name = disk_image(disk);
	_cleanup_free_ char *volume = disk_path(disk);
	_cleanup_free_ char *state = hv_xasprintf("%s/%s" REPLICA_SUFFIX, volume, uuid),
			    *why = rbd_outside_storage(rbd_disk_read(disk));
	_cleanup_message_ Hv__RbdImage *image = rbd_pools_find(name);

	if (!image)
		return;
	message_set(&image->snapshot, RBD_SNAPSHOT_OF_REPLICA);
	if (why ||
	    program_run(rbd_program_start("tidy", image, RBD_CALL_S), 2 * RBD_CALL_S * 1000,
			&why) != HV_OK ||
	    rbd_object_delete(state, &why) != HV_OK)
		syslog(LOG_WARNING, "%s may keep the snapshot of its former replica: %s", name,
		       why);
}

void rbd_tidy_replica(const char *xml, const char *uuid)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(strstr(xml, "protocol") ? xml : NULL);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_own(disk) && disk_image(disk))
			tidy_image(disk, uuid);
}

/* A pool that was not added is reached as a disk of the query's VM is. */
static struct program *start_sweep(struct query *q, const Hv__BackupSweep *request)
{
	_cleanup_free_ char *prefix = hv_xasprintf(RBD_SNAPSHOT_OF_BACKUP "%.8s-", request->writer);
	_cleanup_doc_ xmlDocPtr doc = tree_read(*q->head->xml ? q->head->xml : NULL);
	_cleanup_message_ Hv__RbdImage *pool = rbd_pools_find(request->pool);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (!pool && disk_image(disk) && storage_lies_in(disk_image(disk), request->pool))
			pool = rbd_keys_image(query_libvirt(q), disk);
	if (!pool)
		return NULL;
	message_set(&pool->name, "");
	message_set(&pool->snapshot, prefix);
	return rbd_program_start("tidy", pool, RBD_CALL_S);
}

enum hv_rc query_backup_sweep(struct query *q, const Hv__BackupSweep *request,
			      Hv__NoArguments *reply)
{
	_cleanup_program_ struct program *p = start_sweep(q, request);

	if (!p)
		return query_fail(q, HV_NOT_FOUND, NULL, "the host has no key for it");
	while (!program_wait(p, POLL_MS))
		if (query_abandoned(q))
			return query_fail(q, HV_CANCELLED, NULL, "cancelled");
	return program_error(p) ? query_fail(q, HV_IO, NULL, "%s", rbd_program_error(p)) : HV_OK;
}
