/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/retention.h"

#include "base/duration.h"
#include "proto/damaged_disk.h"

#include <string.h>
#include <time.h>

#define HOUR_S 3600
/* The end of the year 9999. Later dates count as this one. */
#define DATE_MAX_S 253402300799ULL

enum rule {
	RULE_LAST,
	RULE_HOURLY,
	RULE_DAILY,
	RULE_WEEKLY,
	RULE_MONTHLY,
	RULE_YEARLY,
	RULE_COUNT
};

struct candidate {
	const Hv__BackupPoint *point;
	bool *stays;
	bool may_go;
	unsigned group; /* the rules are applied to each separately */
};

struct quota {
	uint32_t left;
	int64_t period; /* the oldest one that has got its point */
};

static int by_group_newest_first(const void *a, const void *b)
{
	const struct candidate *one = a, *other = b;
	const Hv__BackupPoint *x = one->point, *y = other->point;

	if (one->group != other->group)
		return one->group < other->group ? -1 : 1;
	if (x->time_s != y->time_s)
		return x->time_s > y->time_s ? -1 : 1;
	return strcmp(x->id, y->id);
}

/* Takes a place from each rule that keeps this point. Points come newest first. */
static bool take_places(struct quota quotas[RULE_COUNT], uint64_t time_s)
{
	time_t date = (time_t)(time_s < DATE_MAX_S ? time_s : DATE_MAX_S);
	struct tm local = {0};
	bool kept = false;

	localtime_r(&date, &local);
	/* Days are counted from a Monday, which was three days before 1970 began. */
	int64_t day = (date + local.tm_gmtoff) / DAY_S + 3;
	const int64_t periods[RULE_COUNT] = {
	    [RULE_LAST] = quotas[RULE_LAST].period - 1,
	    /* The hour that is repeated when summer time ends counts twice. */
	    [RULE_HOURLY] = (date + local.tm_gmtoff % HOUR_S) / HOUR_S,
	    [RULE_DAILY] = day,
	    [RULE_WEEKLY] = day / 7,
	    [RULE_MONTHLY] = local.tm_year * 12 + local.tm_mon,
	    [RULE_YEARLY] = local.tm_year,
	};
	for (size_t i = 0; i < RULE_COUNT; i++) {
		if (quotas[i].left == 0 || periods[i] >= quotas[i].period)
			continue;
		quotas[i].left--;
		quotas[i].period = periods[i];
		kept = true;
	}
	return kept;
}

static void apply_rules(const Hv__BackupKeep *keep, const struct candidate *sorted, size_t count)
{
	struct quota quotas[RULE_COUNT] = {
	    [RULE_LAST] = {keep->last, INT64_MAX},     [RULE_DAILY] = {keep->daily, INT64_MAX},
	    [RULE_WEEKLY] = {keep->weekly, INT64_MAX}, [RULE_MONTHLY] = {keep->monthly, INT64_MAX},
	    [RULE_YEARLY] = {keep->yearly, INT64_MAX}, [RULE_HOURLY] = {keep->hourly, INT64_MAX},
	};
	uint64_t newest_good_s = 0, oldest_kept_s = 0;

	for (const struct candidate *c = sorted; c < sorted + count; c++) {
		if (c->point->damaged)
			continue;
		if (c->point->time_s > newest_good_s)
			newest_good_s = c->point->time_s;
		if (!c->may_go)
			continue;
		if (take_places(quotas, c->point->time_s))
			oldest_kept_s = c->point->time_s;
		else /* Of several points in the newest second, any may be the one just made. */
			*c->stays = c->point->time_s == newest_good_s;
	}
	for (const struct candidate *c = sorted; c < sorted + count; c++)
		if (c->may_go && c->point->damaged)
			*c->stays = c->point->time_s >= oldest_kept_s;
}

static void set_zone(const char *zone)
{
	hv_assert((zone ? setenv("TZ", zone, 1) : unsetenv("TZ")) == 0);
	tzset();
}

void retention_choose(const Hv__BackupKeep *keep, const char *job, const char *writer,
		      uint64_t now_s, Hv__BackupPoint *const *points, size_t count, bool *ret_stays)
{
	for (size_t i = 0; i < count; i++)
		ret_stays[i] = true;
	if (count == 0 || !*job || !keep ||
	    !(keep->last || keep->hourly || keep->daily || keep->weekly || keep->monthly ||
	      keep->yearly))
		return;

	_cleanup_free_ struct candidate *sorted = hv_xcalloc(count, sizeof(*sorted));
	for (size_t i = 0; i < count; i++) {
		const Hv__BackupPoint *p = points[i];
		bool own = strcmp(p->job, job) == 0 && strcmp(p->writer, writer) == 0;
		sorted[i] =
		    (struct candidate){p, &ret_stays[i], own && !*p->pin,
				       (p->time_s > now_s ? 2U : 0U) + (p->bytes ? 0U : 1U) +
					   (is_of_damaged_disk(p->consistency) ? 4U : 0U)};
	}
	qsort(sorted, count, sizeof(*sorted), by_group_newest_first);

	const char *zone = getenv("TZ");
	_cleanup_free_ char *former_zone = zone ? hv_xstrdup(zone) : NULL;
	set_zone(*keep->time_zone ? keep->time_zone : former_zone);
	for (size_t first = 0, end = 1; end <= count; end++) {
		if (end < count && sorted[end].group == sorted[first].group)
			continue;
		apply_rules(keep, sorted + first, end - first);
		first = end;
	}
	set_zone(former_zone);
}
