/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/qemu_guard.h"

#include "base/clock.h"
#include "hypervisor/running/qemu_proc.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define POLL_MS 500

/* QEMU loads the library with its first image. libvirt may not answer now. */
bool rbd_qemu_has_images(pid_t pid)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/maps", (int)pid), *line = NULL;
	FILE *maps = fopen(path, "re");
	bool found = false;
	size_t size = 0;

	if (!maps)
		return false;
	while (!found && getline(&line, &size, maps) > 0)
		found = strstr(line, "/librbd.so");
	fclose(maps);
	return found;
}

static void *guard(void *data)
{
	const struct rbd_guard *g = data;

	while (poll(&(struct pollfd){.fd = g->ended, .events = POLLIN}, 1, POLL_MS) <= 0) {
		uint64_t kill_us = g->kill_us ? g->kill_us : g->job->deadline_us;
		bool due = mono_us() >= kill_us || atomic_load(&g->job->cancel);
		pid_t pid = due ? qemu_proc_find(g->job->uuid) : 0;

		if (pid > 0 && rbd_qemu_has_images(pid))
			qemu_proc_kill(pid, g->job->uuid);
	}
	return NULL;
}

void rbd_guard_begin(struct rbd_guard *g, const struct job *j, uint64_t kill_us)
{
	*g = (struct rbd_guard){.job = j, .kill_us = kill_us, .ended = eventfd(0, EFD_CLOEXEC)};
	if (g->ended >= 0 && pthread_create(&g->thread, NULL, guard, g) != 0) {
		close(g->ended);
		g->ended = -1;
	}
}

void rbd_guard_end(struct rbd_guard *g)
{
	if (g->ended < 0)
		return;
	eventfd_write(g->ended, 1);
	pthread_join(g->thread, NULL);
	close(g->ended);
}
