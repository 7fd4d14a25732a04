/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle.h - a foreign definition, and the files that came with it: the members of its archive, or the
 * plain files of its folder. A name in a definition only chooses among these, and never becomes a path.
 * Errors end the program.
 */
#ifndef HV_HYPERVISOR_VM_FILES_BUNDLE_H
#define HV_HYPERVISOR_VM_FILES_BUNDLE_H

#include "hypervisor/vm_files/foreign_image.h"

struct bundle {
	const char *path;
	char *folder;	 /* NULL: `path` is an archive */
	bool is_export;	 /* of `vm export`; nothing else is set */
	bool is_partial; /* a compressed archive was read only up to its definition */
	struct bundle_file {
		char *name, *path;    /* the path is the archive's for a member */
		uint64_t start, size; /* start 0 in an archive: the member must be unpacked */
	} *files;
	size_t n_files;
	char *name;	       /* of the definition; NULL: there is none */
	char *text, *manifest; /* decoded; NULL: none */
	char *sum;	       /* SHA-256 of the definition */
};

/* Checks the definition against the manifest. Without `whole` the result may be partial. */
void bundle_open(struct bundle *b, const char *path, bool whole);
void bundle_close(struct bundle *b);
/* NULL: the file did not come along. */
const struct bundle_file *bundle_find(const struct bundle *b, const char *reference);
/* Of a file that was split into NAME.000000000, NAME.000000001 and so on. NULL: there is none. */
const struct bundle_file *bundle_find_part(const struct bundle *b, const char *reference,
					   size_t index);
/* Is there a manifest that lacks the file? */
bool bundle_omits(const struct bundle *b, const char *name);
/* Refuses raw data that is shorter than the definition says. */
void bundle_check_size(const struct foreign_image *image, const char *disk, uint64_t bytes);
/* False: the image must be unpacked or decompressed first. */
bool bundle_image(const struct bundle *b, const struct bundle_file *file,
		  struct foreign_image *ret);
/* Checks a disk against the manifest, and copies it as foreign_image_convert() does. */
void bundle_convert(const struct bundle *b, const char *reference, const char *to, const char *into,
		    uint64_t bytes);

#endif
