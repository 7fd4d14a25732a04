/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/host/rbd_keys.h"

#include "base/condition.h"
#include "base/file.h"
#include "base/text.h"
#include "storage/rbd/host/rbd_hosts.h"
#include "storage/rbd/rbd_program.h"
#include "hypervisor/compat/needs.h"
#include "hypervisor/query/query.h"
#include "hypervisor/storage/last_marker.h"
#include "proto/rbd_follow.h"
#include "proto/volume_name.h"
#include "storage/rbd/pools.h"

#include <errno.h>
#include <nettle/base64.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#define SECRETS "/etc/libvirt/secrets/"
#define DESCRIPTION "The key of a storage of hvcluster"
#define FIRST_LIST_MS 1000 /* a new hypervisord gets its jobs just before the storages */
#define CHECK_MS 30000

static struct {
	pthread_mutex_t lock;
	Hv__RbdImage **pools;
	size_t n_pools;
	atomic_bool known;
} all = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* ---- the storages */

static bool is_added_pool(const Hv__StorageAdd *s)
{
	return storage_at_has(s->place, NEEDS_KEY) && rbd_source_valid(s->source);
}

static Hv__RbdImage *pool_of(const Hv__StorageAdd *s)
{
	Hv__RbdImage *pool = rbd_pool_new(s->place, s->source, s->key);

	texts_set(&pool->former_sources, &pool->n_former_sources, s->former_sources,
		  s->n_former_sources);
	return pool;
}

void rbd_keys_set(const Hv__HvStorages *list)
{
	Hv__RbdPools shared = HV__RBD_POOLS__INIT;

	pthread_mutex_lock(&all.lock);
	while (all.n_pools)
		message_freep(&all.pools[--all.n_pools]);
	for (size_t i = 0; i < list->n_storages; i++)
		if (is_added_pool(list->storages[i]))
			MESSAGE_APPEND(&all, pools, pool_of(list->storages[i]));
	shared.pools = all.pools;
	shared.n_pools = all.n_pools;
	shared.keep_files = list->pools_keep_files;
	condition_set(CONDITION_CEPH_KEYS, "",
		      rbd_pools_write(&shared) || !all.n_pools ? NULL : strerror(errno));
	pthread_mutex_unlock(&all.lock);
	atomic_store(&all.known, true);
}

static Hv__RbdImage *pool_named(const char *name)
{
	ProtobufCBinaryData packed = {0};
	Hv__RbdImage *copy;

	for (unsigned ms = 0; !atomic_load(&all.known) && ms < FIRST_LIST_MS; ms++)
		poll(NULL, 0, 1);
	atomic_store(&all.known, true); /* nobody waits a second time */
	pthread_mutex_lock(&all.lock);
	for (size_t i = 0; !packed.data && i < all.n_pools; i++)
		if (strcmp(all.pools[i]->pool, name) == 0)
			packed = message_pack(&all.pools[i]->base);
	pthread_mutex_unlock(&all.lock);
	copy = packed.data ? message_unpack(&hv__rbd_image__descriptor, packed) : NULL;
	free(packed.data);
	return copy;
}

Hv__RbdImage *rbd_keys_pool(const char *place)
{
	return storage_at_has(place, NEEDS_KEY) ? pool_named(volume_name_bare(place)) : NULL;
}

bool rbd_keys_follow(Hv__RbdImage *image)
{
	_cleanup_message_ Hv__RbdImage *pool = image ? pool_named(image->pool) : NULL;

	return rbd_follow(image, pool);
}

/* Malloc'ed; NULL: no storage has this pool and user. */
static char *storage_key(const Hv__RbdImage *image)
{
	_cleanup_message_ Hv__RbdImage *pool = pool_named(image->pool);

	return pool && strcmp(pool->user, image->user) == 0 ? hv_xstrdup(pool->key) : NULL;
}

/* `shown` begins with the marker at the new monitors. Any error but HV_OBSTACLE is only a warning. */
static enum hv_rc check_former(struct query *q, const char *place, const Hv__RbdImage *pool,
			       const char *shown)
{
	_cleanup_message_ Hv__RbdImage *former = pool_named(pool->pool);
	_cleanup_free_ char *source = NULL, *why = NULL;
	uint64_t marker;
	enum hv_rc rc;

	if (!former || strcmp(former->monitors, pool->monitors) == 0)
		return HV_OK;
	source = hv_xasprintf("%s@%s", former->user, former->monitors);
	marker = last_marker(place, source);
	if (marker)
		rc = marker == strtoull(shown, NULL, 10) ? HV_OK : HV_EXISTS;
	else
		rc = rbd_check_same(pool, former, &why);
	if (rc == HV_EXISTS)
		return query_fail(q, HV_OBSTACLE, NULL,
				  "%.150s and %.150s are two Ceph clusters, so VMs would get other "
				  "disks of the same names",
				  former->monitors, pool->monitors);
	if (rc != HV_OK)
		return query_fail(
		    q, HV_IO, NULL,
		    "if the new monitors are another Ceph's, VMs get its disks from now on: "
		    "compare 'ceph fsid'. The former ones cannot tell: %s",
		    why);
	return HV_OK;
}

enum hv_rc query_rbd_check(struct query *q, const Hv__StorageAdd *request, Hv__NoArguments *reply)
{
	_cleanup_message_ Hv__RbdImage *pool = is_added_pool(request) ? pool_of(request) : NULL;
	_cleanup_free_ char *no_driver = pool ? need_lack_driver("rbd") : NULL;
	_cleanup_program_ struct program *p = NULL;

	if (!pool || no_driver)
		return query_fail(q, HV_OBSTACLE, NULL, "%s",
				  pool ? no_driver : "the query is malformed");
	pool->hosts = MESSAGE_NEW(rbd_hosts);
	pool->hosts->blocklist = request->blocklist;
	p = rbd_program_start("check", pool, RBD_PROBE_S);
	if (!program_wait(p, CHECK_MS))
		return query_fail(q, HV_OBSTACLE, NULL, "Ceph does not answer: see 'ceph status'");
	return program_error(p) ? query_fail(q, HV_OBSTACLE, NULL, "%s", rbd_program_error(p))
				: check_former(q, request->place, pool, program_output(p));
}

/* ---- libvirt's secrets */

static void secret_freep(virSecretPtr *secret)
{
	if (*secret)
		virSecretFree(*secret);
}
#define _cleanup_secret_ _cleanup_(secret_freep)

static virSecretPtr find_secret(virConnectPtr v, const Hv__RbdImage *image)
{
	return *image->secret_uuid
		   ? virSecretLookupByUUIDString(v, image->secret_uuid)
		   : virSecretLookupByUsage(v, VIR_SECRET_USAGE_TYPE_CEPH, image->secret_usage);
}

static virSecretPtr define_secret(virConnectPtr v, const Hv__RbdImage *image)
{
	_cleanup_doc_ xmlDocPtr doc =
	    tree_read("<secret ephemeral='yes' private='yes'><description>" DESCRIPTION
		      "</description><usage type='ceph'/></secret>");
	_cleanup_free_ char *usage = hv_xasprintf(RBD_SECRET_USAGE "%s", image->secret_uuid),
			    *xml = NULL;
	xmlNodePtr root = xmlDocGetRootElement(doc);
	virSecretPtr secret;

	if (*image->secret_uuid)
		tree_set_content(tree_add(root, "uuid"), image->secret_uuid);
	tree_set_content(tree_add(tree_child(root, "usage"), "name"),
			 *image->secret_uuid ? usage : image->secret_usage);
	xml = tree_text(root);
	secret = virSecretDefineXML(v, xml, 0);
	return secret ? secret : find_secret(v, image); /* another thread may have been faster */
}

void rbd_keys_provide(virConnectPtr v, const Hv__RbdImage *image)
{
	_cleanup_free_ char *key = storage_key(image), *xml = NULL;
	_cleanup_secret_ virSecretPtr secret = key ? find_secret(v, image) : NULL;
	struct base64_decode_ctx decoder;
	uint8_t value[RBD_KEY_MAX];
	size_t len = sizeof(value);

	if (!key)
		return;
	if (!secret && virGetLastErrorCode() == VIR_ERR_NO_SECRET)
		secret = define_secret(v, image);
	xml = secret ? virSecretGetXMLDesc(secret, 0) : NULL;
	base64_decode_init(&decoder);
	if (xml && strstr(xml, DESCRIPTION) &&
	    base64_decode_update(&decoder, &len, value, strlen(key), key))
		virSecretSetValue(secret, value, len, 0);
}

bool rbd_keys_open(virConnectPtr v, xmlNodePtr top)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_disk_read(top);
	bool changed = rbd_keys_follow(image);

	if (changed)
		rbd_disk_set_way(top, image);
	if (image && v)
		rbd_keys_provide(v, image);
	TREE_EACH (n, top)
		changed |= rbd_keys_open(v, n);
	return changed;
}

/* The value of an administrator's secret, from libvirt's file. Malloc'ed, or NULL. */
static char *stored_key(virConnectPtr v, const Hv__RbdImage *image)
{
	_cleanup_secret_ virSecretPtr secret = find_secret(v, image);
	char uuid[VIR_UUID_STRING_BUFLEN], key[RBD_KEY_MAX + 1];
	_cleanup_free_ char *path = NULL;

	if (!secret || virSecretGetUUIDString(secret, uuid) != 0)
		return NULL;
	path = hv_xasprintf(SECRETS "%s.base64", uuid);
	return file_peek(path, key, sizeof(key)) < 0 ? NULL : rbd_key_find(key, image->user);
}

Hv__RbdImage *rbd_keys_image(virConnectPtr v, xmlNodePtr disk)
{
	Hv__RbdImage *image = rbd_disk_read(disk);
	char *key;

	rbd_keys_follow(image);
	if (!image || !*image->user)
		return image;
	rbd_hosts_give(image);
	key = stored_key(v, image);
	if (!key)
		key = storage_key(image);
	if (key)
		image->key = key;
	return image;
}
