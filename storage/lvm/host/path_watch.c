/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/host/path_watch.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/text.h"
#include "base/thread.h"
#include "proto/lun_place.h"
#include "proto/message.h"
#include "storage/lvm/host/portal_watch.h"
#include "storage/lvm/iscsi.h"
#include "storage/lvm/paths.h"
#include "storage/lvm/sysfs.h"

#include <stdatomic.h>
#include <sys/param.h>
#include <unistd.h>

#define EVERY_S 5
#define RETRY_S 15
#define NVME_MS 120000

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct watched {
	Hv__HvPathCount *logged;
	/* Since the epoch began. The kernel deletes a Fibre Channel path that stays away. */
	size_t most_paths[MAX_LUNS];
} *storages;
static size_t n_storages;
static uint64_t turn; /* of configuring */

/* ---- judging */

static void judge_lun(const char *wwid, const Hv__SeenLun *lun, size_t expected)
{
	const size_t working = lun ? lun_working_paths(lun) : 0;
	_cleanup_buffer_ struct buffer down = {0};

	for (size_t i = 0; lun && i < lun->n_paths; i++)
		if (!lun->paths[i]->works)
			buffer_printf(&down, ", %s is down", lun->paths[i]->name);
	if (working < expected)
		condition_raise(CONDITION_LUN_PATH, wwid, "%zu of %zu paths left%s", working,
				expected, down.len ? down.data : "");
	else
		condition_clear(CONDITION_LUN_PATH, wwid);
}

static size_t most_of(const struct watched *w)
{
	size_t sum = 0;

	for (size_t i = 0; i < MAX_LUNS; i++)
		sum += w->most_paths[i];
	return sum;
}

/* The log has only the sum, so the paths that were never seen are taken to be those of the poorest LUNs. */
static bool judge(struct watched *w, const Hv__HostLuns *all, bool counts)
{
	_cleanup_free_ char *source = hv_xstrdup(w->logged->source);
	const Hv__SeenLun *luns[MAX_LUNS];
	const char *wwids[MAX_LUNS];
	size_t expected[MAX_LUNS], n = 0;
	bool lacks = false;

	for (char *rest = source; rest && n < MAX_LUNS; n++) {
		wwids[n] = strsep(&rest, ",");
		luns[n] = luns_find(all, wwids[n]);
		if (counts && luns[n])
			w->most_paths[n] = MAX(w->most_paths[n], luns[n]->n_paths);
		expected[n] = w->most_paths[n];
	}
	for (size_t sum = most_of(w); n && sum < MIN(w->logged->paths, UINT16_MAX); sum++) {
		size_t poorest = 0;

		for (size_t i = 1; i < n; i++)
			poorest = expected[i] < expected[poorest] ? i : poorest;
		expected[poorest]++;
	}
	for (size_t i = 0; i < n; i++) {
		judge_lun(wwids[i], luns[i], expected[i]);
		lacks |= !luns[i] || luns[i]->n_paths < expected[i];
	}
	return lacks;
}

static uint64_t present_turn(void)
{
	uint64_t now;

	pthread_mutex_lock(&mutex);
	now = turn;
	pthread_mutex_unlock(&mutex);
	return now;
}

/* The paths through a removed portal must not get into a new count. */
bool path_watch_look(void)
{
	const uint64_t before = present_turn();
	const bool is_leaving = portal_watch_is_leaving();
	_cleanup_message_ Hv__HostLuns *all = luns_list();
	bool lacks = false;

	paths_ask_multipathd(all);
	pthread_mutex_lock(&mutex);
	for (size_t i = 0; i < n_storages; i++)
		lacks |= judge(&storages[i], all, !is_leaving && turn == before);
	pthread_mutex_unlock(&mutex);
	return lacks;
}

struct path_count path_watch_count(const char *place)
{
	struct path_count count = {0};

	pthread_mutex_lock(&mutex);
	for (size_t i = 0; i < n_storages; i++)
		if (strcmp(storages[i].logged->place, place) == 0)
			count = (struct path_count){(uint32_t)most_of(&storages[i]),
						    storages[i].logged->epoch};
	pthread_mutex_unlock(&mutex);
	return count;
}

/* ---- the threads */

static atomic_bool retries;

/* Repeats the boot's logins. Sessions are rescanned, since an array may accept a login before it has its LUNs. */
static void *retry(void *unused _unused_)
{
	_cleanup_(globfree) glob_t nvme = sysfs_glob("/sys/class/nvme-fabrics");
	_cleanup_sessions_ struct iscsi_sessions all = iscsi_sessions();
	char said[HV_TEXT_MAX];

	for (size_t i = 0; i < all.count; i++)
		iscsi_rescan(&all.at[i]);
	iscsi_repeat_boot();
	if (nvme.gl_pathc)
		child_ask((const char *const[]){"nvme", "connect-all", NULL}, NVME_MS, said,
			  sizeof(said));
	sleep(RETRY_S);
	retries = false;
	return NULL;
}

static bool runs;

static bool goes_on(void)
{
	bool needed;

	sleep(EVERY_S);
	pthread_mutex_lock(&mutex);
	needed = runs = n_storages > 0;
	pthread_mutex_unlock(&mutex);
	return needed;
}

static void *watch(void *unused _unused_)
{
	do
		if (path_watch_look() && !atomic_exchange(&retries, true) &&
		    !thread_start(retry, NULL))
			retries = false;
	while (goes_on());
	return NULL;
}

static bool is_same(const Hv__HvPathCount *a, const Hv__HvPathCount *b)
{
	return strcmp(a->place, b->place) == 0 && strcmp(a->source, b->source) == 0 &&
	       a->epoch == b->epoch;
}

static void hand_over(struct watched *old, struct watched *next, size_t count)
{
	_cleanup_message_ Hv__HvPathCount *logged = old->logged;

	for (size_t i = 0; i < count; i++) {
		if (is_same(next[i].logged, logged)) {
			memcpy(next[i].most_paths, old->most_paths, sizeof(old->most_paths));
			return;
		}
	}
	for (char *rest = logged->source, *wwid; (wwid = strsep(&rest, ","));)
		condition_clear(CONDITION_LUN_PATH, wwid);
}

void path_watch_configure(const Hv__HvPaths *wanted)
{
	struct watched *next = hv_xcalloc(wanted->n_counts + 1, sizeof(*next));

	for (size_t i = 0; i < wanted->n_counts; i++)
		next[i].logged = message_copy(&wanted->counts[i]->base);
	pthread_mutex_lock(&mutex);
	for (size_t i = 0; i < n_storages; i++)
		hand_over(&storages[i], next, wanted->n_counts);
	free(storages);
	storages = next;
	n_storages = wanted->n_counts;
	turn++;
	if (n_storages && !runs)
		runs = thread_start(watch, NULL);
	pthread_mutex_unlock(&mutex);
}
