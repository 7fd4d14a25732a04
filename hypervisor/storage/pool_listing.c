/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/pool_listing.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host_verbs.h"

#include <errno.h>
#include <pthread.h>
#include <qb/qblog.h>
#include <stdatomic.h>
#include <string.h>

#define PROBE_MS 3000
#define START_MS 20000
#define PAUSE_MS 30000 /* for probes, after the storage has hung or a refresh has not helped */

/* The state of a pool that has needed a refresh. Never freed. */
struct listing {
	struct listing *next;
	char *pool;
	pthread_mutex_t refreshing;
	_Atomic uint64_t pause_end_ms;
};

static struct listing *listing_of(const char *pool)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static struct listing *all;
	struct listing *l;

	pthread_mutex_lock(&lock);
	l = all;
	while (l && strcmp(l->pool, pool) != 0)
		l = l->next;
	if (!l) {
		l = hv_xcalloc(1, sizeof(*l));
		l->pool = hv_xstrdup(pool);
		pthread_mutex_init(&l->refreshing, NULL);
		l->next = all;
		all = l;
	}
	pthread_mutex_unlock(&lock);
	return l;
}

static void pool_freep(virStoragePoolPtr *pool)
{
	if (*pool)
		virStoragePoolFree(*pool);
}

static bool is_unlisted(virStoragePoolPtr pool, const char *name)
{
	virStorageVolPtr volume = virStorageVolLookupByName(pool, name);

	if (!volume)
		return virGetLastErrorCode() == VIR_ERR_NO_STORAGE_VOL;
	virStorageVolFree(volume);
	return false;
}

/*
 * A damaged image fails the refresh, and each later start of the pool. So a transient pool reads
 * the folder first. Its path ends in "/.", because two pools cannot have the same one.
 */
static bool can_be_read(virConnectPtr v, const char *pool, const char *file)
{
	_cleanup_free_ char *name = hv_xasprintf("hvcluster-trial-%s", pool),
			    *folder = path_parent(file), *path = hv_xasprintf("%s/.", folder),
			    *xml = NULL;
	_cleanup_(pool_freep) virStoragePoolPtr leftover = virStoragePoolLookupByName(v, name);
	_cleanup_(pool_freep) virStoragePoolPtr trial = NULL;
	_cleanup_doc_ xmlDocPtr doc = tree_read("<pool type='dir'/>");
	xmlNodePtr root = xmlDocGetRootElement(doc);

	if (leftover)
		virStoragePoolDestroy(leftover);
	xmlNewTextChild(root, NULL, BAD_CAST "name", BAD_CAST name);
	xmlNewTextChild(tree_add(root, "target"), NULL, BAD_CAST "path", BAD_CAST path);
	xml = tree_text(root);
	trial = virStoragePoolCreateXML(v, xml, 0);
	if (trial)
		virStoragePoolDestroy(trial);
	else
		qb_log(LOG_WARNING,
		       "storage pool %s is not refreshed, because libvirt cannot read all images "
		       "in %s: %s",
		       pool, folder, conn_error());
	return trial != NULL;
}

/* Under `refreshing`. A transient pool is left alone, because it could not be started again. */
static void refresh(virConnectPtr v, virStoragePoolPtr pool, const char *file)
{
	const char *name = virStoragePoolGetName(pool);
	bool was_stopped;

	if (virStoragePoolIsPersistent(pool) != 1 || !can_be_read(v, name, file) ||
	    virStoragePoolRefresh(pool, 0) == 0)
		return;
	was_stopped = virGetLastErrorCode() == VIR_ERR_OPERATION_INVALID;
	qb_log(LOG_WARNING, "storage pool %s cannot be refreshed: %s", name, conn_error());
	if (!was_stopped && virStoragePoolIsActive(pool) == 0 && virStoragePoolCreate(pool, 0) != 0)
		qb_log(LOG_ERR, "storage pool %s cannot be started again: %s", name, conn_error());
}

/* As pool_listing_lacks(). Of many VMs that start at once, the first one refreshes for all. */
static bool stays_unlisted(virConnectPtr v, const char *name, const char *volume, bool starts)
{
	_cleanup_(pool_freep) virStoragePoolPtr pool = virStoragePoolLookupByName(v, name);
	_cleanup_free_ char *path = NULL, *probe = NULL;
	struct listing *l;
	char cause[128];
	bool unlisted;
	int status;

	if (!pool || !is_unlisted(pool, volume))
		return false;
	l = listing_of(name);
	path = pool_file(name, volume);
	if (!path || (!starts && mono_ms() < atomic_load(&l->pause_end_ms)))
		return true;
	probe = child_program("storage-probe");
	status = child_ask((const char *const[]){probe, "--exists", path, NULL},
			   starts ? START_MS : PROBE_MS, cause, sizeof(cause));
	pthread_mutex_lock(&l->refreshing);
	if (status == 0 && is_unlisted(pool, volume))
		refresh(v, pool, path);
	unlisted = is_unlisted(pool, volume);
	pthread_mutex_unlock(&l->refreshing);
	if (unlisted && (status == 0 || status == CHILD_HANGS))
		atomic_store(&l->pause_end_ms, mono_ms() + PAUSE_MS);
	return unlisted;
}

bool pool_listing_lacks(virConnectPtr v, const char *pool, const char *volume)
{
	return stays_unlisted(v, pool, volume, false);
}

void pool_listing_forget(virConnectPtr v, const char *path)
{
	virStorageVolPtr volume = *path == '/' ? virStorageVolLookupByPath(v, path) : NULL;
	_cleanup_(pool_freep) virStoragePoolPtr pool =
	    volume ? virStoragePoolLookupByVolume(volume) : NULL;
	_cleanup_free_ char *file =
	    pool ? pool_file(virStoragePoolGetName(pool), basename(path)) : NULL;
	struct listing *l;

	if (volume)
		virStorageVolFree(volume);
	if (!file || file_call(FILE_LINK_MODE, file, NULL) || errno != ENOENT)
		return;
	l = listing_of(virStoragePoolGetName(pool));
	pthread_mutex_lock(&l->refreshing);
	if (!is_unlisted(pool, basename(path)))
		refresh(v, pool, file);
	pthread_mutex_unlock(&l->refreshing);
}

void pool_listing_forget_disks(virConnectPtr v, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	pool_disks_kept(xml, &kept);
	for (size_t i = 0; i < kept.count; i++)
		if (kept_dies_with_vm(&kept.at[i]))
			pool_listing_forget(v, kept.at[i].path);
}

/* libvirt reports a volume that stays unlisted. */
static void open_disks(struct opening *o, xmlNodePtr top)
{
	const char *pool = tree_get(top, "source", "pool");

	if (o->v && *pool)
		stays_unlisted(o->v, pool, tree_get(top, "source", "volume"), true);
	TREE_EACH (n, top)
		open_disks(o, n);
}

const struct host_verbs pool_host_verbs = {.open_disks = open_disks};
