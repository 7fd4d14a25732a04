/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Memory for the data of large reads and writes. It is reused, since the kernel would clear fresh pages, and the
 * buffer that was used last comes first, since the processor still has it. A huge page reaches the LUN as one segment.
 */
#include "storage/lvm/server/files.h"

#include <sys/mman.h>

#define KEPT_MAX 10 /* qemu-img has eight reads under way */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static void *kept[KEPT_MAX];
static size_t n_kept;

static void *take_kept(void)
{
	GUARD(&mutex);

	return n_kept ? kept[--n_kept] : NULL;
}

static bool keep(void *data)
{
	GUARD(&mutex);

	if (n_kept == KEPT_MAX)
		return false;
	kept[n_kept++] = data;
	return true;
}

/* Not from malloc(): its heaps would keep each huge page after free(), and the advice for it. */
static void *map_huge_page(void)
{
	char *start =
	    mmap(NULL, 2 * BULK_MAX, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	const size_t lead = -(uintptr_t)start % BULK_MAX;

	hv_assert(start != MAP_FAILED);
	if (lead)
		munmap(start, lead);
	munmap(start + lead + BULK_MAX, BULK_MAX - lead);
	madvise(start + lead, BULK_MAX, MADV_HUGEPAGE);
	return start + lead;
}

struct bulk bulk_take(size_t len)
{
	struct bulk b = {.is_huge = len >= BULK_BYTES && len <= BULK_MAX};

	b.data = b.is_huge ? take_kept() : blocks_raw(len);
	if (!b.data)
		b.data = map_huge_page();
	return b;
}

void bulk_done(struct bulk *b)
{
	if (!b->is_huge)
		free(b->data);
	else if (!keep(b->data))
		munmap(b->data, BULK_MAX);
	*b = (struct bulk){0};
}
