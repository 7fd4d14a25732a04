/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/members/renewal.h"

#include "base/clock.h"
#include "base/condition.h"
#include "clusterd/helper.h"
#include "proto/ids.h"

#include <string.h>

#define EVERY_MS (6 * 3600 * 1000ULL)
#define RUN_MS 600000 /* 31 hosts may be off */
/* After a failure the pause doubles: the other hosts may only be booting. */
#define PAUSE_LEAST_US (5 * HV_US_PER_S)
#define PAUSE_MOST_US (600 * HV_US_PER_S)

static void take_result(struct renewal *r, const struct child_result *result)
{
	const char *cause =
	    result->end == CHILD_EXITED ? result->output : "pki-renew does not work";

	if (result->end == CHILD_NOT_STARTED)
		cause = "pki-renew is missing: install the package hvcluster again";
	condition_set(CONDITION_CERTIFICATE_RENEWAL, "", *cause ? cause : NULL);
	if (result->status == 0)
		r->pause_us = 0;
	else if (r->pause_us < PAUSE_MOST_US)
		r->pause_us = r->pause_us ? 2 * r->pause_us : PAUSE_LEAST_US;
	r->retry_us = r->pause_us ? mono_us() + r->pause_us : 0;
}

static bool clock_has_moved(const struct renewal *r)
{
	uint64_t now_ms = wall_ms();

	return now_ms >= r->began_wall_ms + EVERY_MS || now_ms + EVERY_MS <= r->began_wall_ms;
}

void renewal_look(struct renewal *r, const char *hypervisord)
{
	const struct child_result *result = r->child ? child_wait(r->child, 0) : NULL;
	_cleanup_free_ char *program = NULL;

	if (result) {
		take_result(r, result);
		child_free(steal_ptr(r->child));
	}
	if (r->child || !(clock_has_moved(r) || (r->retry_us && mono_us() >= r->retry_us)))
		return;
	r->began_wall_ms = wall_ms();
	program = helper_beside(hypervisord, "pki-renew");
	r->child = child_start(&(struct child_spec){.argv = (const char *const[]){program, NULL},
						    .in = CHILD_NOTHING,
						    .out = CHILD_KEEP,
						    .output_max = HV_TEXT_MAX,
						    .timeout_ms = RUN_MS});
}

void renewal_done(struct renewal *r)
{
	child_free(steal_ptr(r->child));
}
