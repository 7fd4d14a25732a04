/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash.h - between the trash of a Ceph storage and its other verbs. */
#ifndef HV_STORAGE_RBD_TRASH_H
#define HV_STORAGE_RBD_TRASH_H

#include "base/base.h"
#include "proto/ceph.pb-c.h"

/* verbs.c: runs rbd-volume, and returns its output, malloc'ed. */
char *rbd_ask(const char *verb, const Hv__RbdImage *image);
/* As `trash_bytes` of struct space, for the pool of a place or image. Never fails. */
uint64_t rbd_trash_bytes(const char *name);

#endif
