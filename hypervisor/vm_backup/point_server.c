/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the disks of a point on a Unix socket, until the program ends. */
#include "hypervisor/vm_backup/vm_backup.h"

#include "base/clock.h"
#include "base/thread.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define CLIENT_THREADS 8 /* so that a guest's read does not wait behind those that fill its disk */
#define BEAT_MS 200

struct service {
	int fd; /* the listener, or one client */
	struct nbd_export *exports;
	size_t count;
};

static atomic_uint clients;
static _Atomic uint64_t left_us; /* when the latest client has left */

uint64_t point_server_idle_us(void)
{
	uint64_t since_us = clients ? 0 : left_us;

	return since_us ? mono_us() - since_us : 0;
}

static void *serve_client(void *data)
{
	_cleanup_free_ struct service *s = data;

	clients++;
	nbd_serve(s->fd, s->exports, s->count, CLIENT_THREADS);
	close(s->fd);
	left_us = mono_us();
	clients--;
	return NULL;
}

static void *accept_clients(void *data)
{
	const struct service *listener = data;
	struct pollfd wait = {.fd = listener->fd, .events = POLLIN};

	for (;;) {
		int fd =
		    poll(&wait, 1, BEAT_MS) > 0 ? accept4(wait.fd, NULL, NULL, SOCK_CLOEXEC) : -1;
		struct service client = {fd, listener->exports, listener->count};

		/* A server without requests does not hang. */
		if (!activity.reading) {
			activity.idle_us = mono_us();
			activity.beats++;
		}
		if (fd >= 0 && !thread_start(serve_client, hv_xmemdup(&client, sizeof(client))))
			fail(HV_LIMIT, "no thread could be made");
	}
	return NULL;
}

static int listen_on(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (strlen(path) >= sizeof(address.sun_path))
		fail(HV_LIMIT, "%s is too long for a socket", path);
	memcpy(address.sun_path, path, strlen(path));
	unlink(path); /* of a server that was killed */
	if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 ||
	    listen(fd, SOMAXCONN) != 0)
		fail_errno("listen on", path);
	return fd;
}

void point_serve(const struct contents *c, const char *socket_path)
{
	const json_t *disks = json_object_get(c->manifest, "disks");
	struct service *s = hv_xcalloc(1, sizeof(*s));

	s->count = json_array_size(disks);
	s->exports = hv_xcalloc(s->count + 1, sizeof(*s->exports));
	for (size_t i = 0; i < s->count; i++)
		s->exports[i] = disk_export(
		    c->repo, point_disk(c, member_text(json_array_get(disks, i), "name")));
	s->fd = listen_on(socket_path);
	left_us = mono_us();
	if (!thread_start(accept_clients, s))
		fail(HV_LIMIT, "no thread could be made");
}
