/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file.h - whole small files that an administrator names: domain XML, secrets.
 *
 * On failure *ret_why is a sentence with the cause (the caller frees): HV_IO for what cannot be
 * opened or read, HV_BAD_INPUT for what is no file or has the wrong content, HV_TOO_LARGE.
 */
#ifndef HV_CLI_FILE_H
#define HV_CLI_FILE_H

#include "base/base.h"
#include "proto/rc.h"

#include <stdio.h>

/*
 * At most `max` bytes of `path`, or of `in` when that is "-". *ret_data is malloc'ed and
 * zero-terminated, *ret_len does not count the zero. Regular files and pipes only.
 */
enum hv_rc file_read_bytes(const char *path, FILE *in, size_t max, char **ret_data, size_t *ret_len,
			   char **ret_why);
/* The same for a text, which goes through text_decode(). */
enum hv_rc file_read(const char *path, FILE *in, size_t max, char **ret_data, size_t *ret_len,
		     char **ret_why);
/* The same for a domain XML, also in the encoding that it declares. HV_BAD_XML: it is no text. */
enum hv_rc file_read_xml(const char *path, FILE *in, char **ret_xml, char **ret_why);

/*
 * Reads a secret: the one line in `path`, without its end. Fence agents read options line by line,
 * so a value cannot have several lines. *ret_warning is NULL, or says that others can read the
 * file. The caller frees with secret_free().
 */
enum hv_rc secret_from_file(const char *path, char **ret_secret, char **ret_warning,
			    char **ret_why);
/* The same from `in`; on a terminal the secret is typed without echo, after `prompt` on `err`. */
enum hv_rc secret_from_stream(FILE *in, FILE *err, const char *prompt, char **ret_secret,
			      char **ret_why);
/* Two secrets from the two lines of `in`. After a failure the first may be set. */
enum hv_rc secret_pair_from_stream(FILE *in, char **ret_first, char **ret_second, char **ret_why);
/* Overwrites the secret first. */
void secret_free(char *secret);

#endif
