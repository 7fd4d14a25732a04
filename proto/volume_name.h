/* SPDX-License-Identifier: GPL-2.0-or-later */
/* volume_name.h - the names of volumes that have no path (NEEDS_OPEN), such as "rbd:vms/db". PURE. */
#ifndef HV_PROTO_VOLUME_NAME_H
#define HV_PROTO_VOLUME_NAME_H

#include "proto/storage_kind.h"

/* As the storage itself and a domain XML spell it: "vms/db". A path stays as it is. */
const char *volume_name_bare(const char *name);
/* The whole name of a volume in a task's data, where an image of Ceph has no prefix. Malloc'ed. */
char *volume_name_of_stored(const char *stored);
/* "rbd:vms", from either spelling. Malloc'ed. */
char *volume_name_place(const char *name);

#endif
