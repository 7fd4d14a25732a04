/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd_object.h - a small file as an object in the pool of a Ceph storage, named "rbd:POOL/NAME".
 *
 * Any thread but the main loop's: a call takes up to RBD_OBJECT_MS. A failure sets *ret_why (malloc'ed).
 * Helper programs use storage/small_file.h, which also takes paths.
 */
#ifndef HV_STORAGE_RBD_RBD_OBJECT_H
#define HV_STORAGE_RBD_RBD_OBJECT_H

#include "proto/message.h"
#include "proto/rbd_source.h"
#include "proto/rc.h"

#define RBD_OBJECT_MS 15000

/* ret->data is malloc'ed and zero-terminated; NULL: the object is missing. `ret_version` may be NULL. */
enum hv_rc rbd_object_read(const char *name, ProtobufCBinaryData *ret, uint64_t *ret_version,
			   char **ret_why);
/*
 * Atomic and durable. A write that was given up never overwrites a later one.
 * HV_TRY_AGAIN: the object has changed since the read that gave `version`; 0 writes in any case.
 */
enum hv_rc rbd_object_write(const char *name, ProtobufCBinaryData data, uint64_t version,
			    char **ret_why);
/* A missing object is no error. */
enum hv_rc rbd_object_delete(const char *name, char **ret_why);

#endif
