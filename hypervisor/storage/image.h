/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * image.h - the identity of a file, and the base (backing file) that a qcow2 image names.
 *
 * Reading may hang as long as the storage does, and changes the user for a moment: only for helper
 * programs with one thread.
 */
#ifndef HV_HYPERVISOR_STORAGE_IMAGE_H
#define HV_HYPERVISOR_STORAGE_IMAGE_H

#include "base/base.h"

#include <sys/stat.h>

/* Of a file or device, however its path is spelled. */
struct identity {
	bool device;
	dev_t dev;
	ino_t ino;
};
struct identity identity_of(const struct stat *st);
/* As strcmp(). */
int identity_compare(const struct identity *a, const struct identity *b);

/* Opens a file or folder that root may not read (an NFS export with root_squash) as its owner. */
int image_open(const char *path, const struct stat *st);
/* The path of the base, malloc'ed. NULL with errno 0: the file is no qcow2 overlay. */
char *image_base(int fd, const char *path);
#define IMAGE_BASE_SIZE 1024
/* As the header has it; `name` is filled with zeros. False: there is none. */
bool image_base_name(int fd, char name[IMAGE_BASE_SIZE]);
/* Is the base on the network, so that image_base() gives no path? */
bool image_base_is_remote(int fd);
#define IMAGE_FORMAT_SIZE 16
/* "qcow2", "raw"; "": the header does not say. */
void image_base_format(int fd, char ret[IMAGE_FORMAT_SIZE]);
/* The path of the external file in which a qcow2 image has its data, malloc'ed; or NULL. */
char *image_data_file(int fd, const char *path);
/* The size that the guest sees. False: the file is no qcow2 image. */
bool image_size(int fd, uint64_t *ret_bytes);
/* The incompatible features of a qcow2 header. */
enum image_mark {
	IMAGE_DIRTY = 1,   /* the refcounts are to be rebuilt */
	IMAGE_CORRUPT = 2, /* the image may not be written to */
	IMAGE_DATA_FILE = 4,
	IMAGE_SUBCLUSTERS = 16,
};
bool image_is_marked(int fd, enum image_mark mark);
bool image_has_subclusters(int fd);
/* False: the overlay has no data of its own, and reads like its base. */
bool image_has_data(int fd);

/* The facts in a qcow2 header that decide whether QEMU can open the image. */
struct image_links {
	char *base; /* NULL also if it is on the network */
	char *data_file;
	char base_format[IMAGE_FORMAT_SIZE];
	bool was_read;
	bool no_header; /* it was read, and is no qcow2 image */
	bool corrupt;
};
struct image_links image_links_of(int fd, const char *path);
void image_links_done(struct image_links *links);

#endif
