/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/process/chores.h"

#include "base/deadline.h"

void chores_time_has_come(struct chores *c)
{
	c->resumes = c->owed;
}

uint64_t chores_do(struct chores *c, const struct chore_list *list, void *user, uint64_t now_us)
{
	uint64_t at_us = 0;

	hv_assert(list->count <= CHORES_MAX);
	if (!c->resumes)
		c->owed = list->count;
	c->resumes = false;
	for (; c->owed; c->owed--) {
		if (!c->put_off_us)
			c->put_off_us = now_us;
		if (now_us < c->put_off_us + CHORES_PATIENCE_US && list->must_pause())
			return now_us;
		c->due_us[c->next] = list->at[c->next](user);
		c->next = (c->next + 1) % list->count;
		c->put_off_us = 0;
	}
	for (size_t i = 0; i < list->count; i++)
		at_us = deadline_sooner(at_us, c->due_us[i]);
	return at_us;
}
