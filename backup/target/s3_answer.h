/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * s3_answer.h - reads what an S3 server has answered. Nothing here does I/O, or trusts its input.
 *
 * Source: Amazon S3 API Reference, "ListObjectsV2", "ListObjectVersions", "Error responses", and
 * the requests that are named below.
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

struct s3_version {
	char *name; /* as in struct s3_entry, but it may be empty */
	char *id;   /* "null" from a time without versioning; empty for a folder */
	uint64_t size, time_ms;
	bool is_folder, is_latest;
	bool is_deletion; /* a delete marker */
};

struct s3_versions {
	struct s3_version *at;
	size_t count;
	char *next_key, *next_id; /* NULL on the last page */
};

/* As s3_page_read(), for ListObjectVersions. */
bool s3_versions_read(struct bytes xml, const char *prefix, struct s3_versions *ret);
void s3_versions_done(struct s3_versions *versions);

/* GetBucketVersioning. */
enum s3_versioning {
	S3_VERSIONING_UNKNOWN,
	S3_VERSIONING_NEVER,
	S3_VERSIONING_SUSPENDED,
	S3_VERSIONING_PARTLY, /* MinIO can exclude prefixes */
	S3_VERSIONING_ON,
};
enum s3_versioning s3_versioning_read(struct bytes xml);

/* A bucket's lifecycle rules, reduced to the earliest removal of each kind. */
struct s3_lifecycle {
	bool removes_present;			/* files that nobody has deleted */
	bool archives_present, archives_former; /* to a class that cannot be read at once */
	bool removes_former;
	uint32_t former_days; /* with that; 0: their number alone decides */
};
/* GetBucketLifecycleConfiguration. A rule counts if it may apply to a key that begins with `prefix`. */
bool s3_lifecycle_read(struct bytes xml, const char *prefix, struct s3_lifecycle *ret);

/* GetObjectLockConfiguration. */
enum s3_locking {
	S3_LOCKING_OFF, /* or not known */
	S3_LOCKING_ON,
	S3_LOCKING_COMPLIANCE, /* each new version gets a lock in that mode */
};
enum s3_locking s3_locking_read(struct bytes xml);
/* GetObjectRetention: the end of a lock in compliance mode. 0: there is none. */
uint64_t s3_retention_end_ms(struct bytes xml);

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
