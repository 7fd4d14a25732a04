/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * source.h - the bytes of a new image: of a file, the standard input, or a URL. Failures are reported
 * before they return.
 *
 * The program curl fetches a URL, because loading its library would slow the start of every command.
 */
#ifndef HV_CLI_IMAGE_SOURCE_H
#define HV_CLI_IMAGE_SOURCE_H

#include "cli/cli.h"

#include <sys/types.h>

/* Initialise with {0}. */
struct source {
	FILE *file;
	uint64_t bytes; /* 0: not known */
	uint64_t holes; /* of these, in a sparse file */
	/* private */
	bool borrowed;
	struct child *curl;
	FILE *headers;
	Hv__Proxy *proxy;
};

/* `word` is a path, "-" or a URL. Waits for a server's first byte. */
enum hv_rc source_open(struct cli *cli, const char *word, struct source *ret);
/* After the last byte was read: did the source end as it should? */
enum hv_rc source_finish(struct cli *cli, struct source *s);
void source_done(struct source *s);

#endif
