/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cover.h - an empty file system that cannot be written, below each storage that a host mounts.
 *
 * So nothing reaches the host's own disk while the storage is away or after an umount by hand. The cover also tells the
 * cluster's mounts from others, which are never unmounted. Errors are as in storage/probe.h.
 */
#ifndef HV_STORAGE_COVER_H
#define HV_STORAGE_COVER_H

#include "base/base.h"
#include "proto/ids.h"

#define COVER "hvcluster-not-mounted"

/* The mounts at a place. */
struct mounts {
	unsigned covers;
	char cover[sizeof(COVER) + HV_PATH_MAX + 2]; /* the name of the last one */
	char top[2 * HV_PATH_MAX]; /* the source of the last mount above them; "": none */
	char type[16];		   /* of that mount */
};

/* Enters the host's own mounts. *ret_real (malloc'ed) has no links; unless it `makes` the place, it may be NULL. */
int cover_look(const char *place, bool makes, char **ret_real, struct mounts *ret);
/* The name begins with COVER. */
int cover_put(const char *real, const char *name);

#endif
