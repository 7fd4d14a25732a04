/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/handover.h"

#include "base/clock.h"
#include "base/file.h"
#include "hypervisor/running/domain_log.h"
#include "hypervisor/running/qemu_guard.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/storage/host.h"

#include <poll.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <unistd.h>

#define GIVE_UP_POLL_MS 250
#define EXIT_MS 100 /* a killed QEMU that needs longer hangs on its storage */
#define EXIT_POLL_US 250
#define CLOSE_POLL_US 10000

static bool wait_for_line(int watch, const char *name, const atomic_bool *give_up)
{
	char events[1024];

	/* A line that is there already may be of an earlier run. */
	if (domain_log_left(name))
		return false;
	while (!atomic_load(give_up))
		if (poll(&(struct pollfd){.fd = watch, .events = POLLIN}, 1, GIVE_UP_POLL_MS) > 0 &&
		    read(watch, events, sizeof(events)) > 0 && domain_log_left(name))
			return true;
	return false;
}

static bool end_qemu(const struct qemu_held *qemu, uint32_t grace_ms, const atomic_bool *give_up)
{
	const uint64_t kill_ms = mono_ms() + grace_ms;

	while (!atomic_load(give_up)) {
		const uint64_t now_ms = mono_ms();
		const bool ends_now = now_ms >= kill_ms && now_ms < kill_ms + EXIT_MS;

		if (now_ms >= kill_ms)
			qemu_held_kill(qemu);
		if (qemu_held_has_stopped(qemu, ends_now ? EXIT_POLL_US : CLOSE_POLL_US))
			return true;
	}
	return false;
}

void handover_watch(const struct handover *h)
{
	_cleanup_free_ char *log = hv_xasprintf(DOMAIN_LOG_DIR "/%s.log", h->name);
	_cleanup_close_ int watch = inotify_init1(IN_CLOEXEC); /* closing it takes milliseconds */
	struct qemu_held qemu;
	uint32_t grace_ms;

	if (watch < 0 || !qemu_proc_hold(h->uuid, &qemu))
		return;
	prctl(PR_SET_TIMERSLACK, 1UL); /* inherited slack would lengthen the pause */
	grace_ms = host_must_close(qemu.pid) ? QEMU_CLOSE_MS : 0;
	if (inotify_add_watch(watch, log, IN_MODIFY) >= 0 &&
	    wait_for_line(watch, h->name, h->give_up) && end_qemu(&qemu, grace_ms, h->give_up))
		h->left(h->user);
	close(qemu.fd);
}
