/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs of storage/tracking.h for images of Ceph. */
#include "storage/verbs.h"

#include "base/fail.h"
#include "base/file.h"
#include "base/text.h"
#include "proto/message.h"
#include "storage/progress.h"
#include "storage/rbd/rbd_program.h"
#include "storage/rbd/ways.h"

#include <sys/mman.h>

#define BRIEF_MS (2 * RBD_CALL_S * 1000) /* librbd waits for the holder of a lock without a limit */

static char said[HV_TEXT_MAX];

/* `limit_ms` 0: the verb takes time with the image's size. */
static enum hv_rc call(const char *verb, const Hv__RbdImage *request, uint32_t limit_ms)
{
	_cleanup_program_ struct program *p = rbd_program_start(verb, request, RBD_CALL_S);

	for (uint32_t ms = PROGRESS_BEAT_MS; !program_wait(p, PROGRESS_BEAT_MS);
	     ms += PROGRESS_BEAT_MS) {
		if (limit_ms && ms >= limit_ms)
			fail(HV_TIMEOUT, "Ceph does not answer for image %s/%s: see 'ceph status'",
			     request->pool, request->name);
		progress_beat();
	}
	snprintf(said, sizeof(said), "%s",
		 program_error(p) ? rbd_program_error(p) : program_output(p));
	/* A disk may be left out just because its Ceph hangs. */
	if (rbd_program_rc(p) == HV_TIMEOUT && strcmp(verb, "tidy") != 0)
		fail(HV_TIMEOUT, "%s", said);
	return rbd_program_rc(p);
}

static const char *ask(const char *verb, const Hv__RbdImage *request)
{
	if (call(verb, request, 0) != HV_OK)
		fail(HV_IO, "%s", said);
	return said;
}

static enum hv_rc identify(const char *name, struct volume_facts *ret)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(name);
	enum hv_rc rc = call("identify", r, BRIEF_MS);
	char *at = said;

	if (rc != HV_OK)
		return rc;
	ret->bytes = strtoull(at, &at, 10);
	ret->written_s = strtoull(at, &at, 10);
	ret->has_lock = strtoull(at, &at, 10);
	snprintf(ret->identity, sizeof(ret->identity), "rbd%.56s", at);
	return HV_OK;
}

static bool take_snapshot(const char *name, const char *snapshot)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(name);

	message_set(&r->snapshot, snapshot);
	return call("snapshot", r, BRIEF_MS) == HV_OK;
}

static uint8_t *changes(const char *name, uint64_t bytes, const char *since, const char *until)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(name);
	size_t len = VOLUME_CHANGE_LEN(bytes);
	_cleanup_close_ int fd = memfd_create("changes", MFD_CLOEXEC);
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/fd/%d", (int)getpid(), fd);
	_cleanup_free_ uint8_t *bits = hv_xcalloc(len, 1);

	if (fd < 0 || ftruncate(fd, (off_t)len) != 0)
		fail_errno("list the changes of", name);
	message_set(&r->since, since);
	message_set(&r->snapshot, until ? until : "");
	message_set(&r->file, path);
	r->bytes = bytes;
	if (call("changes", r, 0) != HV_OK || pread(fd, bits, len, 0) != (ssize_t)len)
		return NULL;
	return steal_ptr(bits);
}

static void tidy(const char *name, const char *prefix, char **kept, size_t n_kept)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(name);

	message_set(&r->snapshot, prefix);
	texts_set(&r->names, &r->n_names, kept, n_kept);
	call("tidy", r, BRIEF_MS);
}

static uint64_t used_bytes(const char *name)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(name);
	uint64_t used;

	texts_set(&r->names, &r->n_names, &r->name, 1);
	used = rbd_number_in(ask("measure", r), 1);
	return used == UINT64_MAX ? 0 : used;
}

static struct program *serve(const char *name, const char *export, const char *socket,
			     const char *ready_file)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(name);
	char *const names[] = {(char *)export, (char *)socket, (char *)ready_file};

	texts_set(&r->names, &r->n_names, names, ARRAY_SIZE(names));
	return rbd_program_start("serve", r, RBD_CALL_S);
}

static void overlay_create(const char *name, const char *empty, uint64_t bytes)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(name);

	message_set(&r->file, empty);
	r->bytes = bytes;
	ask("overlay", r);
}

static bool overlay_bytes(const char *name, uint64_t *ret)
{
	_cleanup_message_ Hv__RbdImage *r = rbd_request_new(name);
	const char *size = ask("overlay-size", r);

	*ret = rbd_number_in(size, 0);
	return *size;
}

static char *survey(const char *place, char **names, size_t count)
{
	_cleanup_message_ Hv__RbdImage *pool = rbd_in_storage(place);
	_cleanup_program_ struct program *p = NULL;

	for (size_t i = 0; i < count; i++)
		MESSAGE_APPEND(pool, names, hv_xstrdup(names[i] + strlen(place) + 1));
	p = rbd_program_start("survey", pool, 2 * RBD_PROBE_S);
	await_program(p);
	if (program_error(p) || strlen(program_output(p)) != count)
		fail(HV_IO, "%s",
		     program_error(p) ? rbd_program_error(p) : "Ceph's answer is incomplete");
	return hv_xstrdup(program_output(p));
}

static const char *latest_error(const char *name)
{
	return said;
}

const struct tracking_verbs rbd_tracking = {
    .identify = identify,
    .snapshot = take_snapshot,
    .changes = changes,
    .tidy = tidy,
    .used_bytes = used_bytes,
    .serve = serve,
    .overlay_create = overlay_create,
    .overlay_bytes = overlay_bytes,
    .survey = survey,
    .error = latest_error,
};
