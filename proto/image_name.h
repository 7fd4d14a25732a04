/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * image_name.h - the names of ISOs and disk images. Pure.
 *
 * An image is a file in a storage's folder, or in a folder below it, with a known suffix; on Ceph it is
 * an RBD image with the bytes of such a file (RBD_STORED_IMAGE). STORAGE:NAME stands for it. Hidden
 * files and the folders of VMs have no such name, so it never reaches them.
 */
#ifndef HV_PROTO_IMAGE_NAME_H
#define HV_PROTO_IMAGE_NAME_H

#include "base/utf8.h"
#include "proto/rbd_source.h"

#define IMAGE_SUFFIXES ".iso, .qcow2, .img, .raw, .vmdk, .vdi, .vhd, .vhdx, .ova or .tar"

static inline bool image_has_suffix(const char *name, size_t len, const char *suffix)
{
	return len >= strlen(suffix) &&
	       strncasecmp(name + len - strlen(suffix), suffix, strlen(suffix)) == 0;
}

/* The suffix of a compression that `--image` and `vm import` undo; or "". */
static inline const char *image_compression_of(const char *name)
{
	static const char *const suffixes[] = {".gz", ".xz", ".zst", ".bz2"};

	for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++)
		if (image_has_suffix(name, strlen(name), suffixes[i]))
			return suffixes[i];
	return "";
}

/* "iso", "disk" or "archive"; NULL: no image has this suffix. QEMU reads an ISO as it is, so it is not compressed. */
static inline const char *image_kind_of(const char *name)
{
	static const char *const rows[][2] = {
	    {".qcow2", "disk"}, {".img", "disk"},    {".raw", "disk"},
	    {".vmdk", "disk"},	{".vdi", "disk"},    {".vhd", "disk"},
	    {".vhdx", "disk"},	{".ova", "archive"}, {".tar", "archive"}};
	size_t len = strlen(name) - strlen(image_compression_of(name));

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (image_has_suffix(name, len, rows[i][0]))
			return rows[i][1];
	return image_has_suffix(name, strlen(name), ".iso") ? "iso" : NULL;
}

/* The suffix by which a name says that the file is no raw disk; or "". */
static inline const char *image_container_of(const char *name)
{
	static const char *const suffixes[] = {
	    ".qcow2", ".qcow", ".qed", ".vmdk", ".vhdx", ".avhdx", ".vhd", ".avhd",
	    ".vdi",   ".ova",  ".vma", ".tar",	".tgz",	 ".zip",   ".7z",  ".rar"};

	if (image_has_suffix(name, strlen(name), "-flat.vmdk")) /* the raw data of a VMDK */
		return "";
	for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++)
		if (image_has_suffix(name, strlen(name), suffixes[i]))
			return suffixes[i];
	return "";
}

static inline bool image_name_valid(const char *name)
{
	const uint8_t *p = (const uint8_t *)name;
	uint32_t c = 0;

	for (size_t n; *p; p += n)
		if (!(n = utf8_decode(p, &c)) || unicode_is_control(c))
			return false;
	return image_kind_of(name) && *name != '.' && *name != '/' && !strstr(name, "/.") &&
	       !strstr(name, VM_FOLDER_SUFFIX "/") && strlen(name) <= HV_PATH_MAX;
}

/*
 * Has a project's list this image, or with a NULL `name` any of the storage? "STORAGE:*" stands for ISOs
 * only, because a VM's disk may lie among the images.
 */
static inline bool image_is_listed(char *const *list, size_t count, const char *storage,
				   const char *name)
{
	size_t len = strlen(storage);

	for (size_t i = 0; i < count; i++) {
		if (strncmp(list[i], storage, len) != 0 || list[i][len] != ':')
			continue;
		if (!name || strcmp(list[i] + len + 1, name) == 0 ||
		    (strcmp(list[i] + len, ":*") == 0 &&
		     image_has_suffix(name, strlen(name), ".iso")))
			return true;
	}
	return false;
}

/* A path, or "rbd:POOL/IMAGE". Malloc'ed. */
char *image_path_in(const char *place, const char *name);

#endif
