/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_backup/image.h"

#include "backup/nbd.h"
#include "backup/repo/store.h"
#include "hypervisor/backup/bitmap.h"
#include "storage/rbd/rbd_program.h"
#include "hypervisor/vm_files/volumes.h"

#include <sys/mman.h>
#include <unistd.h>

#define BEAT_MS 3000
#define BRIEF_MS (2 * RBD_CALL_S * 1000) /* librbd waits for the holder of a lock without a limit */

static struct {
	void (*beat)(void *user);
	void *user;
	char said[HV_TEXT_MAX];
} all;

void images_on_wait(void (*beat)(void *user), void *user)
{
	all.beat = beat;
	all.user = user;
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

char *image_named_after(const char *neighbour, const char *folder, const char *ending)
{
	_cleanup_free_ char *name = volumes_new_name(folder, ending);

	return hv_xasprintf("%.*s/%s", (int)strcspn(neighbour, "/"), neighbour, name);
}

/* Only root can open it, and it is in no file system. */
static char *path_for_child(int fd)
{
	return hv_xasprintf("/proc/%d/fd/%d", (int)getpid(), fd);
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
