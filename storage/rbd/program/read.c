/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads an image for backups, replicas and comparisons. The image is opened read-only, which leaves
 * neither a watch nor a lock, so its VM may start meanwhile. qemu-nbd cannot open an image in that way.
 */
#include "storage/rbd/program/rbd_volume.h"

#include "backup/nbd.h"
#include "backup/nbd_server.h"
#include "base/progress_mark.h"
#include "proto/rbd_source.h"
#include "storage/tracking.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define MAPPED_BYTES                                                                               \
	(16ULL << 30) /* at a time, as each object is asked unless there is fast-diff */

/* Shrinking or flattening a clone changes the part that it reads from its parent. */
void read_identity(const struct ceph *c)
{
	rbd_image_t image = image_open(c, false);
	uint64_t overlap = 0, bytes = 0, features = 0;
	struct timespec written = {0};
	char id[RBD_MAX_IMAGE_NAME_SIZE] = "";

	ceph_must(c, rbd_get_id(image, id, sizeof(id)), "identify");
	ceph_must(c, rbd_get_overlap(image, &overlap), "identify");
	ceph_must(c, rbd_get_size(image, &bytes), "identify");
	ceph_must(c, rbd_get_features(image, &features), "identify");
	ceph_must(c, rbd_get_modify_timestamp(image, &written), "identify");
	printf("%" PRIu64 " %jd %d %s-%" PRIu64, bytes, (intmax_t)written.tv_sec,
	       (features & RBD_FEATURE_EXCLUSIVE_LOCK) != 0, id, overlap);
}

struct marks {
	uint8_t *bits;
	uint64_t bytes;
};

static int mark(uint64_t offset, size_t len, int exists, void *user)
{
	const struct marks *m = user;
	uint64_t end = offset + len < m->bytes ? offset + len : m->bytes;

	for (uint64_t i = offset / VOLUME_CHANGE_BYTES; i * VOLUME_CHANGE_BYTES < end; i++)
		bit_put(m->bits, i, true);
	return 0;
}

/* Each object is asked, because fast-diff misses what a rollback has changed. */
void read_changes(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	int fd = open(r->file, O_RDWR | O_CLOEXEC);
	struct marks m = {
	    mmap(NULL, VOLUME_CHANGE_LEN(r->bytes), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0),
	    r->bytes};
	rbd_image_t image = NULL;

	if (m.bits == MAP_FAILED)
		fail_errno("map", r->file);
	close(fd);
	ceph_must(c,
		  rbd_open_read_only(c->pool, ceph_enter(c, r->name), &image,
				     *r->snapshot ? r->snapshot : NULL),
		  "open");
	ceph_must(c, rbd_diff_iterate2(image, r->since, 0, r->bytes, true, false, mark, &m),
		  "compare");
	/* The answer is incomplete if a snapshot was deleted meanwhile. */
	image = image_open(c, false);
	ceph_must(c, rbd_snap_set(image, r->since), "compare");
	ceph_must(c, rbd_snap_set(image, *r->snapshot ? r->snapshot : NULL), "compare");
}

/* ---- the server */

struct served {
	struct nbd_export export;
	int listener;
	rbd_image_t image;
	pthread_mutex_t lock;
	struct marks data;
	bool *mapped;
};

static bool read_range(void *user, uint8_t *ret, size_t len, uint64_t offset)
{
	const ssize_t got = rbd_read(((struct served *)user)->image, offset, len, (char *)ret);

	progress_mark();
	return got == (ssize_t)len;
}

static bool has_data(struct served *s, uint64_t offset)
{
	uint64_t part = offset / MAPPED_BYTES, first = part * MAPPED_BYTES;

	if (!s->mapped[part] &&
	    rbd_diff_iterate2(s->image, NULL, first, MAPPED_BYTES, true, true, mark, &s->data) < 0)
		mark(first, MAPPED_BYTES, true, &s->data);
	s->mapped[part] = true;
	return bit_get(s->data.bits, offset / VOLUME_CHANGE_BYTES);
}

static uint32_t find_extent(void *user, uint32_t len, uint64_t offset, bool *ret_zeros)
{
	struct served *s = user;
	uint64_t end = offset - offset % VOLUME_CHANGE_BYTES;

	pthread_mutex_lock(&s->lock);
	*ret_zeros = !has_data(s, offset);
	do
		end += VOLUME_CHANGE_BYTES;
	while (end < offset + len && has_data(s, end) != *ret_zeros);
	pthread_mutex_unlock(&s->lock);
	return end < offset + len ? (uint32_t)(end - offset) : len;
}

static void *serve_link(void *user)
{
	const struct served *s = user;
	int fd = accept4(s->listener, NULL, NULL, SOCK_CLOEXEC);

	if (fd < 0)
		fail_errno("accept a reader of", s->export.name);
	nbd_serve(fd, &s->export, 1, 1);
	close(fd);
	return NULL;
}

/* `names` are the export, the socket, and a file that is made when the socket listens. */
void read_serve(const struct ceph *c)
{
	static struct served s = {.lock = PTHREAD_MUTEX_INITIALIZER};
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	char *const *names = c->request->names;
	pthread_t links[NBD_LINKS];

	if (c->request->n_names != 3 || strlen(names[1]) >= sizeof(address.sun_path))
		fail(HV_PROTOCOL, "the input names no socket");
	memcpy(address.sun_path, names[1], strlen(names[1]));
	s.image = image_open(c, false);
	if (*c->request->snapshot)
		ceph_must(c, rbd_snap_set(s.image, c->request->snapshot), "open");
	ceph_must(c, rbd_get_size(s.image, &s.data.bytes), "measure");
	s.data.bits = hv_xcalloc(VOLUME_CHANGE_LEN(s.data.bytes), 1);
	s.mapped = hv_xcalloc(s.data.bytes / MAPPED_BYTES + 1, sizeof(bool));
	s.export = (struct nbd_export){names[0], s.data.bytes, &s, read_range, find_extent};
	s.listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (s.listener < 0 || bind(s.listener, (struct sockaddr *)&address, sizeof(address)) != 0 ||
	    listen(s.listener, NBD_LINKS) != 0 || close(creat(names[2], 0600)) != 0)
		fail_errno("listen on", names[1]);
	for (size_t i = 0; i < NBD_LINKS; i++)
		if (pthread_create(&links[i], NULL, serve_link, &s) != 0)
			fail(HV_LIMIT, "no thread could be made");
	for (size_t i = 0; i < NBD_LINKS; i++)
		pthread_join(links[i], NULL);
}
