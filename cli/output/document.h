/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * document.h - prints the document of --json.
 *
 * A document waits until the command ends, or begins another one. So it gets all notices (notice.h),
 * also those that a command gives after its result.
 */
#ifndef HV_CLI_OUTPUT_DOCUMENT_H
#define HV_CLI_OUTPUT_DOCUMENT_H

#include "cli/cli.h"

/* Takes the object. `flags` are those of json_dumps(). */
void document_put_as(struct cli *cli, struct json_t *object, size_t flags);
/* Puts an indented document. An answer of clusterd goes through json_show() instead. */
void document_put(struct cli *cli, struct json_t *object);
/* Prints the waiting document, if there is one. */
void document_flush(struct cli *cli);

/* A new document with the key `error`. */
struct json_t *document_of_error(enum hv_rc rc, const char *text, const char *hint);
/* Moves the notices so far into the object, for a caller that prints it itself. */
void document_take_notices(struct cli *cli, struct json_t *object);
/* As json_dumps(), but marks of direction are escaped, so that no terminal obeys them. */
char *document_text(const struct json_t *object, size_t flags);

#endif
