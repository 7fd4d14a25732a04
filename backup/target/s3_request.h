/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * s3_request.h - sends a signed request to an S3 server by libcurl, and repeats it if that may help.
 *
 * Several threads may use one server at a time; each request borrows one of its connections.
 * The bucket moves from the path into the host's name once the server demands virtual-host style.
 */
#ifndef HV_BACKUP_TARGET_S3_REQUEST_H
#define HV_BACKUP_TARGET_S3_REQUEST_H

#include "backup/target/s3_answer.h"
#include "backup/target/s3_pace.h"
#include "backup/target/s3_sign.h"

struct s3_server;

struct s3_request {
	const char *method;
	const char *path, *query; /* as in struct s3_signed */
	bool has_bucket;	  /* as the path's first part */
	struct bytes body;	  /* of a PUT */
	const char *body_hash;	  /* NULL: not known yet */
	uint64_t offset; /* with `len`, the range of a file; `len` is 0 for all other requests */
	size_t len;
};

struct s3_reply {
	struct bytes
	    body; /* of a success; of a range exactly its bytes, whatever the server sent */
	struct s3_error error; /* of a failure; its status is 0 if there was no answer */
	bool by_minio;	       /* says the header Server */
};

/* `host` may end in ":PORT", and `proxy` be NULL. Borrows `target`, and copies the others. */
struct s3_server *s3_server_new(const struct target *target, bool tls, const char *host,
				const struct s3_key *key, const Hv__Proxy *proxy);
void s3_server_free(struct s3_server *server);

/* False for an address, which cannot have a bucket's name before it. */
bool s3_host_is_name(const char *host);

/* With a failure, *ret_why (malloc'ed) has the cause and the next step, but not the file's name. */
enum hv_rc s3_send(struct s3_server *server, const struct s3_request *request, struct s3_reply *ret,
		   char **ret_why);

#endif
