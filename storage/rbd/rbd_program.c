/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/rbd_program.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/thread.h"
#include "proto/message.h"
#include "proto/rbd_follow.h"
#include "storage/rbd/pools.h"

#include <string.h>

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
	while (!program_wait(program, 1000) &&
	       mono_us() < program_progress_us(program) + RBD_CALL_S * HV_US_PER_S)
		continue;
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

enum hv_rc rbd_check_same(const Hv__RbdImage *pool, const Hv__RbdImage *other, char **ret_why)
{
	_cleanup_program_ struct program *p = NULL;
	Hv__RbdImage request = *pool;

	if (strcmp(pool->monitors, other->monitors) == 0)
		return HV_OK;
	request.original = (Hv__RbdImage *)other;
	p = rbd_program_start("check-same", &request, RBD_PROBE_S);
	if (!program_wait(p, 2 * RBD_PROBE_S * 1000)) {
		*ret_why = hv_xstrdup("Ceph does not answer");
		return HV_TIMEOUT;
	}
	if (program_error(p))
		*ret_why = hv_xstrdup(rbd_program_error(p));
	return rbd_program_rc(p);
}

char *rbd_outside_storage(Hv__RbdImage *disk)
{
	_cleanup_message_ Hv__RbdImage *taken = disk;
	_cleanup_message_ Hv__RbdImage *pool = taken ? rbd_pools_find(taken->pool) : NULL;
	char *why = NULL;

	rbd_follow(taken, pool);
	if (pool)
		rbd_check_same(pool, taken, &why);
	return why;
}

uint64_t rbd_number_in(const char *text, unsigned n)
{
	char *at = (char *)text;

	while (n--)
		strtoull(at, &at, 10);
	return strtoull(at, NULL, 10);
}
