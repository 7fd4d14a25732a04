/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/ways.h"

#include "base/fail.h"
#include "base/text.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_program.h"
#include "storage/volume.h"

#include <unistd.h>

/* To one image, or to all of a storage. */
struct way {
	const Hv__RbdImage *to;
	int config;
	pid_t owner; /* of that descriptor, which a forked child has closed; 0: there is none yet */
};

static struct {
	struct way *ways;
	size_t count;
} all;

static struct way *add_way(const Hv__RbdImage *to)
{
	all.ways = hv_xrealloc(all.ways, all.count + 1, sizeof(*all.ways));
	all.ways[all.count] = (struct way){.to = to};
	return &all.ways[all.count++];
}

void volumes_learn(Hv__RbdImage *const *images, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		add_way(images[i]);
		if (!*images[i]->name) /* a whole pool, which is no storage yet */
			rbd_pools_lend(images[i]);
	}
}

Hv__RbdImage *rbd_in_storage(const char *image)
{
	Hv__RbdImage *found = rbd_pools_find(image);

	if (!found)
		fail(HV_IO, RBD_NO_STORAGE, image);
	return found;
}

static struct way *find_way(const char *image)
{
	for (size_t i = 0; i < all.count; i++) {
		const Hv__RbdImage *to = all.ways[i].to;
		const char *rest = text_after(image, to->pool);

		if (rest && *rest == '/' && (!*to->name || strcmp(to->name, rest + 1) == 0))
			return &all.ways[i];
	}
	return NULL;
}

bool rbd_is_learned(const char *image)
{
	const struct way *way = find_way(image);

	return way && *way->to->name;
}

static struct way *way_to(const char *image)
{
	struct way *way = find_way(image);
	Hv__RbdImage *pool;

	if (way)
		return way;
	pool = rbd_in_storage(image);
	if (!*pool->name)
		fail(HV_BAD_INPUT, "%s names no image", image);
	message_set(&pool->name, "");
	return add_way(pool);
}

static Hv__RbdImage image_request(const char *image)
{
	Hv__RbdImage request = *way_to(image)->to;

	request.name = (char *)image + strlen(request.pool) + 1;
	return request;
}

char *image_pool_source(const char *image)
{
	_cleanup_message_ Hv__RbdImage *pool = rbd_in_storage(image);

	return hv_xasprintf("%s@%s", pool->user, pool->monitors);
}

Hv__RbdImage *rbd_request_new(const char *name)
{
	const char *bare = text_after(name, HV_RBD), *at = bare ? strchr(bare, '@') : NULL;
	_cleanup_free_ char *image =
	    at ? hv_xstrndup(bare, (size_t)(at - bare)) : hv_xstrdup(bare ? bare : name);
	Hv__RbdImage request = image_request(image);

	if (at)
		request.snapshot = (char *)at + 1;
	return message_copy(&request.base);
}

/* QEMU gets the key in a ceph.conf that only root can open, and that is in no file system. */
json_t *rbd_node(struct volume v)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(v.name);
	const char *slash = strchr(r->name, '/');
	_cleanup_free_ char *space = slash ? hv_xstrndup(r->name, (size_t)(slash - r->name)) : NULL;
	_cleanup_free_ char *image = path_join(r->pool, r->name), *path = NULL;
	struct way *way = way_to(image);

	if (way->owner != getpid())
		way->config = rbd_config_file(r, RBD_CALL_S);
	way->owner = getpid();
	if (way->config < 0)
		fail_errno("write", "a ceph.conf in memory");
	path = hv_xasprintf("/proc/%d/fd/%d", (int)way->owner, way->config);
	return json_pack("{ss s{ss ss ss* ss ss* ss* ss}}", "driver", v.format, "file", "driver",
			 "rbd", "pool", r->pool, "namespace", space, "image",
			 slash ? slash + 1 : r->name, "snapshot", *r->snapshot ? r->snapshot : NULL,
			 "user", *r->user ? r->user : NULL, "conf", path);
}
