/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/login/job.h"

#include "base/child.h"
#include "proto/message.h"
#include "proto/rc.h"
#include "resource/state/login_directory.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

#define PROGRAM "api-login"
#define START_MS 5000
#define DIRECTORY_STEPS 5 /* so many requests' time limits make that of a whole job */

/* Beside api-runner, where it is installed, or in PATH. */
static char *program_path(void)
{
	_cleanup_free_ char *beside = child_program(PROGRAM);
	const char *installed = HV_LIBEXEC_DIR "/" PROGRAM;

	if (access(beside, X_OK) == 0)
		return steal_ptr(beside);
	return hv_xstrdup(access(installed, X_OK) == 0 ? installed : PROGRAM);
}

/* NULL: the caller has left. */
static const struct child_result *wait_for(struct child *child, int caller)
{
	struct pollfd p[] = {{.fd = child_fd(child), .events = POLLIN}, {.fd = caller}};
	const struct child_result *end;

	while (!(end = child_wait(child, 0)) && !p[1].revents)
		poll(p, ARRAY_SIZE(p), -1);
	return end;
}

static Hv__LoginResult *failure_of(const struct child_result *end, const char *asked)
{
	Hv__LoginResult *result = MESSAGE_NEW(login_result);

	result->rc = HV_FAILED;
	if (!end || end->end == CHILD_TIMED_OUT) {
		result->rc = HV_TRY_AGAIN;
		result->text = hv_xasprintf("%s does not answer in time", asked);
	} else if (end->end == CHILD_NOT_STARTED) {
		result->text = hv_xasprintf("cannot start " PROGRAM ": %s", strerror(end->code));
	} else {
		result->text =
		    hv_xasprintf(PROGRAM " has ended with status %d, and no result", end->status);
	}
	return result;
}

static unsigned time_limit_ms(const Hv__LoginDirectory *d)
{
	unsigned usual_ms = LOGIN_PROVIDER_MS + START_MS;
	unsigned own_ms = d ? DIRECTORY_STEPS * login_directory_timeout_s(d) * 1000 : 0;

	return own_ms > usual_ms ? own_ms : usual_ms;
}

Hv__LoginResult *login_job_run(const Hv__LoginJob *job, int caller)
{
	const Hv__LoginDirectory *directory =
	    job->credentials ? job->credentials->directory : job->directory;
	ProtobufCBinaryData input = message_pack(&job->base);
	_cleanup_free_ char *program = program_path();
	_cleanup_child_ struct child *child =
	    child_start(&(struct child_spec){.argv = (const char *const[]){program, NULL},
					     .input = input.data,
					     .input_len = input.len,
					     .out = CHILD_KEEP,
					     .err = CHILD_NOTHING,
					     .output_max = LOGIN_MESSAGE_MAX,
					     .timeout_ms = time_limit_ms(directory)});
	const struct child_result *end = wait_for(child, caller);
	Hv__LoginResult *result = NULL;

	free(input.data);
	if (end && !end->status && !end->output_cut)
		result =
		    hv__login_result__unpack(NULL, end->output_len, (const uint8_t *)end->output);
	return result ? result
		      : failure_of(end, job->provider ? "the login provider"
					: directory   ? "the directory"
						      : PROGRAM);
}
