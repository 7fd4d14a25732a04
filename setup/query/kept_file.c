/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/query/kept_file.h"

#include "base/file.h"
#include "proto/message.h"

#include <search.h>
#include <string.h>

static int by_text(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void keep(void *text)
{
}

static void take_latest(const Hv__KeptRecords *all, Hv__NeedQuestion *q)
{
	void *seen = NULL;

	for (size_t i = all->n_records; i-- > 0;) {
		const Hv__KeptRecord *r = all->records[i];
		Hv__NeedQuestion *part = q->vms_only ? r->stopped : r->started;
		char **latest = tsearch(r->uuid, &seen, by_text);

		hv_assert(latest);
		if (*latest != r->uuid || !part)
			continue;
		for (size_t k = 0; k < part->n_others; k++)
			MESSAGE_APPEND(q, others, part->others[k]);
		part->n_others = 0;
	}
	tdestroy(seen, keep);
}

bool kept_file_apply(Hv__QueryPlan *plan)
{
	_cleanup_message_ Hv__KeptRecords *all = NULL;
	_cleanup_free_ uint8_t *data = NULL;
	_cleanup_close_ int fd = -1;

	if (!*plan->kept_file)
		return true;
	fd = open(plan->kept_file, O_RDONLY | O_CLOEXEC);
	data = hv_xcalloc(plan->kept_bytes + 1, 1);
	if (fd >= 0 && fd_read_all(fd, data, plan->kept_bytes) == (ssize_t)plan->kept_bytes)
		all = hv__kept_records__unpack(NULL, plan->kept_bytes, data);
	if (!all || !plan->query->need)
		return false;
	take_latest(all, plan->query->need);
	return true;
}
