/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a VM's copy of its firmware state: a printable reason, or parts that fit in the file.
 * The bytes are tried as they are, and behind a right first line.
 */
#include "tests/fuzz/vm_files_run.h"

static char path[128];
static size_t limit;

static void read_state(void)
{
	_cleanup_message_ Hv__FirmwareState *state = firmware_state_read(path);

	hv_assert(state);
	FIRMWARE_EACH (kind) {
		const Hv__FirmwarePart *part = firmware_part(state, kind);

		hv_assert(!part || (part->kind == kind && part->data.len <= limit && part->origin));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static int fd = -1;
	_cleanup_free_ char *sum = NULL, *head = NULL;
	_cleanup_free_ uint8_t *sealed = NULL;
	struct sha256_ctx hash;

	if (fd < 0) {
		fd = fuzz_file("/firmware");
		snprintf(path, sizeof(path), "%s/firmware", fuzz_folder());
	}
	limit = size;
	fuzz_fill(fd, data, size);
	vm_files_run(read_state);
	arena_reset();

	sha256_init(&hash);
	sha256_update(&hash, size, data);
	sum = sum_finish(&hash);
	head = hv_xasprintf("hvcluster-firmware 1 %s\n", sum);
	sealed = hv_xcalloc(strlen(head) + size + 1, 1);
	memcpy(stpcpy((char *)sealed, head), data, size);
	fuzz_fill(fd, sealed, strlen(head) + size);
	vm_files_run(read_state);
	arena_reset();
	return 0;
}
