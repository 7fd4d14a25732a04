/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/qemu_guard.h"

#include "base/clock.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/storage/host.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define POLL_MS 500

static void *guard(void *data)
{
	const struct qemu_guard *g = data;

	while (poll(&(struct pollfd){.fd = g->ended, .events = POLLIN}, 1, POLL_MS) <= 0) {
		uint64_t kill_us = g->kill_us ? g->kill_us : g->job->deadline_us;
		bool due = mono_us() >= kill_us || atomic_load(&g->job->cancel);
		pid_t pid = due ? qemu_proc_find(g->job->uuid) : 0;

		if (pid > 0 && host_must_close(pid))
			qemu_proc_kill(pid, g->job->uuid);
	}
	return NULL;
}

void qemu_guard_begin(struct qemu_guard *g, const struct job *j, uint64_t kill_us)
{
	*g = (struct qemu_guard){.job = j, .kill_us = kill_us, .ended = eventfd(0, EFD_CLOEXEC)};
	if (g->ended >= 0 && pthread_create(&g->thread, NULL, guard, g) != 0) {
		close(g->ended);
		g->ended = -1;
	}
}

void qemu_guard_end(struct qemu_guard *g)
{
	if (g->ended < 0)
		return;
	eventfd_write(g->ended, 1);
	pthread_join(g->thread, NULL);
	close(g->ended);
}
