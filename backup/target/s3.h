/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * s3.h - what a bucket has beyond the verbs of a target: settings, and former versions of files.
 *
 * Failures are as in target.h. Any thread.
 */
#ifndef HV_BACKUP_TARGET_S3_H
#define HV_BACKUP_TARGET_S3_H

#include <stdatomic.h>

#include "backup/target/s3_request.h"

/* Ends the listing of a server that never sends the last page. */
#define S3_PAGES_MAX 100000
/* A name in the target that no file ever has, for requests that only test the server. */
#define S3_PROBE "hvcluster-probe"
#define S3_VERSIONS_DENIED                                                                         \
	"access is denied; the key needs s3:ListBucketVersions and s3:GetObjectVersion"

struct s3 {
	struct target target;
	struct s3_server *server;
	char *location; /* without a final '/' */
	char *path;	/* what follows the host and its '/': empty, or with a final '/' */
	atomic_bool host_is_bucket, style_known;
	struct s3_view *view; /* NULL: the bucket as it is now */
};

static inline void s3_reply_done(struct s3_reply *reply)
{
	bytes_done(&reply->body);
}
#define _cleanup_reply_ _cleanup_(s3_reply_done)

/* ---- s3.c */
/* NULL: the target is no bucket. */
struct s3 *s3_of(struct target *t);
void s3_close(struct target *t);
enum hv_rc s3_check_name(const char *name, char **ret_why);
/* Returns `rc`. With a failure, says what has failed and why. */
enum hv_rc s3_finish(const struct s3 *s, const char *verb, const char *name, enum hv_rc rc,
		     const char *cause, char **ret_why);
/* A query's parameter (malloc'ed), with the '&' that goes before it. Empty for an empty value. */
char *s3_parameter(const char *name, const char *value);
/* Finds out which part of the location is the bucket. *ret_prefix is that of the target's keys. */
enum hv_rc s3_find_bucket(struct s3 *s, const char **ret_prefix, char **ret_why);
/* Both fill in the request's path. The first needs s3_find_bucket() before. */
enum hv_rc s3_send_for_bucket(struct s3 *s, struct s3_request request, struct s3_reply *ret,
			      char **ret_why);
enum hv_rc s3_send_for_file(struct s3 *s, const char *name, struct s3_request request,
			    struct s3_reply *ret, char **ret_why);
/* As the verb get. An empty `version` is the present one. */
enum hv_rc s3_get_version(struct s3 *s, const char *name, const char *version, uint64_t offset,
			  size_t len, struct bytes *ret, char **ret_why);

/* ---- s3_view.c */
extern const struct target_kind s3_view_kind;
struct s3_view *s3_view_new(uint64_t as_of_s);

/* The version's name is what follows `start`. */
typedef void s3_version_found(const struct s3_version *version, void *user);
/*
 * All versions of the files whose names begin with `start`, also in a view. With an empty `start`,
 * the folders directly in the location that have any version.
 */
enum hv_rc s3_list_versions(struct s3 *s, const char *start, s3_version_found *found, void *user,
			    char **ret_why);

#endif
