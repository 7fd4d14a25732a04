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

struct bulk bulk_take(size_t len)
{
	struct bulk b = {.is_huge = len >= BULK_BYTES && len <= BULK_MAX};

	b.data = b.is_huge ? take_kept() : blocks_raw(len);
	if (!b.data) {
		b.data = aligned_alloc(BULK_MAX, BULK_MAX);
		hv_assert(b.data);
		madvise(b.data, BULK_MAX, MADV_HUGEPAGE);
	}
	return b;
}

void bulk_done(struct bulk *b)
{
	if (!b->is_huge || !keep(b->data))
		free(b->data);
	*b = (struct bulk){0};
}
