/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_backup/image.h"

#include "backup/nbd.h"
#include "backup/repo/store.h"
#include "hypervisor/backup/bitmap.h"
#include "storage/rbd/rbd_program.h"
#include "hypervisor/vm_files/volumes.h"
#include "storage/rbd/pools.h"

#include <sys/mman.h>
#include <unistd.h>

#define BEAT_MS 3000
#define BRIEF_MS (2 * RBD_CALL_S * 1000) /* librbd waits for the holder of a lock without a limit */

/* To one image, or to all of a storage. */
struct way {
	const Hv__RbdImage *to;
	int config; /* 0: none yet */
};

static struct {
	struct way *ways;
	size_t count;
	void (*beat)(void *user);
	void *user;
	char said[HV_TEXT_MAX];
} all;

static struct way *add_way(const Hv__RbdImage *to)
{
	all.ways = hv_xrealloc(all.ways, all.count + 1, sizeof(*all.ways));
	all.ways[all.count] = (struct way){.to = to};
	return &all.ways[all.count++];
}

void images_init(Hv__RbdImage *const *known, size_t count)
{
	for (size_t i = 0; i < count; i++)
		add_way(known[i]);
}

void images_on_wait(void (*beat)(void *user), void *user)
{
	all.beat = beat;
	all.user = user;
}

static struct way *way_to(const char *image)
{
	Hv__RbdImage *pool;

	for (size_t i = 0; i < all.count; i++) {
		const Hv__RbdImage *to = all.ways[i].to;

		if (storage_lies_in(image, to->pool) &&
		    (!*to->name || strcmp(to->name, image + strlen(to->pool) + 1) == 0))
			return &all.ways[i];
	}
	pool = rbd_in_storage(image);
	message_set(&pool->name, "");
	return add_way(pool);
}

const Hv__RbdImage *image_way(const char *image)
{
	return way_to(image)->to;
}

Hv__RbdImage image_request(const char *image)
{
	Hv__RbdImage request = *way_to(image)->to;

	request.name = (char *)image + strlen(request.pool) + 1;
	return request;
}

/* `limit_ms` 0: the verb takes time with the image's size. */
static enum hv_rc call(const char *verb, const Hv__RbdImage *request, uint32_t limit_ms)
{
	_cleanup_program_ struct program *p = rbd_program_start(verb, request, RBD_CALL_S);

	for (uint32_t ms = BEAT_MS; !program_wait(p, BEAT_MS); ms += BEAT_MS) {
		if (limit_ms && ms >= limit_ms)
			fail(HV_TIMEOUT, "Ceph does not answer for image %s/%s: see 'ceph status'",
			     request->pool, request->name);
		activity.beats++;
		if (all.beat)
			all.beat(all.user);
	}
	snprintf(all.said, sizeof(all.said), "%s",
		 program_error(p) && strcmp(verb, "show") != 0 ? rbd_program_error(p)
							       : program_output(p));
	/* A disk may be left out just because its Ceph hangs. */
	if (rbd_program_rc(p) == HV_TIMEOUT && strcmp(verb, "tidy") != 0)
		fail(HV_TIMEOUT, "%s", all.said);
	return rbd_program_rc(p);
}

const char *image_error(void)
{
	return all.said;
}

const char *image_ask(const char *verb, const Hv__RbdImage *request)
{
	if (call(verb, request, 0) != HV_OK)
		fail(HV_IO, "%s", all.said);
	return all.said;
}

void image_do(const char *verb, const char *image, uint64_t bytes)
{
	Hv__RbdImage request = image_request(image);

	request.bytes = bytes;
	image_ask(verb, &request);
}

char *image_pool_source(const char *image)
{
	_cleanup_message_ Hv__RbdImage *pool = rbd_in_storage(image);

	return hv_xasprintf("%s@%s", pool->user, pool->monitors);
}

char *image_named_after(const char *neighbour, const char *folder, const char *ending)
{
	_cleanup_free_ char *name = rbd_new_name(folder, ending);

	return hv_xasprintf("%.*s/%s", (int)strcspn(neighbour, "/"), neighbour, name);
}

void image_attach(xmlNodePtr disk, const char *image)
{
	_cleanup_free_ char *place = rbd_place_of(image), *source = image_pool_source(image);

	rbd_disk_write(disk, place, source, image + strcspn(image, "/") + 1);
}

/* Only root can open it, and it is in no file system. */
static char *path_for_child(int fd)
{
	return hv_xasprintf("/proc/%d/fd/%d", (int)getpid(), fd);
}

json_t *image_node(const char *image, const char *format)
{
	const Hv__RbdImage r = image_request(image);
	const char *slash = strchr(r.name, '/');
	_cleanup_free_ char *space = slash ? hv_xstrndup(r.name, (size_t)(slash - r.name)) : NULL,
			    *path = NULL;
	int *config = &way_to(image)->config;

	if (!*config)
		*config = rbd_config_file(&r, RBD_CALL_S);
	if (*config < 0)
		fail_errno("write", "a ceph.conf in memory");
	path = path_for_child(*config);
	return json_pack("{ss s{ss ss ss* ss ss* ss}}", "driver", format, "file", "driver", "rbd",
			 "pool", r.pool, "namespace", space, "image", slash ? slash + 1 : r.name,
			 "user", *r.user ? r.user : NULL, "conf", path);
}

char *image_for_qemu(const char *image, const char *format)
{
	json_auto_t *node = image_node(image, format);
	_cleanup_free_ char *text = json_dumps(node, JSON_COMPACT);

	return hv_xasprintf("json:%s", text);
}

enum hv_rc image_identify(const char *image, struct image_facts *ret)
{
	const Hv__RbdImage request = image_request(image);
	enum hv_rc rc = call("identify", &request, BRIEF_MS);
	char *at = all.said;

	if (rc != HV_OK)
		return rc;
	ret->bytes = strtoull(at, &at, 10);
	ret->written_s = strtoull(at, &at, 10);
	ret->has_lock = strtoull(at, &at, 10);
	snprintf(ret->identity, sizeof(ret->identity), "rbd%.56s", at);
	return HV_OK;
}

struct image_facts image_facts(const char *image)
{
	struct image_facts facts;

	if (image_identify(image, &facts) != HV_OK)
		fail(HV_IO, "%s", all.said);
	return facts;
}

/* ---- snapshots */

static bool is_of_replica(const char *bitmap)
{
	return strncmp(bitmap, REPLICA_BITMAP_PREFIX, strlen(REPLICA_BITMAP_PREFIX)) == 0;
}

static char *snapshot_of(const char *bitmap)
{
	return is_of_replica(bitmap)
		   ? hv_xstrdup(bitmap)
		   : hv_xasprintf(RBD_SNAPSHOT_OF_BACKUP "%s",
				  bitmap + strnlen(bitmap, strlen(BITMAP_PREFIX)));
}

bool image_snapshot(const char *image, const char *bitmap)
{
	_cleanup_free_ char *snapshot = snapshot_of(bitmap);
	Hv__RbdImage request = image_request(image);

	request.snapshot = snapshot;
	return call("snapshot", &request, BRIEF_MS) == HV_OK;
}

uint8_t *image_changes(const char *image, uint64_t bytes, const char *from, const char *to)
{
	size_t len = RBD_CHANGE_LEN(bytes);
	int fd = memfd_create("changes", MFD_CLOEXEC);
	_cleanup_free_ char *since = snapshot_of(from), *until = to ? snapshot_of(to) : NULL,
			    *path = path_for_child(fd);
	_cleanup_free_ uint8_t *changes = hv_xcalloc(len, 1);
	Hv__RbdImage request = image_request(image);
	bool known;

	if (fd < 0 || ftruncate(fd, (off_t)len) != 0)
		fail_errno("list the changes of", image);
	request.since = since;
	request.snapshot = until;
	request.file = path;
	request.bytes = bytes;
	known = call("changes", &request, 0) == HV_OK && pread(fd, changes, len, 0) == (ssize_t)len;
	close(fd);
	return known ? steal_ptr(changes) : NULL;
}

void image_tidy(const char *image, const char *prefix, char *const *kept, size_t n_kept)
{
	_cleanup_message_ Hv__RbdImage *list = MESSAGE_NEW(rbd_image);
	Hv__RbdImage request = image_request(image);

	for (size_t i = 0; i < n_kept; i++)
		if (*kept[i])
			MESSAGE_APPEND(list, names, snapshot_of(kept[i]));
	request.snapshot =
	    (char *)(is_of_replica(prefix) ? RBD_SNAPSHOT_OF_REPLICA : RBD_SNAPSHOT_OF_BACKUP);
	request.names = list->names;
	request.n_names = list->n_names;
	call("tidy", &request, BRIEF_MS);
}

void changes_mark(const uint8_t *changes, uint64_t bytes, uint32_t chunk_bytes, uint8_t *bits)
{
	for (uint64_t at = 0; at < bytes; at += RBD_CHANGE_BYTES) {
		uint64_t end = at + RBD_CHANGE_BYTES < bytes ? at + RBD_CHANGE_BYTES : bytes;

		if (bit_get(changes, at / RBD_CHANGE_BYTES))
			for (uint64_t chunk = at / chunk_bytes; chunk * chunk_bytes < end; chunk++)
				bit_put(bits, chunk, true);
	}
}
