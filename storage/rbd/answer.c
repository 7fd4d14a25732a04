/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/answer.h"

#include "base/clock.h"
#include "proto/message.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_program.h"

#include <inttypes.h>
#include <string.h>

char *answer_place_of(const char *protocol, const char *name)
{
	_cleanup_message_ Hv__RbdImage *pool =
	    strcmp(protocol, "rbd") == 0 ? rbd_pools_find(name) : NULL;

	return pool ? hv_xstrdup(pool->pool) : NULL;
}

bool answer_is_overdue(const char *place)
{
	_cleanup_message_ Hv__RbdImage *pool = rbd_pools_find(place);
	/* Another missing object each time, so that one placement group does not stand for the pool. */
	_cleanup_free_ char *object = hv_xasprintf("hvcluster-absent-%" PRIu64, mono_us());
	struct program *p;
	bool overdue;

	if (!pool)
		return false;
	message_set(&pool->name, object);
	p = rbd_program_start("date-object", pool, RBD_PROBE_S);
	while (!program_wait(p, 1000))
		continue;
	overdue = rbd_program_rc(p) == HV_TIMEOUT;
	program_free(p);
	return overdue;
}
