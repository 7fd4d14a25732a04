/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * image.h - images of Ceph in vm-backup and vm-replica (doc/internals/backup.md, "Images of Ceph").
 *
 * An image is named "POOL/IMAGE". A basis has a snapshot of it, which is named after the basis's
 * bitmap. *Changes* are RBD_CHANGE_LEN() bytes, with a bit for each RBD_CHANGE_BYTES of the image.
 * A Ceph that does not answer ends the program.
 */
#ifndef HV_HYPERVISOR_VM_BACKUP_IMAGE_H
#define HV_HYPERVISOR_VM_BACKUP_IMAGE_H

#include "hypervisor/definition/rbd_disk.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/ids.h"
#include "proto/rc.h"
#include "storage/rbd/ways.h"

#include <jansson.h>

/* `beat` is called every few seconds while Ceph is at work. */
void images_on_wait(void (*beat)(void *user), void *user);
/* Both run a verb that must succeed. The output is valid until the next call. */
const char *image_ask(const char *verb, const Hv__RbdImage *request);
void image_do(const char *verb, const char *image, uint64_t bytes);
/* A new image beside `neighbour`, named after a VM's folder as by `vm create`. Malloc'ed. */
char *image_named_after(const char *neighbour, const char *folder, const char *ending);

/* Why the latest of the following calls has failed. */
const char *image_error(void);

struct image_facts {
	char identity[HV_NAME_MAX + 1]; /* changes when a basis of it no longer holds */
	uint64_t bytes, written_s;	/* Ceph renews the date at most once a minute */
	bool has_lock;			/* the feature exclusive-lock */
};
enum hv_rc image_identify(const char *image, struct image_facts *ret);
/* The same, but a failure ends the program. */
struct image_facts image_facts(const char *image);
bool image_snapshot(const char *image, const char *bitmap);
/* From one basis to another, or with NULL to now. The caller frees. NULL: they are not known. */
uint8_t *image_changes(const char *image, uint64_t bytes, const char *from, const char *to);
/* Deletes the snapshots of this prefix's kind, but for those whose bitmaps begin with one of `kept`. */
void image_tidy(const char *image, const char *prefix, char *const *kept, size_t n_kept);

/* Sets the bit of each chunk that has a change. */
void changes_mark(const uint8_t *changes, uint64_t bytes, uint32_t chunk_bytes, uint8_t *bits);

#endif
