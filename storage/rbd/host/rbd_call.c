/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/host/rbd_call.h"

#include "base/clock.h"
#include "base/size.h"
#include "storage/rbd/host/rbd_hosts.h"
#include "hypervisor/job/job_program.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
#include "storage/rbd/pools.h"
#include "storage/room.h"

#define POLL_MS 100
#define PROBE_US (20 * HV_US_PER_S)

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

struct program *rbd_call_start(struct job *j, const char *verb, const char *name, int fd)
{
	_cleanup_message_ Hv__RbdImage *image = find(j, name);

	return image ? rbd_program_start_with(verb, image, RBD_CALL_S, fd) : NULL;
}

bool rbd_call_wait(struct job *j, struct program *p, uint64_t until_us)
{
	while (p && !program_wait(p, POLL_MS)) {
		program_follow(p, j);
		if (atomic_load(&j->cancel))
			job_finish(j, HV_CANCELLED, "cancelled");
		else if (mono_us() >= (until_us ? until_us : j->deadline_us - JOB_STUCK_US))
			job_finish(j, HV_IO, RBD_SILENT_TEXT);
		else
			continue;
		return false;
	}
	if (p && program_error(p))
		job_finish(j, HV_IO, "%s", rbd_program_error(p));
	return p && !program_error(p);
}

bool rbd_call_probe(struct job *j, const char *name, uint64_t bytes)
{
	enum { SIZE = 3, FREE }; /* in the output of "show"; a size of 0 is unknown */
	_cleanup_message_ Hv__RbdImage *pool = find(j, name);
	_cleanup_program_ struct program *p =
	    pool ? rbd_program_start("probe", pool, RBD_PROBE_S) : NULL;
	_cleanup_free_ char *lack = NULL;
	struct space space = {0};

	if (!rbd_call_wait(j, p, mono_us() + PROBE_US))
		return false;
	space.bytes = rbd_number_in(program_output(p), SIZE);
	space.free_bytes = rbd_number_in(program_output(p), FREE);
	lack = bytes ? room_lack(pool->pool, space, bytes, ROOM_ORDINARY) : NULL;
	if (lack)
		job_finish(j, HV_IO, "the memory needs more space in its pool: %s", lack);
	return !lack;
}
