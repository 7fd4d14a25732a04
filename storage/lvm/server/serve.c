/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The threads that take FUSE's requests. libfuse's own loop gives each thread a buffer, which is cold at its next turn,
 * and in which a write's data is not aligned for the LUN. Here one thread at a time reads, into a buffer of bulk.c.
 */
#define FUSE_USE_VERSION 312

#include "storage/lvm/server/files.h"

#include "base/thread.h"

#include <fuse_lowlevel.h>
#include <linux/fuse.h>

#define THREADS_MAX 1024 /* each caller that waits for the array or the lock has one */
#define IDLE_MAX 16
#define HEAD_AT (LUN_BLOCK - sizeof(struct fuse_in_header) - sizeof(struct fuse_write_in))

static pthread_mutex_t reading = PTHREAD_MUTEX_INITIALIZER;
static atomic_uint threads = 1, idle;

/* After an unmount the next probe starts a new server, if the storage is still wanted. */
static struct fuse_buf receive(struct fuse_session *session, struct bulk *b)
{
	GUARD(&reading);
	struct fuse_buf got;
	int result;

	*b = bulk_take(BULK_MAX);
	do {
		got = (struct fuse_buf){.mem = (char *)b->data + HEAD_AT};
		result = fuse_session_receive_buf(session, &got);
	} while (result == -EINTR || result == -EAGAIN);
	if (result <= 0)
		_exit(0);
	return got;
}

/* A small request may wait for long, and does not keep a huge page meanwhile. */
static void take_request(struct fuse_session *session)
{
	_cleanup_bulk_ struct bulk b = {0};
	_cleanup_free_ void *small = NULL;
	struct fuse_buf got;

	idle++;
	got = receive(session, &b);
	if (--idle == 0 && threads < THREADS_MAX)
		threads += thread_start(serve_requests, session);
	if (got.size < BULK_BYTES) {
		got.mem = small = hv_xmemdup(got.mem, got.size);
		bulk_done(&b);
	}
	fuse_session_process_buf(session, &got);
}

void *serve_requests(void *session)
{
	do
		take_request(session);
	while (idle < IDLE_MAX);
	threads--;
	return NULL;
}
