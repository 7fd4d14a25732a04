/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_files_box.h - a test's own folder, in which it runs shell scripts and the program vm-files. */
#ifndef HV_TESTS_VM_FILES_BOX_H
#define HV_TESTS_VM_FILES_BOX_H

#include "hypervisor/disk/program.h"
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <unistd.h>

static char folder[] = "/tmp/test_vm_files.XXXXXX";
static char said[1 << 17]; /* by the latest program: its output, then its error */

static inline int finish(struct program *p)
{
	int status;

	cr_assert(program_wait(p, 120000));
	status = program_status(p);
	snprintf(said, sizeof(said), "%s%s", program_output(p), status ? program_error(p) : "");
	program_free(p);
	return status;
}

static inline void shell(const char *script)
{
	int status =
	    finish(program_start((const char *const[]){"sh", "-ec", script, NULL}, NULL, 0));

	cr_assert_eq(status, 0, "%s: %s", script, said);
}

static inline int vm_files(const char *verb, const void *message)
{
	ProtobufCBinaryData packed = message_pack(message);
	_cleanup_free_ uint8_t *data = packed.data;

	return finish(program_start((const char *const[]){VM_FILES, verb, NULL}, data, packed.len));
}

static inline void box_enter(const char *script)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
	shell(script);
}

static inline void box_leave(void)
{
	finish(program_start((const char *const[]){"rm", "-r", folder, NULL}, NULL, 0));
}

#endif
