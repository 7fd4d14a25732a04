/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rest.h - answers a call by the command of a route. */
#ifndef HV_API_WORKER_REST_H
#define HV_API_WORKER_REST_H

#include "api/worker/call.h"
#include "api/worker/routes.h"

/* `values` has the path's, and gets the others. */
void rest_answer(struct call *call, const struct route *route, struct json_t *values);
/* The command's text for people or for another program, without parameters. */
void rest_answer_text(struct call *call, const char *const *words, const char *type);
/* POST /v1/run: a short command line, and all that it prints. */
void rest_answer_run(struct call *call);

/* The `words` of a request to /v1/run, which end with NULL. NULL: they are not valid. Free the array. */
const char **run_words(const struct json_t *request);
#define RUN_WORDS_FAULT "'words' is not an array of at most 1024 strings"

#endif
