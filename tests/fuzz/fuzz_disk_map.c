/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as the output of `qemu-img map`: refused, or ranges that are in order and within the disk. */
#include "hypervisor/vm_files/disk_map.h"

#include "tests/fuzz/fuzz.h"

static void check(const struct map *m, uint64_t size)
{
	for (size_t i = 0; i < m->count; i++) {
		hv_assert(m->at[i].from < m->at[i].to && m->at[i].to <= size);
		hv_assert(!i || m->at[i - 1].to < m->at[i].from);
	}
	hv_assert(map_bytes(m) <= size && map_tables(m) <= map_bytes(m));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = hv_xstrndup(size ? (const char *)data : "", size);
	struct map base = {0}, overlay = {0};
	uint64_t bytes;

	if (!map_read(text, true, false, &base, &bytes))
		return 0;
	hv_assert(map_read(text, false, true, &overlay, &bytes));
	check(&base, bytes);
	check(&overlay, bytes);
	map_join(&base, &overlay);
	check(&base, bytes);
	hv_assert(map_bytes(&base) == map_bytes(&overlay)); /* a base counts fewer extents */
	free(base.at);
	free(overlay.at);
	return 0;
}
