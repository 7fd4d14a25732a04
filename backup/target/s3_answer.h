/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * s3_answer.h - reads what an S3 server has answered. Nothing here does I/O, or trusts its input.
 *
 * Source: Amazon S3 API Reference, "ListObjectsV2" and "Error responses".
 */
#ifndef HV_BACKUP_TARGET_S3_ANSWER_H
#define HV_BACKUP_TARGET_S3_ANSWER_H

#include "backup/target/target.h"

/* A page of a listing has 1,000 keys of up to 1 KiB. */
#define S3_XML_MAX ((size_t)8 << 20)

struct s3_entry {
	char *name; /* without the listing's prefix, and without a final '/' */
	uint64_t size;
	bool is_folder;
};

struct s3_page {
	struct s3_entry *entries;
	size_t count;
	char *next; /* the continuation token; NULL on the last page */
};

/* False unless all of it is a page of a listing of `prefix`. Call s3_page_done() either way. */
bool s3_page_read(struct bytes xml, const char *prefix, struct s3_page *ret);
void s3_page_done(struct s3_page *page);

/* Each text is printable ASCII, and empty if the server has not given it. */
struct s3_error {
	long status;
	char code[64];
	char message[200];
	char region[64];    /* the bucket's */
	char endpoint[256]; /* of a redirection */
};

void s3_error_read(long status, struct bytes xml, struct s3_error *ret);
/* Might the same request succeed a moment later? */
bool s3_error_is_transient(const struct s3_error *e);
/* Does the server want the bucket in the host's name, which would be `virtual_host`? */
bool s3_error_wants_virtual_host(const struct s3_error *e, const char *virtual_host);
/* Gives the cause and the next step in *ret_why (malloc'ed). Never HV_OK or HV_NOT_FOUND. */
enum hv_rc s3_error_explain(const struct s3_error *e, char **ret_why);

/* Is this Content-Range the answer to a request for `len` bytes at `offset` that gave `got`? */
bool s3_range_fits(const char *header, uint64_t offset, size_t len, size_t got);

#endif
