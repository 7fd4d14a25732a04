/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overlay_chain.h - the newest chain of overlays on one disk, and whether it is certain (overlay.h).
 *
 * PURE. The overlays of a result form a tree on each disk. A host lists only those whose bases exist
 * down to the disk, so every chain is whole.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_OVERLAY_CHAIN_H
#define HV_RESOURCE_CONTROLLER_VM_OVERLAY_CHAIN_H

#include "resource/state/cluster.h"

#define OVERLAY_LEFT_US (300 * HV_US_PER_S)

/* The texts are borrowed from the result, or static. */
struct overlay_chain {
	const char *top;   /* NULL: the disk itself has the latest data */
	const char *doubt; /* NULL: there is none */
};

/* The disk at the bottom of this overlay's chain; NULL: the result has no such overlay. */
const char *overlay_disk_of(const Hv__OpResult *res, const char *path);
struct overlay_chain overlay_chain_of(const struct vm *vm, const Hv__OpResult *res,
				      const char *disk);

/* Is the overlay another VM's disk, or below one? */
bool overlay_is_of_others(const Hv__OpResult *res, const Hv__Overlay *o);
/* Why the times do not prove that the overlay has continued its base until `written_us`; or NULL. */
const char *overlay_time_doubt(const Hv__Overlay *o, uint64_t written_us);

#define OVERLAY_UNKNOWN_TO_BACKUP "the backup that the VM was restored from does not know it"
#define OVERLAY_HAS_RIVALS "its base has other overlays, too"

#endif
