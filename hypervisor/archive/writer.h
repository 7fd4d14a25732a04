/* SPDX-License-Identifier: GPL-2.0-or-later */
/* writer.h - writes a batch into the archive, and gets over a full disk and a damaged file. Blocks. */
#ifndef HV_HYPERVISOR_ARCHIVE_WRITER_H
#define HV_HYPERVISOR_ARCHIVE_WRITER_H

#include "base/base.h"
#include "proto/archive.pb-c.h"

#define ARCHIVE_DAMAGED ".damaged" /* behind the folder's name; only the latest is kept */

/* For MESSAGE_APPEND(). Owns the messages. */
struct archive_batch {
	Hv__LoadMinute **minutes;
	size_t n_minutes;
	Hv__ActionLines **actions;
	size_t n_actions;
};
void archive_batch_done(struct archive_batch *batch);

struct archive_outcome {
	char *problem; /* why the batch is lost; NULL: it is written. The caller frees */
	bool put_aside;
};

/* The folder is made when it is needed, also after somebody has removed it. */
struct archive_writer *archive_writer_new(const char *folder);
void archive_writer_free(struct archive_writer *w);
/* `damaged`: a reader has found the file so. */
struct archive_outcome archive_write(struct archive_writer *w, const struct archive_batch *batch,
				     bool damaged);

#endif
