/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * s3_pool.h - the connections to one server, which share its address and TLS sessions. Any thread.
 *
 * libcurl parses and keeps all of the host's CAs for each connection. So only the first connection
 * gets them all, and later ones only the *anchors*: those of them that have signed the server's
 * chain. libcurl verifies each connection as usual.
 */
#ifndef HV_BACKUP_TARGET_S3_POOL_H
#define HV_BACKUP_TARGET_S3_POOL_H

#include <curl/curl.h>
#include <stdbool.h>

struct s3_pool;

struct s3_connection {
	CURL *curl;
	bool anchors_only;
	struct s3_pool *pool;
	struct s3_connection *next;
};

struct s3_pool *s3_pool_new(void);
void s3_pool_free(struct s3_pool *pool);

struct s3_connection *s3_pool_borrow(struct s3_pool *pool);
void s3_pool_give_back(struct s3_connection *c);
/* After a certificate was refused: the server may have another CA now. True: try again, with all. */
bool s3_pool_drop_anchors(struct s3_connection *c);

#endif
