/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/memory_meter.h"

#include "base/proc_figures.h"
#include "hypervisor/running/qemu_proc.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define LOOK_MS 1000
#define UNIT_KIB (4U << 10) /* a QEMU that only waits moves less */

/*
 * Each page is at most made resident once, and read or written once. So the remainder reaches 0 even if
 * the call hangs while the guest runs and uses its disks.
 */
static uint64_t left_kib(pid_t qemu, uint64_t moved_before)
{
	uint64_t total = 2 * proc_mapped_kib(qemu), moved = proc_moved_bytes(qemu);
	uint64_t done =
	    proc_resident_kib(qemu) + (moved > moved_before ? moved - moved_before : 0) / 1024;

	return total > done ? total - done : 0;
}

static void *measure(void *data)
{
	const struct memory_meter *m = data;
	uint64_t moved_before = 0;

	while (poll(&(struct pollfd){.fd = m->ended, .events = POLLIN}, 1, LOOK_MS) <= 0) {
		pid_t qemu = qemu_proc_by_pidfile(m->job->name);

		if (!qemu)
			continue;
		if (!moved_before)
			moved_before = proc_moved_bytes(qemu);
		job_remainder(m->job, left_kib(qemu, moved_before) / UNIT_KIB);
		if (m->job->kind != HV_JOB_START)
			job_flushes(m->job);
	}
	return NULL;
}

void memory_meter_begin(struct memory_meter *m, struct job *j)
{
	*m = (struct memory_meter){.job = j, .ended = j->stall_ms ? eventfd(0, EFD_CLOEXEC) : -1};
	if (m->ended >= 0 && pthread_create(&m->thread, NULL, measure, m) != 0) {
		close(m->ended);
		m->ended = -1;
	}
}

void memory_meter_end(struct memory_meter *m)
{
	if (m->ended < 0)
		return;
	eventfd_write(m->ended, 1);
	pthread_join(m->thread, NULL);
	close(m->ended);
}

virDomainPtr memory_meter_create(struct job *j, virConnectPtr v, const char *xml)
{
	_cleanup_(memory_meter_end) struct memory_meter meter;

	memory_meter_begin(&meter, j);
	return virDomainCreateXML(v, xml, 0);
}
