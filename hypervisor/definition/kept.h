/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kept.h - what a VM keeps, as its definition says: disks, media, firmware variables, TPM state,
 * saved memory, boot files and logs, and how it uses each.
 *
 * Nothing is read but the XML. So two paths have the same name if they differ in slashes, "." and
 * ".." only, or are the two names of a logical volume (/dev/VG/LV and /dev/mapper/VG-LV). Links,
 * pools and the chains in images are followed on a host: hypervisor/vm_files/need.c.
 *
 * Safe to call from several threads.
 */
#ifndef HV_HYPERVISOR_DEFINITION_KEPT_H
#define HV_HYPERVISOR_DEFINITION_KEPT_H

#include "hypervisor/xml/tree.h"

/* Stands in for the folder of a VM that has no disk file. Administrators link it to shared storage. */
#define KEPT_SPARE_FOLDER "/var/lib/hvcluster/saved"
#define KEPT_TPM_FOLDER "/var/lib/libvirt/swtpm/" /* has a folder for each VM's UUID */
#define KEPT_NVRAM_FOLDER "/var/lib/libvirt/qemu/nvram/"
#define SEED_NAME "seed.iso" /* the name of a seed on Ceph ends with "UUID.seed.iso" */
/* "UUID.firmware" beside the disks, and "FILE.firmware" beside a snapshot's definition FILE. */
#define FIRMWARE_SUFFIX ".firmware"

enum kept_use {
	KEPT_OWN,	/* the VM writes to it, and no other VM may use it */
	KEPT_SHARED,	/* other VMs may write to it too */
	KEPT_READ_ONLY, /* also a <transient/> disk, whose writes go elsewhere */
};

/* These take a <disk>. The last two are false for a drive of CDs or floppies. */
enum kept_use disk_use(xmlNodePtr disk);
bool disk_is_written(xmlNodePtr disk);
bool disk_is_own(xmlNodePtr disk);
/* Do backups and replicas take this <disk>? `skipped` has the names that an administrator leaves out. */
bool disk_is_copied(xmlNodePtr disk, char *const *skipped, size_t n_skipped);
/* Is it a disk, and no drive, that they do not take? */
bool disk_is_left_out(xmlNodePtr disk, char *const *skipped, size_t n_skipped);
/* "POOL/IMAGE" of a disk on Ceph, borrowed; else NULL. */
const char *disk_image(xmlNodePtr disk);

enum kept_kind {
	KEPT_DISK,
	KEPT_MEDIUM,
	KEPT_BASE, /* a <backingStore>, or a template's disk (bases.h) */
	KEPT_NVRAM,
	KEPT_BOOT_FILE, /* firmware, kernel, initrd */
	KEPT_LOG,	/* of a serial port */
	KEPT_TPM,	/* the folder with the state of an emulated TPM */
	KEPT_FIRMWARE,	/* the shared copy of what is `local` (hypervisor/vm_files/firmware.c) */
	KEPT_MEMORY,	/* of a saved VM */
};

/* Texts that do not apply are "". */
struct kept {
	enum kept_kind kind;
	enum kept_use use;
	char *name;   /* "/srv/web1.qcow2", "rbd pool/image on mon1", "volume web1 of pool vms" */
	char *path;   /* of a file or device, as it is written; with `pool` the volume */
	char *pool;   /* of libvirt */
	char *image;  /* "POOL/IMAGE" of Ceph; else NULL */
	char *volume; /* the whole name of `image`, with its place; else NULL */
	char *target; /* "vda" */
	bool raw;     /* its bytes are the guest's, even if they look like an image's header */
	bool qcow2;   /* the XML names that format */
	bool base_named; /* a <backingStore> names its base, or is empty */
	bool device;	 /* `path` is that of a block device */
	bool original;	 /* a base of another product, which keeps its owner (originals.h) */
	bool detached;	 /* since the XML was given */
	bool local;	 /* NVRAM or TPM state in libvirt's folders: each host has its own */
	bool seed;	 /* the volume for cloud-init that `vm create` has made for this VM */
	bool spare;	 /* a medium that is optional although the XML does not say so */
	bool optional;	 /* the VM can start on a host that lacks it */
};
struct kept_list {
	struct kept *at;
	size_t count;
	char *folder; /* of the first writable disk file, or of a VM made on Ceph; NULL: none */
};

/* Adds all that the XML names. One that cannot be read names nothing. */
void kept_read(const void *xml, size_t len, struct kept_list *list);
void kept_read_doc(xmlDocPtr doc, struct kept_list *list);
/*
 * Adds the disks that the VM has got since (<changes>, changes.h), and marks those that were
 * detached. A disk that was replaced stays, because it may be the base of the new one.
 */
void kept_read_changes(const void *changes, size_t len, struct kept_list *list);
/* Adds a disk that is the VM's own: a path, or "rbd:POOL/IMAGE". */
void kept_add_disk(const char *path, struct kept_list *list);
/* Adds a file of saved memory, which is named as for kept_beside(). */
void kept_add_memory(const char *file, struct kept_list *list);
/* Only the first `count` stay. */
void kept_list_cut(struct kept_list *list, size_t count);
void kept_list_done(struct kept_list *list);
#define _cleanup_kept_ _cleanup_(kept_list_done)

/* The path of a file that lies beside the VM's disks; an absolute `file` stays. Malloc'ed. */
char *kept_beside(const struct kept_list *list, const char *file);
/*
 * The shared copy of the VM's firmware state, whether or not it has any. Without a folder it is the object
 * "rbd:POOL/IMAGE/UUID.firmware", named after the first own image. Malloc'ed.
 */
char *kept_firmware_copy(const struct kept_list *list, const char *uuid);
/* Where that copy lies while only files can be kept: a path stays, others go to the spare folder. Malloc'ed. */
char *kept_firmware_file(const char *copy);
/* "POOL/IMAGE" of the first own disk on Ceph; or NULL. */
const char *kept_first_image(const struct kept_list *list);
/* The first of this kind, or NULL. */
const struct kept *kept_first(const struct kept_list *list, enum kept_kind kind);
/* Is it a file on a storage that `vm remove --delete-disks` deletes? */
bool kept_dies_with_vm(const struct kept *k);
/* The first with this path, as it is written; or NULL. */
const struct kept *kept_find(const struct kept_list *list, const char *path);
/* Has the list the same, in the same use? */
bool kept_has_like(const struct kept_list *list, const struct kept *like);
/* Is it attached as a disk or a medium? */
bool kept_is_device(const struct kept *k);
/* Are they the same, and does one of them need it for itself? */
bool kept_clash(const struct kept *a, const struct kept *b);

#endif
