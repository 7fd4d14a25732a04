/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Small files as objects of the pool (storage/rbd/rbd_object.h). */
#include "storage/rbd/program/rbd_volume.h"

#include "proto/rbd_source.h"
#include "storage/witness.h"

#include <unistd.h>

#define TRIES 10
#define OBJECT_MAX (90 << 20) /* Ceph's default limit for one write */

static char *object_name(const struct ceph *c)
{
	return hv_xasprintf(OBJECT_PREFIX "%s", c->request->name);
}

static uint64_t version_of(const struct ceph *c, const char *object, uint64_t *ret_bytes)
{
	int result = rados_stat(c->pool, object, ret_bytes, NULL);

	if (result == -ENOENT)
		return RBD_NO_OBJECT;
	ceph_must(c, result, "read");
	return rados_get_last_version(c->pool);
}

bool object_exists(const struct ceph *c)
{
	_cleanup_free_ char *object = object_name(c);

	return version_of(c, object, &(uint64_t){0}) != RBD_NO_OBJECT;
}

void object_date(const struct ceph *c)
{
	_cleanup_free_ char *object = object_name(c);
	time_t written = 0;
	int result = rados_stat(c->pool, object, NULL, &written);

	ceph_must(c, result == -ENOENT ? 0 : result, "read");
	printf("%jd", (intmax_t)written);
}

/* False: the object has another version by now. */
static bool read_version(const struct ceph *c, const char *object, uint64_t version, uint64_t bytes)
{
	_cleanup_free_ char *data = NULL;
	int result;

	ceph_must(c, bytes > OBJECT_MAX ? -EFBIG : 0, "read");
	data = hv_xcalloc(bytes + 1, 1);
	result = rados_read(c->pool, object, data, bytes + 1, 0);
	if (result == -ENOENT)
		return false;
	ceph_must(c, result, "read");
	if (rados_get_last_version(c->pool) != version)
		return false;
	if (write(DATA_FD, data, (size_t)result) != result)
		fail_errno("pass on", object);
	return true;
}

void object_get(const struct ceph *c)
{
	_cleanup_free_ char *object = object_name(c);

	for (int i = 0; i < TRIES; i++) {
		uint64_t bytes = 0, version = version_of(c, object, &bytes);

		if (version == RBD_NO_OBJECT || read_version(c, object, version, bytes)) {
			printf("%" PRIu64, version);
			return;
		}
	}
	fail(HV_BUSY, "%s keeps changing", object);
}

/* False: the object has another version by now. */
static bool replace_version(const struct ceph *c, const char *object, uint64_t version,
			    const char *data, size_t len)
{
	rados_write_op_t op = rados_create_write_op();
	int result;

	if (version == RBD_NO_OBJECT)
		rados_write_op_create(op, LIBRADOS_CREATE_EXCLUSIVE, NULL);
	else
		rados_write_op_assert_version(op, version);
	rados_write_op_write_full(op, data, len);
	result = rados_write_op_operate(op, c->pool, object, NULL, LIBRADOS_OPERATION_FULL_TRY);
	rados_release_write_op(op);
	if (result == -EEXIST || result == -ENOENT || result == -ERANGE || result == -EOVERFLOW)
		return false;
	ceph_must(c, result, "write");
	return true;
}

/* Each write names the version that it replaces: an OSD that hangs may carry it out much later. */
void object_put(const struct ceph *c)
{
	off_t len = lseek(DATA_FD, 0, SEEK_END);
	_cleanup_free_ char *object = object_name(c);
	_cleanup_free_ char *data = len < 0 ? NULL : hv_xcalloc((size_t)len + 1, 1);
	uint64_t asked = c->request->version, bytes;

	if (!data || pread(DATA_FD, data, (size_t)len, 0) != len)
		fail_errno("get the data of", object);
	for (int i = 0; i < (asked ? 1 : TRIES); i++)
		if (replace_version(c, object, asked ? asked : version_of(c, object, &bytes), data,
				    (size_t)len))
			return;
	fail(HV_TRY_AGAIN, "another host has written %s meanwhile", object);
}

void object_remove(const struct ceph *c)
{
	_cleanup_free_ char *object = object_name(c);
	int result = rados_remove(c->pool, object);

	ceph_must(c, result == -ENOENT ? 0 : result, "delete");
}

/* librados has no cache, and reads from the primary OSD. */
void object_witness(const struct ceph *c)
{
	_cleanup_free_ char *object = object_name(c);
	struct witness_io io;

	while (witness_io_next(&io)) {
		int result;

		if (io.block)
			ceph_must(c,
				  rados_write(c->pool, object, io.block, WITNESS_BLOCK, io.offset),
				  "write");
		result = rados_read(c->pool, object, io.all, WITNESS_BYTES, 0);
		ceph_must(c, result == -ENOENT ? 0 : result, "read");
		witness_io_answer(&io);
	}
}
