/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/host/path_watch.h"

#include "base/condition.h"
#include "base/text.h"
#include "base/thread.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "storage/lvm/call.h"
#include "storage/lvm/paths.h"
#include "storage/lvm/wwid.h"

#include <sys/param.h>
#include <unistd.h>

#define EVERY_S 5
#define STATUS_MS 1000
#define SCARCE_VOLUMES (LUN_MAX_VOLUMES / 10 * 9)

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct watched {
	char *wwid;
	size_t most_paths; /* the kernel deletes a Fibre Channel path that stays away */
} *luns;
static size_t n_luns;
static char **names; /* of their storages */
static size_t n_names;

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

/* A server that fails is the probe's matter. */
static void ask_server(const char *name)
{
	const Hv__LunCall status = HV__LUN_CALL__INIT;
	_cleanup_message_ Hv__LunReply *reply = lun_call(name, &status, STATUS_MS, NULL, NULL);

	if (reply->rc)
		return;
	condition_set(CONDITION_LUN_DAMAGED, name, *reply->damage ? reply->damage : NULL);
	condition_set(CONDITION_LUN_VOLUMES, name, reply->volumes >= SCARCE_VOLUMES ? "" : NULL);
}

static char *name_at(size_t i)
{
	char *name;

	pthread_mutex_lock(&mutex);
	name = i < n_names ? hv_xstrdup(names[i]) : NULL;
	pthread_mutex_unlock(&mutex);
	return name;
}

static bool is_removed(const char *name, uint64_t stamp, const void *unused)
{
	return !texts_have(names, n_names, name);
}

static bool runs;

static bool goes_on(void)
{
	bool needed;

	sleep(EVERY_S);
	pthread_mutex_lock(&mutex);
	condition_clear_if(CONDITION_LUN_DAMAGED, is_removed, NULL);
	condition_clear_if(CONDITION_LUN_VOLUMES, is_removed, NULL);
	needed = runs = n_luns > 0;
	pthread_mutex_unlock(&mutex);
	return needed;
}

static void *watch(void *unused _unused_)
{
	while (goes_on()) {
		char *name;

		path_watch_look();
		for (size_t i = 0; (name = name_at(i)); i++) {
			ask_server(name);
			free(name);
		}
	}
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
	_cleanup_free_ char **own = hv_xcalloc(storages->n_storages + 1, sizeof(*own));
	size_t count = 0;

	for (size_t i = 0; i < storages->n_storages; i++) {
		const Hv__StorageAdd *s = storages->storages[i];

		if (storage_kind_find(s->kind) != STORAGE_KIND_LVM)
			continue;
		buffer_join(&wwids, ",", "%s", s->source);
		own[count++] = (char *)path_base(s->place);
	}
	pthread_mutex_lock(&mutex);
	texts_set(&names, &n_names, own, count);
	keep_only(wwids.len ? wwids.data : "");
	for (char *rest = wwids.data, *wwid; (wwid = strsep(&rest, ","));)
		add(wwid);
	if (n_luns && !runs)
		runs = thread_start(watch, NULL);
	pthread_mutex_unlock(&mutex);
}
