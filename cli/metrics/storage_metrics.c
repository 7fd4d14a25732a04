/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Metrics of disks and storages. A figure that is not known has no sample. */
#include "cli/metrics/cluster_metrics.h"

#include "cli/output/format.h"
#include "cli/storage/usage.h"

#include <string.h>

static void put_disk(const struct exposition *e, const Hv__DiskUsage *d, uint64_t bytes)
{
	if (!d->medium && bytes != FORMAT_NEVER)
		exposition_sample(e, LABELS("vm", d->vm, "disk", d->target, "storage", d->storage),
				  bytes);
}

void metrics_of_usage(struct exposition *e, const Hv__Usage *u)
{
	exposition_begin(e, "disk_size_bytes", "Size of the disk, as its guest sees it.");
	for (size_t i = 0; u && i < u->n_disks; i++)
		put_disk(e, u->disks[i], u->disks[i]->size_bytes);
	exposition_begin(e, "disk_used_bytes", "Space that all layers of the disk take.");
	for (size_t i = 0; u && i < u->n_disks; i++)
		put_disk(e, u->disks[i], u->disks[i]->used_bytes);
}

/* clang-format off */
/* name, whether it is known, value of the storage `s` or of its disks `u`, help */
#define STORAGE_METRICS(X) \
	X("storage_size_bytes", s->size_bytes, s->size_bytes, "Size of the storage's file system or device.") \
	X("storage_free_bytes", s->size_bytes && strcmp(s->kind, "device") != 0, s->free_bytes, "Free space of the storage.") \
	X("storage_nearly_full", true, s->nearly_full, "Whether the storage has reached storage_warn_percent.") \
	X("storage_vm_bytes", u, u->used_bytes, "Space that the files of VMs take.") \
	X("storage_provisioned_bytes", u, u->provisioned_bytes, "Sum of the sizes of the disks on the storage.") \
	X("storage_overcommit_bytes", u, u->overcommit_bytes, "Space that is lacking if guests fill their disks.")
/* clang-format on */

void metrics_of_storages(struct exposition *e, const Hv__StorageListResponse *list,
			 const Hv__Usage *figures)
{
	_cleanup_free_ const Hv__StorageUsage **disks =
	    hv_xcalloc(list->n_storages + 1, sizeof(void *));

	for (size_t i = 0; i < list->n_storages; i++)
		disks[i] = usage_of_storage(figures, list->storages[i]->name);
#define X(metric, known, value, help)                                                              \
	exposition_begin(e, metric, help);                                                         \
	for (size_t i = 0; i < list->n_storages; i++) {                                            \
		const Hv__StorageItem *s = list->storages[i];                                      \
		const Hv__StorageUsage *u _unused_ = disks[i];                                     \
		if (known)                                                                         \
			exposition_sample(e, LABELS("storage", s->name), value);                   \
	}
	STORAGE_METRICS(X)
#undef X
}
