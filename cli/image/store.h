/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store.h - writes a new image into its folder or pool: whole and checked, or not at all. */
#ifndef HV_CLI_IMAGE_STORE_H
#define HV_CLI_IMAGE_STORE_H

#include "cli/cli.h"
#include "cli/image/checks.h"

struct new_image {
	const char *source; /* as for source_open() */
	const char *folder, *name;
	uint64_t pool_free;	  /* if `folder` is "rbd:POOL"; 0: not known */
	uint64_t bytes;		  /* that it must have; 0: any number */
	struct checksum checksum; /* that it must have, unless `hex` is empty */
};

/* Can the storage keep an image of this name? A failure is reported. */
enum hv_rc image_store_check(struct cli *cli, const char *folder, const char *name);
/* Shows its progress. A failure is reported. *ret_sha256 is the image's, and `bytes` becomes its size. */
enum hv_rc image_store(struct cli *cli, struct new_image *image, struct checksum *ret_sha256);
/* Of hosts that do not see the stored image. Malloc'ed, or NULL. */
char *image_store_warning(struct cli *cli, const char *folder, const char *path);

/* For a dry run: the checks that need neither a write nor a download. */
enum hv_rc image_store_try(struct cli *cli, struct new_image *image);

#endif
