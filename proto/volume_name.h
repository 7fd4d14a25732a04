/* SPDX-License-Identifier: GPL-2.0-or-later */
/* volume_name.h - the names of volumes: a path, or with NEEDS_OPEN one such as "rbd:vms/db". PURE. */
#ifndef HV_PROTO_VOLUME_NAME_H
#define HV_PROTO_VOLUME_NAME_H

#include "proto/storage_kind.h"

/* Does it name a file or volume by itself, on a storage of any kind? A relative name does not. */
bool volume_name_is_whole(const char *name);
/* The folder that a host needs for it. Malloc'ed; NULL: none. */
char *volume_name_folder(const char *name);
/* Of "VOLUME@SNAPSHOT" the volume. An '@' in a path means nothing. Malloc'ed. */
char *volume_name_without_snapshot(const char *name);
/* As the storage itself and a domain XML spell it: "vms/db". A path stays as it is. */
const char *volume_name_bare(const char *name);
/* The whole name of a volume in a task's data, where an image of Ceph has no prefix. Malloc'ed. */
char *volume_name_of_stored(const char *stored);
/* "rbd:vms", from either spelling. Malloc'ed. */
char *volume_name_place(const char *name);

#endif
