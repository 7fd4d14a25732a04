/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/host/path_watch.h"

#include "base/condition.h"
#include "base/text.h"
#include "base/thread.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "storage/lvm/paths.h"
#include "storage/lvm/wwid.h"

#include <sys/param.h>
#include <unistd.h>

#define EVERY_S 5

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct watched {
	char *wwid;
	size_t most_paths; /* the kernel deletes a Fibre Channel path that stays away */
} *luns;
static size_t n_luns;

static void judge(struct watched *w, const Hv__SeenLun *lun)
{
	size_t known = lun ? lun->n_paths : 0, working = lun ? lun_working_paths(lun) : 0;
	_cleanup_buffer_ struct buffer down = {0};

	w->most_paths = MAX(w->most_paths, known);
	for (size_t i = 0; i < known; i++)
		if (!lun->paths[i]->works)
			buffer_printf(&down, ", %s is down", lun->paths[i]->name);
	if (working < w->most_paths)
		condition_raise(CONDITION_LUN_PATH, w->wwid, "%zu of %zu paths left%s", working,
				w->most_paths, down.len ? down.data : "");
	else
		condition_clear(CONDITION_LUN_PATH, w->wwid);
}

void path_watch_look(void)
{
	_cleanup_message_ Hv__HostLuns *all = luns_list();

	paths_ask_multipathd(all);
	pthread_mutex_lock(&mutex);
	for (size_t i = 0; i < n_luns; i++)
		judge(&luns[i], luns_find(all, luns[i].wwid));
	pthread_mutex_unlock(&mutex);
}

static bool runs;

static bool goes_on(void)
{
	bool needed;

	sleep(EVERY_S);
	pthread_mutex_lock(&mutex);
	needed = runs = n_luns > 0;
	pthread_mutex_unlock(&mutex);
	return needed;
}

static void *watch(void *unused _unused_)
{
	while (goes_on())
		path_watch_look();
	return NULL;
}

static void keep_only(const char *wwids)
{
	for (size_t i = n_luns; i-- > 0;) {
		if (wwid_listed(wwids, luns[i].wwid))
			continue;
		condition_clear(CONDITION_LUN_PATH, luns[i].wwid);
		free(luns[i].wwid);
		luns[i] = luns[--n_luns];
	}
}

static void add(const char *wwid)
{
	for (size_t i = 0; i < n_luns; i++)
		if (strcmp(luns[i].wwid, wwid) == 0)
			return;
	luns = hv_xrealloc(luns, n_luns + 1, sizeof(*luns));
	luns[n_luns++] = (struct watched){.wwid = hv_xstrdup(wwid)};
}

void path_watch_configure(const Hv__HvStorages *storages)
{
	_cleanup_buffer_ struct buffer wwids = {0};

	for (size_t i = 0; i < storages->n_storages; i++) {
		const Hv__StorageAdd *s = storages->storages[i];

		if (storage_kind_find(s->kind) == STORAGE_KIND_LVM)
			buffer_join(&wwids, ",", "%s", s->source);
	}
	pthread_mutex_lock(&mutex);
	keep_only(wwids.len ? wwids.data : "");
	for (char *rest = wwids.data, *wwid; (wwid = strsep(&rest, ","));)
		add(wwid);
	if (n_luns && !runs)
		runs = thread_start(watch, NULL);
	pthread_mutex_unlock(&mutex);
}
