/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * summed.h - a stored message behind one line with its checksum: "MAGIC FORMAT [LENGTH] SHA256\n".
 * doc/internals/formats.md lists the files. No I/O.
 */
#ifndef HV_BASE_SUMMED_H
#define HV_BASE_SUMMED_H

#include "base/base.h"

#include <protobuf-c/protobuf-c.h>

#define SUMMED_HEAD_MAX 128
#define SUMMED_DIGITS 64

struct summed_kind {
	const char *magic; /* with its space */
	int format;	   /* the one that is written, and the latest that is read */
	bool has_length;
};

struct summed_head {
	size_t len;		  /* of the line */
	int64_t format, body_len; /* 0: not stated */
	char sum[SUMMED_DIGITS];
};

enum summed_result { SUMMED_OK, SUMMED_FOREIGN, SUMMED_CUT, SUMMED_LATER, SUMMED_DAMAGED };

/* The line and the message. The caller frees. */
void *summed_pack(const struct summed_kind *kind, const ProtobufCMessage *message, size_t *ret_len);
/* Needs only the first SUMMED_HEAD_MAX bytes of a file. */
enum summed_result summed_read_head(const struct summed_kind *kind, const void *data, size_t len,
				    struct summed_head *ret);
bool summed_matches(const struct summed_head *head, const void *body, size_t len);
/* The message of a whole file. NULL: anything is wrong with it. */
void *summed_unpack(const struct summed_kind *kind, const ProtobufCMessageDescriptor *type,
		    ProtobufCBinaryData file);
/* The same of a kind with a length, where any bytes may follow. */
void *summed_unpack_padded(const struct summed_kind *kind, const ProtobufCMessageDescriptor *type,
			   ProtobufCBinaryData block);

#endif
