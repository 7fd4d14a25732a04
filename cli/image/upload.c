/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/image/upload.h"

#include "base/child.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "storage/rbd/pools.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#define CALL_S 60

/* 0, or errno. A socket, because a write to it can do without SIGPIPE. */
static int start(struct upload *u, const Hv__RbdImage *image)
{
	int input = rbd_request_file(image), ends[2], error;

	if (input < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
		error = errno;
	} else {
		u->child = child_start(&(struct child_spec){
		    .argv = (const char *const[]){RBD_PROGRAM_LINK, "upload", NULL},
		    .in = input,
		    .out = CHILD_NOTHING,
		    .err = CHILD_KEEP,
		    .fd3 = ends[1]});
		error = child_start_error(u->child);
		u->socket = ends[0];
		close(ends[1]);
	}
	if (input >= 0)
		close(input);
	return error;
}

bool upload_begin(struct upload *u, const char *path)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_pools_find(path);
	int error;

	if (!image) {
		snprintf(u->error, sizeof(u->error), RBD_NO_STORAGE, "the pool");
		return false;
	}
	image->timeout_s = CALL_S;
	error = start(u, image);
	if (error)
		snprintf(u->error, sizeof(u->error), "cannot run rbd-volume: %s", strerror(error));
	return !error;
}

static bool await_end(struct upload *u)
{
	const struct child_result *r;

	shutdown(u->socket, SHUT_WR);
	r = child_wait(u->child, CHILD_FOREVER);
	snprintf(u->error, sizeof(u->error), "%s", *r->errors ? r->errors : "rbd-volume has ended");
	u->error[strcspn(u->error, "\n")] = '\0';
	return r->status == 0;
}

static bool send_all(int fd, const void *data, size_t len)
{
	ssize_t n = 0;

	for (size_t done = 0; n >= 0 && done < len; done += (size_t)n)
		n = TEMP_FAILURE_RETRY(
		    send(fd, (const char *)data + done, len - done, MSG_NOSIGNAL));
	return n >= 0;
}

bool upload_write(struct upload *u, const void *data, uint32_t len)
{
	if (send_all(u->socket, &len, sizeof(len)) && send_all(u->socket, data, len))
		return true;
	await_end(u);
	return false;
}

bool upload_finish(struct upload *u)
{
	return upload_write(u, "", 0) && await_end(u);
}

void upload_done(struct upload *u)
{
	if (u->child)
		await_end(u);
	if (u->socket > 0)
		close(u->socket);
	child_free(u->child);
}
