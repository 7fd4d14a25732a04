/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ways.h - the monitors, user and key by which a helper program reaches an image: those of its request
 * (volumes_learn()), else those of the pool's storage. An error ends the program.
 */
#ifndef HV_STORAGE_RBD_WAYS_H
#define HV_STORAGE_RBD_WAYS_H

#include "base/base.h"
#include "proto/ceph.pb-c.h"
#include "storage/volume.h"

#include <jansson.h>

/* The way to "POOL/IMAGE" with the key of its storage. The caller frees. */
Hv__RbdImage *rbd_in_storage(const char *image);
bool rbd_is_learned(const char *image);
/* For rbd-volume, of any name of storage/volume.h. The caller frees. */
Hv__RbdImage *rbd_request_new(const char *name);
/* Such a name as a block node of QEMU's tools, valid while this program runs. */
json_t *rbd_node(struct volume v);
/* "USER@MONITORS" of the image's storage. Malloc'ed. */
char *image_pool_source(const char *image);

#endif
