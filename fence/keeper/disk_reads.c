/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/disk_reads.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/thread.h"
#include "storage/answer.h"

#include <stdatomic.h>
#include <string.h>

#define BLOCK 4096
#define OVERDUE_COUNTS_US (15 * HV_US_PER_S) /* longer than the next try takes */

struct disk_read {
	pid_t guest; /* 0: `name` is a storage without paths */
	char *name;
	bool wanted;
	uint64_t began_us;
	_Atomic bool busy;
	/* Of a storage: the beginning and the end of a row of tries that were overdue; 0: none. */
	_Atomic uint64_t overdue_from_us, overdue_us;
};

/* Without O_DIRECT the cache would answer, so a file system that refuses it gives no evidence. */
static void read_file(const char *path)
{
	_cleanup_close_ int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	_Alignas(BLOCK) char block[BLOCK];

	if (fd >= 0)
		fd_read_all(fd, block, sizeof(block));
}

static bool is_overdue(const struct disk_read *r, uint64_t now_us)
{
	return r->overdue_us && now_us < r->overdue_us + OVERDUE_COUNTS_US;
}

static void read_storage(struct disk_read *r)
{
	if (!answer_is_overdue(r->name)) {
		r->overdue_us = 0;
		return;
	}
	if (!is_overdue(r, r->began_us))
		r->overdue_from_us = r->began_us;
	r->overdue_us = boot_us();
}

static void *run(void *user)
{
	struct disk_read *r = user;

	if (r->guest)
		read_file(r->name);
	else
		read_storage(r);
	r->busy = false;
	return NULL;
}

/* A read for an earlier QEMU may hang for ever on a mount that has been replaced since. */
static struct disk_read *read_for(struct disk_reads *all, pid_t guest, const char *name)
{
	struct disk_read *r;

	for (size_t i = 0; i < all->count; i++)
		if (all->reads[i]->guest == guest && strcmp(all->reads[i]->name, name) == 0)
			return all->reads[i];
	if (all->count == DISK_READS_MAX)
		return NULL;
	r = all->reads[all->count++] = hv_xcalloc(1, sizeof(*r));
	r->guest = guest;
	r->name = hv_xstrdup(name);
	return r;
}

bool disk_reads_hangs(struct disk_reads *all, pid_t guest, const struct guest_disk *disk)
{
	_cleanup_free_ char *place =
	    disk->name ? answer_place_of(disk->protocol, disk->name) : NULL;
	struct disk_read *r = disk->path ? read_for(all, guest, disk->path)
			      : place	 ? read_for(all, 0, place)
					 : NULL;
	uint64_t now_us = boot_us();

	if (!r)
		return false;
	if (!r->wanted && !r->busy) {
		r->began_us = now_us;
		r->busy = true;
		if (!thread_start(run, r))
			r->busy = false;
	}
	r->wanted = true;
	if (r->guest)
		return r->busy && now_us >= r->began_us + all->hang_us;
	return is_overdue(r, now_us) && r->overdue_us >= r->overdue_from_us + all->hang_us;
}

void disk_reads_sweep(struct disk_reads *all)
{
	size_t kept = 0;

	for (size_t i = 0; i < all->count; i++) {
		struct disk_read *r = all->reads[i];

		if (r->wanted || r->busy) {
			r->wanted = false;
			all->reads[kept++] = r;
			continue;
		}
		free(r->name);
		free(r);
	}
	all->count = kept;
}
