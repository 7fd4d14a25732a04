/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lookup.h - finds the image that STORAGE:NAME stands for. Failures are reported before they return. */
#ifndef HV_CLI_IMAGE_LOOKUP_H
#define HV_CLI_IMAGE_LOOKUP_H

#include "cli/query.h"

/* Is the word STORAGE:NAME or a URL, and not the relative path of a file? */
bool image_is_named(const char *word);
/* Is the word an image's name without a storage, and no file in the working folder? */
bool image_is_bare_name(const char *word);
bool image_is_url(const char *word);
/*
 * The path of an existing image, or "rbd:POOL/IMAGE"; malloc'ed. This host may lack its storage.
 * On a local storage the host of `vm` counts, unless that is NULL.
 */
enum hv_rc image_path(struct cli *cli, const char *vm, const char *word, char **ret);

/* As cli_query_one(), with the members of an ImageQuery; either may be NULL. */
enum hv_rc image_ask(struct cli *cli, struct host_query query, const char *storage,
		     const char *name, struct host_replies *ret);
/* Asks about one name, which may be free. HV_OK: ret->at[0].body is an ImageList with a working storage. */
enum hv_rc image_look(struct cli *cli, const char *vm, const char *storage, const char *name,
		      struct host_replies *ret);
/* The same for STORAGE:NAME, or NAME in the default storage. The list has that image. */
enum hv_rc image_find(struct cli *cli, const char *vm, const char *word, struct host_replies *ret);

#endif
