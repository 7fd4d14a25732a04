/* SPDX-License-Identifier: GPL-2.0-or-later */
/* attempt.h - runs a command line for a call, in the worker itself, and keeps what comes of it. */
#ifndef HV_API_WORKER_ATTEMPT_H
#define HV_API_WORKER_ATTEMPT_H

#include "api/worker/call.h"

struct attempt {
	struct call *call;
	struct inner_line line; /* its `out` may be NULL, and its `err` is not used */
	FILE *in;		/* NULL: none */
	bool takes_files;	/* the command may write files (outputs.h) */
	bool refuses_streams;	/* their output would fill the memory */
	/* Results: */
	enum hv_rc rc;
	int exit_status;
	char *output, *errors;
	size_t output_len, errors_len;
	struct json_t *failure; /* the document of the last error; NULL: it has reported none */
};

/* The process ends if the caller leaves, or its login ends, during a command that changes nothing. */
void attempt_run(struct attempt *a);
/* False: the command has done its work. Its exit status may still tell a finding. */
bool attempt_failed(const struct attempt *a);
/* Answers with the error, and with the other keys of the command's document. */
void attempt_refuse(struct attempt *a);
void attempt_done(struct attempt *a);

#endif
