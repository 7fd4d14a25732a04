/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/usage.h"

#include "base/fail.h"
#include "base/text.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "storage/rbd/rbd_program.h"

#define MEASURE_MS 25000

/* NULL: the image is in another pool. */
static const char *name_in(const char *image, const char *pool)
{
	return *image && storage_lies_in(image, pool) && image[strlen(pool)]
		   ? image + strlen(pool) + 1
		   : NULL;
}

static bool is_disk_in(const Hv__KeptFile *kept, const Hv__UsagePlace *storage)
{
	return storage->pool && *kept->target && name_in(kept->image, storage->pool->pool);
}

bool rbd_is_measured(const Hv__UsageQuestion *q, const Hv__KeptFile *kept)
{
	for (size_t i = 0; *kept->image && i < q->n_storages; i++)
		if (is_disk_in(kept, q->storages[i]))
			return true;
	return false;
}

/* The lines of `rbd-volume measure`, malloc'ed; NULL: Ceph does not tell. */
static char *ask_sizes(const Hv__UsageQuestion *q, const Hv__UsagePlace *storage)
{
	_cleanup_program_ struct program *p = NULL;
	Hv__RbdImage *pool = storage->pool;

	if (texts_have(q->failing, q->n_failing, storage->place))
		return NULL;
	for (size_t i = 0; i < q->n_kept; i++)
		if (is_disk_in(q->kept[i], storage))
			MESSAGE_APPEND(pool, names,
				       hv_xstrdup(name_in(q->kept[i]->image, pool->pool)));
	p = rbd_program_start("measure", pool, RBD_PROBE_S);
	return program_wait(p, MEASURE_MS) && !program_error(p) ? hv_xstrdup(program_output(p))
								: NULL;
}

static void measure_pool(const Hv__UsageQuestion *q, const Hv__UsagePlace *storage,
			 Hv__Usage *usage)
{
	_cleanup_message_ Hv__StorageUsage *sum = MESSAGE_NEW(storage_usage);
	_cleanup_free_ char *sizes = ask_sizes(q, storage);
	char *next = sizes;

	if (!sizes && *q->only)
		fail(HV_IO, "the images of storage %s cannot be read", q->only);
	for (size_t i = 0; i < q->n_kept; i++) {
		const Hv__KeptFile *kept = q->kept[i];
		Hv__DiskUsage *disk;

		if (!is_disk_in(kept, storage))
			continue;
		disk = MESSAGE_NEW(disk_usage);
		MESSAGE_APPEND(usage, disks, disk);
		message_set(&disk->vm, kept->vm);
		message_set(&disk->target, kept->target);
		message_set(&disk->storage, storage->name);
		disk->medium = !kept->disk;
		disk->size_bytes = next ? strtoull(next, &next, 10) : UINT64_MAX;
		disk->used_bytes = next ? strtoull(next, &next, 10) : UINT64_MAX;
		if (disk->size_bytes == UINT64_MAX) {
			message_set(&disk->error, sizes ? "its image does not exist"
							: "its storage cannot be read");
			continue;
		}
		disk->layers = 1;
		sum->provisioned_bytes += kept->written ? disk->size_bytes : 0;
		sum->used_bytes += disk->used_bytes == UINT64_MAX ? 0 : disk->used_bytes;
	}
	message_set(&sum->name, storage->name);
	if (sizes)
		MESSAGE_APPEND(usage, storages, steal_ptr(sum));
}

void rbd_measure(const Hv__UsageQuestion *q, Hv__Usage *usage)
{
	for (size_t i = 0; i < q->n_storages; i++)
		if (q->storages[i]->pool &&
		    (!*q->only || strcmp(q->only, q->storages[i]->name) == 0))
			measure_pool(q, q->storages[i], usage);
}
