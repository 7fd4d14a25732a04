/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/rbd_object.h"

#include "storage/rbd/rbd_program.h"
#include "proto/rbd_source.h"
#include "storage/rbd/pools.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#define CALL_S 12 /* below RBD_OBJECT_MS, so that rbd-volume can name the cause */

/* `version` goes both ways. */
static enum hv_rc call(const char *verb, const char *name, int fd, uint64_t *version,
		       char **ret_why)
{
	_cleanup_message_ Hv__RbdImage *object = rbd_pools_find(name);
	_cleanup_program_ struct program *p = NULL;

	if (!object) {
		*ret_why = hv_xasprintf(RBD_NO_STORAGE, name);
		return HV_IO;
	}
	object->version = *version;
	p = rbd_program_start_with(verb, object, CALL_S, fd);
	if (!program_wait(p, RBD_OBJECT_MS)) {
		*ret_why =
		    hv_xasprintf("Ceph pool %s does not answer: see 'ceph status'", object->pool);
		return HV_IO;
	}
	*version = strtoull(program_output(p), NULL, 10);
	if (!program_error(p))
		return HV_OK;
	*ret_why = hv_xstrdup(rbd_program_error(p));
	return rbd_program_rc(p) == HV_TRY_AGAIN ? HV_TRY_AGAIN : HV_IO;
}

static enum hv_rc lack_memory(const char *name, char **ret_why)
{
	*ret_why = hv_xasprintf("cannot hold %s in memory: %s", name, strerror(errno));
	return HV_IO;
}

enum hv_rc rbd_object_read(const char *name, ProtobufCBinaryData *ret, uint64_t *ret_version,
			   char **ret_why)
{
	int fd = memfd_create("object", MFD_CLOEXEC);
	_cleanup_free_ uint8_t *data = NULL;
	uint64_t version = 0;
	size_t len = 0;
	enum hv_rc rc;

	if (fd < 0)
		return lack_memory(name, ret_why);
	rc = call("get-object", name, fd, &version, ret_why);
	if (rc == HV_OK && version != RBD_NO_OBJECT) {
		len = (size_t)lseek(fd, 0, SEEK_END);
		data = hv_xcalloc(len + 1, 1);
		if (pread(fd, data, len, 0) != (ssize_t)len)
			rc = lack_memory(name, ret_why);
	}
	close(fd);
	if (rc != HV_OK)
		return rc;
	*ret = (ProtobufCBinaryData){len, steal_ptr(data)};
	if (ret_version)
		*ret_version = version;
	return HV_OK;
}

enum hv_rc rbd_object_write(const char *name, ProtobufCBinaryData data, uint64_t version,
			    char **ret_why)
{
	int fd = memfd_create("object", MFD_CLOEXEC);
	enum hv_rc rc;

	if (fd < 0)
		return lack_memory(name, ret_why);
	rc = pwrite(fd, data.data, data.len, 0) == (ssize_t)data.len
		 ? call("put-object", name, fd, &version, ret_why)
		 : lack_memory(name, ret_why);
	close(fd);
	return rc;
}

enum hv_rc rbd_object_delete(const char *name, char **ret_why)
{
	return call("remove-object", name, -1, &(uint64_t){0}, ret_why);
}
