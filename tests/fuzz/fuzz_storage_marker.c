/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as a storage's marker: the folder gets a valid number, and keeps it at the next look. */
#include "hypervisor/programs/storage_probe.h"

#include "proto/storage_kind.h"
#include "tests/fuzz/fuzz.h"

#include <unistd.h>

FUZZ_WRAP(usleep);
int __wrap_usleep(useconds_t us)
{
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static int fd = -1;
	struct shown first = {0}, again = {0};

	if (fd < 0)
		fd = fuzz_file("/.hvcluster-storage");
	fuzz_fill(fd, data, size);
	hv_assert(folder_show(fuzz_folder(), &first) == 0 && first.marker > STORAGE_NO_MARKER);
	hv_assert(folder_show(fuzz_folder(), &again) == 0 && again.marker == first.marker);
	return 0;
}
