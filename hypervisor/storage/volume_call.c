/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/volume_call.h"

#include "base/clock.h"
#include "hypervisor/job/job_program.h"

#define POLL_MS 100

struct program *volume_call_start(struct job *j, enum volume_call call, const char *name, int fd)
{
	return host_calls_at(name)->start(j, call, name, fd);
}

bool volume_call_wait(struct job *j, const char *name, struct program *p, uint64_t until_us)
{
	while (p && !program_wait(p, POLL_MS)) {
		program_follow(p, j);
		if (atomic_load(&j->cancel))
			job_finish(j, HV_CANCELLED, "cancelled");
		else if (mono_us() >= (until_us ? until_us : j->deadline_us - JOB_STUCK_US))
			job_finish(j, HV_IO, "%s", host_calls_at(name)->silent_text);
		else
			continue;
		return false;
	}
	if (p && program_error(p))
		job_finish(j, HV_IO, "%s", host_calls_at(name)->error(p));
	return p && !program_error(p);
}

const char *volume_call_title(const char *name)
{
	return storage_kind_title(storage_kind_at(name));
}
