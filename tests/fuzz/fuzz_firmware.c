/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a VM's copy of its firmware state: a printable reason, or parts that fit in the file.
 * The bytes are tried as they are, and behind a right first line.
 */
#include "tests/fuzz/state_file.h"

static size_t limit;

static void read_state(void)
{
	_cleanup_message_ Hv__FirmwareState *state = firmware_state_read(state_file);

	hv_assert(state);
	FIRMWARE_EACH (kind) {
		const Hv__FirmwarePart *part = firmware_part(state, kind);

		hv_assert(!part || (part->kind == kind && part->data.len <= limit && part->origin));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	limit = size;
	state_file_run("hvcluster-firmware 1", data, size, read_state);
	return 0;
}
