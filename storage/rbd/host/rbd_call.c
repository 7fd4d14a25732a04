/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/host/rbd_call.h"

#include "base/clock.h"
#include "base/size.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/volume_call.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
#include "storage/rbd/host/rbd_hosts.h"
#include "storage/rbd/host/rbd_keys.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_watch.h"
#include "storage/room.h"

#define PROBE_US (20 * HV_US_PER_S)

static const char *const words[] = {
    [VOLUME_SIZE] = "size",
    [VOLUME_DATA] = "data",
    [VOLUME_CREATE] = "create",
    [VOLUME_GROW] = "grow",
    [VOLUME_REMOVE] = "remove",
    [VOLUME_DROP_DATA] = "drop-data",
    [VOLUME_CHECK_IDLE] = "holder",
    [VOLUME_CHECK_REMOVABLE] = "check-remove",
    [VOLUME_CHECK_UNUSED] = "check-unused",
    [VOLUME_UNSAVED] = "unsaved",
    [VOLUME_SNAPSHOT] = "resnapshot",
    [VOLUME_ROLLBACK] = "rollback",
    [VOLUME_UNSNAPSHOT] = "unsnapshot",
    [VOLUME_READ] = "read",
    [VOLUME_READ_HEAD] = "read-head",
    [VOLUME_STORE_MEMORY] = "store-memory",
    [VOLUME_REMOVE_MEMORY] = "remove-memory",
    [VOLUME_REMOVE_SMALL_FILE] = "remove-object",
};

static Hv__RbdImage *find(struct job *j, const char *name)
{
	_cleanup_free_ char *copy = hv_xstrdup(name);
	char *snapshot = copy;
	Hv__RbdImage *image = rbd_pools_find(strsep(&snapshot, "@"));

	if (!image) {
		copy[strcspn(copy, "/")] = '\0';
		job_finish(j, HV_REFUSED,
			   "the Ceph pool must be a storage for this: " RBD_ADD_COMMAND,
			   volume_name_bare(copy));
		return NULL;
	}
	message_set(&image->snapshot, snapshot ? snapshot : "");
	image->stopped = j->task && !j->task->live;
	if (image->stopped)
		rbd_hosts_give(image);
	return image;
}

static struct program *start(struct job *j, enum volume_call call, const char *name, int fd)
{
	_cleanup_message_ Hv__RbdImage *image = find(j, name);

	return image ? rbd_program_start_with(words[call], image, RBD_CALL_S, fd) : NULL;
}

static struct program *start_by_way(enum volume_call call, const Hv__RbdImage *way)
{
	return rbd_program_start(words[call], way, RBD_CALL_S);
}

static bool check_writable(struct job *j, const char *name, uint64_t bytes)
{
	enum { SIZE = 3, FREE }; /* in the output of "show"; a size of 0 is unknown */
	_cleanup_message_ Hv__RbdImage *pool = find(j, name);
	_cleanup_program_ struct program *p =
	    pool ? rbd_program_start("probe", pool, RBD_PROBE_S) : NULL;
	_cleanup_free_ char *lack = NULL;
	struct space space = {0};

	if (!volume_call_wait(j, name, p, mono_us() + PROBE_US))
		return false;
	space.bytes = rbd_number_in(program_output(p), SIZE);
	space.free_bytes = rbd_number_in(program_output(p), FREE);
	lack = bytes ? room_lack(pool->pool, space, bytes, ROOM_ORDINARY) : NULL;
	if (lack)
		job_finish(j, HV_IO, "the memory needs more space in its pool: %s", lack);
	return !lack;
}

static char *fault_of(const char *name)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_pools_find(name);
	char *why = NULL;

	if (!image)
		return hv_xasprintf(RBD_NO_STORAGE, name);
	program_run(rbd_program_start("size", image, RBD_PROBE_S), 2 * RBD_PROBE_S * 1000, &why);
	return why;
}

/* Only the cluster's own images are known to be in a storage. */
static char *medium_fault(xmlNodePtr drive)
{
	const char *source = device_source(drive);

	return strstr(source, "/" RBD_STORED_IMAGE) ? fault_of(source) : NULL;
}

static bool start_measure(virConnectPtr v, xmlNodePtr disk, const char *snapshot,
			  struct program **ret)
{
	_cleanup_message_ Hv__RbdImage *way = rbd_keys_image(v, disk);

	if (way && snapshot)
		message_set(&way->snapshot, snapshot);
	*ret = way ? start_by_way(VOLUME_SIZE, way) : NULL;
	return true;
}

static uint64_t measured_bytes(const char *output)
{
	return strtoull(output, NULL, 10);
}

const struct disk_verbs rbd_disks = {
    .medium_fault = medium_fault,
    .start_measure = start_measure,
    .measured_bytes = measured_bytes,
};

const struct call_verbs rbd_calls = {
    .silent_text = "Ceph does not answer in time, or is full: see 'ceph health detail'",
    /* A call that the lock's holder carries out has no time limit of its own. */
    .patience_us = 2 * HV_US_PER_S * RBD_CALL_S,
    .start = start,
    .start_by_way = start_by_way,
    .rc = rbd_program_rc,
    .error = rbd_program_error,
    .detach = rbd_program_detach,
    .watch = rbd_watch_poll,
    .check_writable = check_writable,
    .outside_storage = rbd_outside_storage,
};
