/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/host_control.h"

#include "base/child_watch.h"
#include "proto/ids.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define LIMIT_S 60
#define OUTPUT_MAX 4095

struct host_control {
	host_control_done *done;
	void *user;
	const char *name; /* of the program */
	struct child_watch program;
};

static char folder[PATH_MAX];

void host_control_locate(const char *hypervisord)
{
	const char *slash = strrchr(hypervisord, '/');

	if (slash)
		snprintf(folder, sizeof(folder), "%.*s/", (int)(slash - hypervisord), hypervisord);
}

bool host_control_updates(const char *lock)
{
	int fd = open(lock, O_RDONLY | O_CLOEXEC);
	bool held = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK;

	if (fd >= 0)
		close(fd);
	return held;
}

void host_control_cancel(struct host_control *call)
{
	if (!call)
		return;
	child_watch_stop(&call->program);
	free(call);
}

static void on_end(const struct child_result *r, void *user)
{
	_cleanup_free_ struct host_control *call = user;
	_cleanup_free_ char *why = NULL;

	if (r->end == CHILD_NOT_STARTED)
		why = hv_xasprintf("%.255s%s cannot be run: %s", folder, call->name,
				   strerror(r->code));
	else if (r->end == CHILD_TIMED_OUT)
		why = hv_xasprintf("%s did not end within %d s", call->name, LIMIT_S);
	else if (r->end == CHILD_SIGNALLED)
		why = hv_xasprintf("%s was killed", call->name);
	call->done(call->user, why ? HOST_CONTROL_FAILED : r->code, why ? why : r->output);
}

struct host_control *host_program_start(qb_loop_t *loop, const char *name, const char *const args[],
					host_control_done *done, void *user)
{
	static const char *const env[] = {
	    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8",
	    NULL};
	struct host_control *call = hv_xcalloc(1, sizeof(*call));
	_cleanup_free_ char *program = hv_xasprintf("%s%s", folder, name);
	const char *argv[HOST_CONTROL_WORDS + 2] = {*folder ? program : ""}; /* never from PATH */
	/* No CHILD_GROUP: an update that the program is just starting must outlive a kill. */
	const struct child_spec spec = {.argv = argv,
					.env = env,
					.in = CHILD_NOTHING,
					.out = CHILD_KEEP,
					.err = CHILD_AS_OUT,
					.output_max = OUTPUT_MAX,
					.timeout_ms = LIMIT_S * 1000};

	*call = (struct host_control){.done = done, .user = user, .name = name};
	for (size_t i = 0; args[i]; i++) {
		hv_assert(i + 2 < ARRAY_SIZE(argv));
		argv[i + 1] = args[i];
	}
	child_watch_start(&call->program, loop, QB_LOOP_LOW, &spec, on_end, call);
	return call;
}

struct host_control *host_control_start(qb_loop_t *loop, const char *const args[],
					host_control_done *done, void *user)
{
	return host_program_start(loop, "host-control", args, done, user);
}
