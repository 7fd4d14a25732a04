/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_files_box.h - a test's own folder, in which it runs shell scripts and the program vm-files. */
#ifndef HV_TESTS_VM_FILES_BOX_H
#define HV_TESTS_VM_FILES_BOX_H

#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"
#include "storage/program.h"

#include <criterion/criterion.h>
#include <nettle/base16.h>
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

/* Plans a VM and makes its files, as a task does. NULL: refused, and undone. */
static inline Hv__VmPlan *box_make(Hv__VmSpec *spec)
{
	static uint8_t packed[1 << 16];
	_cleanup_message_ Hv__VmPlan *plan = NULL;
	_cleanup_free_ char *why = NULL;
	struct base16_decode_ctx hex;
	size_t len;

	spec->base.descriptor = &hv__vm_spec__descriptor;
	spec->parent_folder = folder;
	if (vm_files("plan", spec) != HV_OK)
		return NULL;
	base16_decode_init(&hex);
	cr_assert(base16_decode_update(&hex, &len, packed, strlen(said), said));
	plan = hv__vm_plan__unpack(NULL, len, packed);
	if (vm_files("make", plan) == HV_OK)
		return steal_ptr(plan);
	why = hv_xstrdup(said);
	cr_assert_eq(vm_files("undo", plan), HV_OK);
	cr_assert_neq(access(plan->files->folder, F_OK), 0);
	snprintf(said, sizeof(said), "%s", why);
	return NULL;
}
#define MAKE(...) box_make(&(Hv__VmSpec){__VA_ARGS__})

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
