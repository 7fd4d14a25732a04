/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/departure_watch.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/thread.h"
#include "hypervisor/running/domain_log.h"
#include "hypervisor/running/qemu_proc.h"

#include <string.h>

#define PATIENCE_US (500 * HV_US_PER_MS) /* the next question comes after a second */
#define POLL_US (5 * HV_US_PER_MS)

static bool read_noted(const char *folder, struct departures *ret)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/" DEPARTURES_FILE, folder);
	size_t len = 0;
	_cleanup_free_ char *data = file_load(path, sizeof(*ret), &len);

	if (!data || len != sizeof(*ret))
		return false;
	memcpy(ret, data, len);
	return ret->count && ret->count <= DEPARTURES_MAX;
}

static void *keep_proven(void *user)
{
	struct departure_watch *w = user;
	uint32_t kept = 0;

	for (size_t i = 0; i < w->found.count; i++) {
		struct departure d = w->found.items[i];

		d.name[HV_NAME_MAX] = d.uuid[HV_UUID_LEN] = '\0';
		d.left_us = domain_log_left_us(d.name, CLOCK_BOOTTIME);
		if (d.left_us && qemu_proc_cannot_run(d.uuid))
			w->found.items[kept++] = d;
	}
	w->found.count = kept;
	w->busy = false;
	return NULL;
}

void departure_watch_look(struct departure_watch *w, const char *folder, struct departures *ret)
{
	uint64_t until_us = boot_us() + PATIENCE_US;

	ret->count = 0;
	if (w->busy || !read_noted(folder, &w->found))
		return;
	w->busy = true;
	if (!thread_start(keep_proven, w)) {
		w->busy = false;
		return;
	}
	while (w->busy && boot_us() < until_us)
		usleep(POLL_US);
	if (!w->busy)
		*ret = w->found;
}
