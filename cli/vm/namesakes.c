/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/namesakes.h"

#include "base/plural.h"
#include "base/text.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"

#define LISTED_MAX 20 /* a name that a nightly script gives to each new VM has hundreds */

void namesakes_done(struct namesakes *all)
{
	free(all->at);
}

struct namesake *namesakes_add(struct namesakes *all, const char *uuid, uint64_t wall_ms)
{
	struct namesake *one = NULL;

	for (size_t i = all->count; !one && i-- > 0;)
		if (strcmp(all->at[i].uuid, uuid) == 0)
			one = &all->at[i];
	if (!one) {
		all->at = hv_xrealloc(all->at, all->count + 1, sizeof(*all->at));
		one = &all->at[all->count++];
		*one = (struct namesake){.uuid = uuid};
	}
	if (!wall_ms)
		return one;
	one->first_ms = one->count++ && one->first_ms < wall_ms ? one->first_ms : wall_ms;
	one->last_ms = one->last_ms > wall_ms ? one->last_ms : wall_ms;
	return one;
}

static void describe(const struct namesakes *all, const struct namesake *one, struct buffer *list)
{
	_cleanup_free_ char *uuid = format_clean(one->uuid, false);
	char date[FORMAT_LEN];

	buffer_printf(list, "\n  %s  ", uuid);
	if (one->present)
		buffer_printf(list, "now VM %s, ", one->present);
	else if (one->removed_ms)
		buffer_printf(list, "removed %s, ", format_date(date, one->removed_ms));
	if (!one->count) {
		buffer_printf(list, "no %s", all->noun);
		return;
	}
	buffer_printf(list, "%zu %s%s of %s", one->count, all->noun, plural(one->count),
		      format_date(date, one->first_ms));
	if (one->last_ms / 1000 != one->first_ms / 1000)
		buffer_printf(list, " to %s", format_date(date, one->last_ms));
}

static int latest_first(const void *left, const void *right)
{
	const struct namesake *a = left, *b = right;

	return a->last_ms != b->last_ms ? (a->last_ms < b->last_ms) - (a->last_ms > b->last_ms)
					: strcmp(a->uuid, b->uuid);
}

static char *list_of(const struct namesakes *all)
{
	_cleanup_free_ struct namesake *sorted = hv_xmemdup(all->at, all->count * sizeof(*all->at));
	struct buffer list = {0};

	qsort(sorted, all->count, sizeof(*sorted), latest_first);
	for (size_t i = 0; i < all->count && i < LISTED_MAX; i++)
		describe(all, &sorted[i], &list);
	if (all->count > LISTED_MAX)
		buffer_printf(&list, "\n  and %zu earlier ones", all->count - LISTED_MAX);
	return buffer_take(&list);
}

enum hv_rc namesakes_choose(struct cli *cli, const struct namesakes *all, enum hv_rc rc,
			    const char **ret_uuid)
{
	const struct namesake *found = NULL;
	_cleanup_free_ char *list = NULL;
	size_t with_finds = 0;

	*ret_uuid = NULL;
	for (const struct namesake *one = all->at; one && one < all->at + all->count; one++) {
		if (!one->count)
			continue;
		found = one;
		with_finds++;
		if (one->present && strcmp(one->present, all->name) == 0) {
			*ret_uuid = one->uuid;
			return HV_OK;
		}
	}
	if (!found || all->count == 1) {
		*ret_uuid = found ? found->uuid : NULL;
		return HV_OK;
	}
	list = list_of(all);
	/* A VM that was made again under its name, and has nothing yet, must not hide the lost one. */
	if (with_finds > 1 || found->present)
		return cli_fail(cli, rc,
				SAME_COMMAND " with one of these UUIDs in place of the name",
				"several VMs were called " TYPED("%s") ":%s", all->name, list);
	cli_notice(cli, NOTICE_NAMESAKE,
		   "several VMs were called %s, and the one with %ss is taken:%s", all->name,
		   all->noun, list);
	*ret_uuid = found->uuid;
	return HV_OK;
}
