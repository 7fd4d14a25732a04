/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * s3_pace.h - when the requests to one server may be tried, and when they are given up. Any thread.
 *
 * Tries begin in the order of their arrival, and at most a *window* of them at a time. A failure
 * halves the window and begins a new *round*, so tries that fail together count once. Answers widen
 * the window again. From the second round without an answer, one request at a time probes the line.
 * An *outage* lasts from a failure to the next answer. Only a try that has begun after the outage's
 * limit gives up, and does so for all requests.
 */
#ifndef HV_BACKUP_TARGET_S3_PACE_H
#define HV_BACKUP_TARGET_S3_PACE_H

#include "backup/target/target.h"

#define S3_LANES 128 /* for thousands of small files */

/* The pause before the second try. The other times here are multiples, so tests can shorten all. */
extern unsigned s3_first_pause_ms;

struct s3_pace;

/* The tries of one request. Zero all but `pace`. */
struct s3_tries {
	struct s3_pace *pace;
	unsigned count;
	bool in_window;
	uint64_t round;
	uint64_t first_us, began_us, next_us;
	uint64_t lost_us; /* in its own failed tries and pauses */
};

struct s3_failure {
	const char *why;
	bool by_server; /* else the connection has failed */
	uint64_t retry_after_s;
};

/* `target` is borrowed. */
struct s3_pace *s3_pace_new(const struct target *target);
void s3_pace_free(struct s3_pace *p);

/* Waits for the next try. False: the request is given up, and *ret_why (malloc'ed) is replaced. */
bool s3_pace_begin(struct s3_tries *t, char **ret_why);
/* The try has sent or received more bytes. */
void s3_pace_moved(struct s3_tries *t);
/* Each try ends with one of these two. An error that will not pass is an answer too. */
void s3_pace_answered(struct s3_tries *t);
void s3_pace_failed(struct s3_tries *t, struct s3_failure failure);

#endif
