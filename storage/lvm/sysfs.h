/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sysfs.h - this host's block devices that have a WWID, as the kernel and udev know them. Reads no device. */
#ifndef HV_STORAGE_LVM_SYSFS_H
#define HV_STORAGE_LVM_SYSFS_H

#include "base/base.h"

#include <glob.h>

/* Stands before /sys, /dev, /etc and the like. Only tests set it. */
extern const char *sysfs_root;

struct block {
	char *name; /* the kernel's */
	char *node; /* in /dev */
	char *id;   /* the kernel's own spelling of the WWID; may be "" */
	char *wwid; /* NULL: it has none */
	enum { BLOCK_DISK, BLOCK_MAP, BLOCK_NVME_PATH } role;
};
struct blocks {
	struct block *at;
	size_t count;
};
struct blocks blocks_scan(void);
void blocks_done(struct blocks *all);

/* All results are malloc'ed. The first line of a file, without padding; "" if there is none. */
char *sysfs_line(const char *fmt, ...) _printf_(1, 2);
/* The same of a device's attribute. */
char *sysfs_attribute(const char *name, const char *attribute);
bool sysfs_is(const char *name, const char *attribute, const char *value);
uint64_t sysfs_bytes(const char *name);
/* The device's place in the tree of adapters, or "". */
char *sysfs_place(const char *name);
/* The kernel's name for a node or link in /dev. NULL: there is none. */
char *sysfs_name_of(const char *path);
/* The paths include the root. The caller calls globfree(). */
glob_t sysfs_glob(const char *fmt, ...) _printf_(1, 2);
/* Does a file that matches the pattern contain the text? */
bool sysfs_grep(const char *text, const char *pattern);

#endif
