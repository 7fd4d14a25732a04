/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_files_run.h - runs a part of the program vm-files, whose errors would end the process. */
#ifndef HV_TESTS_FUZZ_VM_FILES_RUN_H
#define HV_TESTS_FUZZ_VM_FILES_RUN_H

#include "hypervisor/vm_files/vm_files.h"

#include "tests/fuzz/arena.h"
#include "tests/fuzz/fuzz.h"

#include <setjmp.h>
#include <string.h>

void __lsan_disable(void) __attribute__((weak));
void __lsan_enable(void) __attribute__((weak));

static jmp_buf failed;

void fail_exit(enum hv_rc rc, const char *text)
{
	hv_assert(rc != HV_OK && *text && fuzz_text_clean(text, strlen(text), ""));
	longjmp(failed, 1);
}

/* False: it has failed, and left its memory to the end of the process. Call arena_reset() afterwards. */
static bool vm_files_run(void (*part)(void))
{
	volatile bool ok = false;

	if (__lsan_disable)
		__lsan_disable();
	arena_enter();
	if (setjmp(failed) == 0) {
		part();
		ok = true;
	}
	arena_leave();
	if (__lsan_enable)
		__lsan_enable();
	return ok;
}

/* The fields of a qcow2 header (QEMU, docs/interop/qcow2.txt) by which QEMU opens further files. */
static inline bool qcow2_names_files(const uint8_t *image, size_t size)
{
	uint8_t h[80] = {0};

	memcpy(h, image, size < sizeof(h) ? size : sizeof(h));
	return memcmp(h + 8, "\0\0\0\0\0\0\0\0", 8) != 0 ||
	       (memcmp(h + 4, "\0\0\0\3", 4) == 0 && (h[79] & 4));
}

#endif
