/* SPDX-License-Identifier: GPL-2.0-or-later */
/* upload.h - streams a new image into a Ceph pool, through `rbd-volume upload`. */
#ifndef HV_CLI_IMAGE_UPLOAD_H
#define HV_CLI_IMAGE_UPLOAD_H

#include "base/base.h"
#include "proto/ids.h"

#include <sys/types.h>

/* Initialise with {0}. */
struct upload {
	char error[HV_TEXT_MAX]; /* the cause, after a function has returned false */
	/* private */
	struct child *child;
	int socket;
};

/* `path` is "rbd:POOL/IMAGE". */
bool upload_begin(struct upload *u, const char *path);
bool upload_write(struct upload *u, const void *data, uint32_t len);
/* Gives the image its name. */
bool upload_finish(struct upload *u);
/* An image that was not finished is deleted. */
void upload_done(struct upload *u);

#endif
