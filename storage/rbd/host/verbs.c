/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ceph's verbs in hypervisord, and its probe. */
#include "base/clock.h"
#include "proto/message.h"
#include "proto/volume_name.h"
#include "storage/rbd/host/rbd_call.h"
#include "storage/rbd/host/rbd_hosts.h"
#include "storage/rbd/host/rbd_keys.h"
#include "storage/rbd/host/rbd_locks.h"
#include "storage/rbd/host/rbd_tidy.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_program.h"
#include "storage/rbd/rbd_qemu.h"

/* A pool that was not added has no key. */
static bool probe_input(const char *place, int *ret_input)
{
	_cleanup_message_ Hv__RbdImage *pool = rbd_keys_pool(place);

	if (!pool)
		return false;
	pool->timeout_s = RBD_PROBE_S;
	pool->with_redundancy = true;
	rbd_hosts_give(pool);
	*ret_input = rbd_request_file(pool);
	return true;
}

static void probe_passed(const char *place)
{
	rbd_hosts_blocked(volume_name_bare(place));
}

static const char *probe_failure(int status, const char *said)
{
	return status == RBD_STATUS_NO_LIBRARY ? RBD_NO_LIBRARY : said;
}

static const struct probe_verbs probe = {
    .program = RBD_PROGRAM,
    .rest_us = 5 * HV_US_PER_S, /* each probe is a new session of a monitor */
    .input = probe_input,
    .passed = probe_passed,
    .failure = probe_failure,
};

static void open_disks(struct opening *o, xmlNodePtr top)
{
	o->changed |= rbd_keys_open(o->v, top);
}

const struct host_verbs rbd_host_verbs = {
    .init = rbd_pools_init,
    .configure = rbd_keys_set,
    .set_hosts = rbd_hosts_set,
    .probe = &probe,
    .calls = &rbd_calls,
    .disks = &rbd_disks,
    .keeps_files = rbd_pools_keep_files,
    .way_to_storage = rbd_keys_pool,
    .way_to_disk = rbd_keys_image,
    .open_disks = open_disks,
    .prepare_start = rbd_locks_before_start,
    .start_warning = rbd_locks_warning,
    .prepare_release = rbd_locks_release,
    .resumed = rbd_locks_after_resume,
    .must_close = rbd_qemu_has_images,
    .tidy_replica = rbd_tidy_replica,
};
