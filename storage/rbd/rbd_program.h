/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_program.h - runs rbd-volume (storage/rbd/program/main.c). Any thread. */
#ifndef HV_STORAGE_RBD_RBD_PROGRAM_H
#define HV_STORAGE_RBD_RBD_PROGRAM_H

#include "proto/ceph.pb-c.h"
#include "storage/program.h"

#define RBD_PROGRAM "rbd-volume"
#define RBD_PROBE_S 6 /* below STORAGE_HANG_MS */
#define RBD_CALL_S 60 /* outlasts the loss of an OSD */
#define RBD_STATUS_NO_LIBRARY 127
#define RBD_NO_LIBRARY                                                                             \
	"Ceph's libraries are missing: install the packages librbd1 and qemu-block-extra"

struct program *rbd_program_start(const char *verb, const Hv__RbdImage *image, uint32_t timeout_s);
/* For the verbs that read or write their data on a descriptor. */
struct program *rbd_program_start_with(const char *verb, const Hv__RbdImage *image,
				       uint32_t timeout_s, int fd);
/* Takes a program whose result nobody waits for. NULL is fine. */
void rbd_program_detach(struct program *p);
/* After the end. The text is NULL for HV_OK. */
enum hv_rc rbd_program_rc(const struct program *p);
const char *rbd_program_error(const struct program *p);
/* The `n`th number of its output, from 0 on. */
uint64_t rbd_number_in(const char *text, unsigned n);

/* These block for some seconds. HV_EXISTS: `other` is in another Ceph than `pool`, which has a key. */
enum hv_rc rbd_check_same(const Hv__RbdImage *pool, const Hv__RbdImage *other, char **ret_why);
/*
 * Why the storage with the name of the disk's pool may lead to another image than the disk does;
 * malloc'ed, or NULL. Takes the result of rbd_disk_read().
 */
char *rbd_outside_storage(Hv__RbdImage *disk);

#endif
