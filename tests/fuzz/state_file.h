/* SPDX-License-Identifier: GPL-2.0-or-later */
/* state_file.h - any bytes as a stored state, whose first line has a magic text and a SHA-256. */
#ifndef HV_TESTS_FUZZ_STATE_FILE_H
#define HV_TESTS_FUZZ_STATE_FILE_H

#include "tests/fuzz/vm_files_run.h"

static char state_file[128];

/* Lets `read_state` read `state_file` twice: the bytes as they are, and behind a right first line. */
static void state_file_run(const char *magic, const uint8_t *data, size_t size,
			   void (*read_state)(void))
{
	static int fd = -1;
	_cleanup_free_ char *sum = NULL, *head = NULL;
	_cleanup_free_ uint8_t *sealed = NULL;
	struct sha256_ctx hash;

	if (fd < 0) {
		fd = fuzz_file("/state");
		snprintf(state_file, sizeof(state_file), "%s/state", fuzz_folder());
	}
	fuzz_fill(fd, data, size);
	vm_files_run(read_state);
	arena_reset();

	sha256_init(&hash);
	sha256_update(&hash, size, data);
	sum = sum_finish(&hash);
	head = hv_xasprintf("%s %s\n", magic, sum);
	sealed = hv_xcalloc(strlen(head) + size + 1, 1);
	memcpy(stpcpy((char *)sealed, head), data, size);
	fuzz_fill(fd, sealed, strlen(head) + size);
	vm_files_run(read_state);
	arena_reset();
}

#endif
