/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls by which a step looks at its job, and ends it. */
#include "hypervisor/job/job.h"

#include <stdarg.h>
#include <stdio.h>

void job_forget_found(struct job *j)
{
	for (size_t i = 0; i < j->n_found; i++)
		hv__overlay__free_unpacked(j->found[i], NULL);
	free(steal_ptr(j->found));
	j->n_found = 0;
}

bool job_reached_goal(const struct job *j)
{
	const struct job_kind *k = job_kind_get(j->kind);

	return k && (k->goal & 1U << j->observed);
}

void job_keeps_nothing(struct job *j _unused_)
{
}

static _printf_(4, 0) void finish(struct job *j, enum hv_rc rc, uint32_t codes, const char *fmt,
				  va_list ap)
{
	vsnprintf(j->text, sizeof(j->text), fmt, ap);
	hv_text_flatten(j->text); /* libvirt passes on several lines of QEMU's output */
	j->rc = rc;
	j->codes = codes;
}

enum job_step job_finish(struct job *j, enum hv_rc rc, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	finish(j, rc, 0, fmt, ap);
	va_end(ap);
	return JOB_DONE;
}

enum job_step job_finish_with(struct job *j, enum hv_rc rc, uint32_t codes, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	finish(j, rc, codes, fmt, ap);
	va_end(ap);
	return JOB_DONE;
}

enum job_step job_wait(struct job *j, uint32_t ms)
{
	j->wait_ms = ms;
	return JOB_WAIT;
}
