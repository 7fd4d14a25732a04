/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd_follow.h - a storage's monitors, user and key override what a disk has stored. PURE.
 *
 * Another Ceph may have a pool of the same name, and a start cannot wait for dead monitors to tell.
 * So a disk is the storage's only if it names one of the present monitors, or if all its monitors
 * and its user were once the storage's. A user that never was the storage's stays, with its secret.
 */
#ifndef HV_PROTO_RBD_FOLLOW_H
#define HV_PROTO_RBD_FOLLOW_H

#include "proto/ceph.pb-c.h"

#include <stdbool.h>

bool rbd_follows(const Hv__RbdImage *disk, const Hv__RbdImage *pool);
/* The disk's texts must be malloc'ed. Either may be NULL. False: nothing has changed. */
bool rbd_follow(Hv__RbdImage *disk, const Hv__RbdImage *pool);

#endif
