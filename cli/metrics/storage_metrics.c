/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Metrics of disks and storages. A figure that is not known has no sample. */
#include "cli/metrics/cluster_metrics.h"

#include "cli/format.h"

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
