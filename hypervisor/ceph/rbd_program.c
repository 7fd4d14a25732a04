/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/ceph/rbd_program.h"

#include "proto/child.h"
#include "proto/message.h"
#include "proto/thread.h"

struct program *rbd_program_start(const char *verb, const Hv__RbdImage *image, uint32_t timeout_s)
{
	return rbd_program_start_with(verb, image, timeout_s, -1);
}

struct program *rbd_program_start_with(const char *verb, const Hv__RbdImage *image,
				       uint32_t timeout_s, int fd)
{
	_cleanup_free_ char *path = child_program(RBD_PROGRAM);
	Hv__RbdImage request = *image;
	ProtobufCBinaryData packed;
	struct program *p;

	request.timeout_s = timeout_s;
	packed = message_pack(&request.base);
	p = program_start_with((const char *const[]){path, verb, NULL}, packed.data, packed.len,
			       fd);
	free(packed.data);
	return p;
}

static void *await_detached(void *program)
{
	program_wait(program, RBD_CALL_S * 1000);
	program_free(program);
	return NULL;
}

void rbd_program_detach(struct program *p)
{
	if (p && !thread_start(await_detached, p))
		program_free(p);
}

enum hv_rc rbd_program_rc(const struct program *p)
{
	int status = program_status(p);

	return status >= HV_OK && status <= HV_INTERNAL ? (enum hv_rc)status : HV_FAILED;
}

const char *rbd_program_error(const struct program *p)
{
	return program_status(p) == RBD_STATUS_NO_LIBRARY ? RBD_NO_LIBRARY : program_error(p);
}
