/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/fence_agent.h"

#include "base/child_watch.h"
#include "base/clock.h"
#include "base/file.h"
#include "fence/agent_text.h"
#include "fence/fence_agent_dirs.h"

#include <errno.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define OUTPUT_MAX 16384
#define KILL_GRACE_MS 1000 /* then an agent that hangs in the kernel is reported all the same */

struct fence_agent_run {
	qb_loop_t *loop;
	fence_done_fn done;
	void *user;
	struct fence_call *call;
	struct child_watch agent;
	int in_fd; /* call->asks_machine: the answer is at its end */
	qb_loop_timer_handle timer;
	enum hv_rc rc; /* not HV_OK: why it was not started, or HV_CANCELLED */
	char *text;    /* why it was not started */
	uint64_t began_us;
};

static const char *const standard_dirs[] = {"/usr/sbin", "/usr/local/sbin", NULL};
const char *const *fence_agent_dirs = standard_dirs;

static char *ipmitool;

bool fence_agent_ipmitool(const char *path)
{
	free(ipmitool);
	ipmitool = path && access(path, X_OK) == 0 ? hv_xstrdup(path) : NULL;
	return ipmitool != NULL;
}

char *fence_agent_find(const char *name)
{
	struct stat st;

	if (!agent_name_valid(name))
		return NULL;
	for (const char *const *dir = fence_agent_dirs; *dir; dir++) {
		char *path = hv_xasprintf("%s/%s", *dir, name);

		if (stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0)
			return path;
		free(path);
	}
	return NULL;
}

/* ------------------------------------------------------------- the end of a run */

static void run_free(struct fence_agent_run *run)
{
	closep(&run->in_fd);
	agent_call_free(run->call);
	free(run->text);
	free(run);
}

static bool asks_status(const struct fence_agent_run *run)
{
	return strcmp(run->call->action, "status") == 0;
}

/* fence-agents' library ends with "Success: " and one of these words. */
static bool says(const struct child_result *end, const char *words)
{
	return memmem(end->output, end->output_len, words, strlen(words));
}

static void judge_exit(const struct fence_agent_run *run, const struct child_result *end,
		       struct fence_result *r)
{
	r->exit_status = end->end == CHILD_EXITED ? end->code : -1;
	if (run->rc != HV_OK || end->end == CHILD_TIMED_OUT) {
		r->rc = run->rc != HV_OK ? run->rc : HV_TIMEOUT;
		return;
	}
	r->power_on = asks_status(run) && r->exit_status == 0;
	r->power_off =
	    asks_status(run) && r->exit_status == 2 && agent_says_off(end->output, end->output_len);
	r->rc = r->exit_status == 0 || r->power_off ? HV_OK : HV_AGENT_FAILED;
	if (r->rc == HV_OK && strcmp(run->call->action, "off") == 0) {
		r->found_on = says(end, "Powered OFF");
		r->found_off = says(end, "Already OFF");
	}
}

static void read_machine(const struct fence_agent_run *run, struct fence_result *r)
{
	const char mark[] = "# machine ";
	char end[sizeof(mark) - 1 + sizeof(r->machine)]; /* with its newline */
	off_t size = lseek(run->in_fd, 0, SEEK_END);

	if (size < (off_t)sizeof(end) ||
	    pread(run->in_fd, end, sizeof(end), size - (off_t)sizeof(end)) != sizeof(end) ||
	    memcmp(end, mark, sizeof(mark) - 1) != 0)
		return;
	memcpy(r->machine, end + sizeof(mark) - 1, sizeof(r->machine) - 1);
}

/* Below level 20, `host power status` reads "AGENT status: on" and "AGENT status: off". */
static char *explain(struct fence_agent_run *run, const struct child_result *end,
		     const struct fence_result *r)
{
	_cleanup_free_ char *said = NULL, *how = NULL;
	size_t len = agent_blank(run->call, end->output, end->output_len, end->output_cut);

	if (run->text)
		return steal_ptr(run->text);
	said = agent_summary(end->output, len);
	if (r->rc == HV_OK)
		how = hv_xstrdup(r->power_off ? "off" : r->power_on ? "on" : "done");
	else if (r->rc == HV_TIMEOUT)
		how = hv_xasprintf("no answer within %u ms, killed%s", run->call->timeout_ms,
				   end->hangs ? " (it hangs in the kernel)" : "");
	else if (r->rc == HV_CANCELLED)
		how = hv_xstrdup("cancelled");
	else if (r->exit_status < 0)
		how = hv_xstrdup("died of a signal");
	else
		how = hv_xasprintf("failed with exit status %d", r->exit_status);
	return hv_xasprintf("%s %s: %s%s%s", run->call->agent, run->call->action, how,
			    *said ? ": " : "", said);
}

static void on_end(const struct child_result *end, void *user)
{
	struct fence_agent_run *run = user;
	struct fence_result r = {.began_us = run->began_us, .ended_us = mono_us()};
	_cleanup_free_ char *text = NULL;

	judge_exit(run, end, &r);
	if (run->in_fd >= 0)
		read_machine(run, &r);
	text = explain(run, end, &r);
	r.text = text;
	run->done(run->user, &r);
	run_free(run);
}

/* ------------------------------------------------------------- the start */

/*
 * The options are in a memory file, not in a pipe: it takes all of them at once, and an agent that
 * does not read them can neither block clusterd nor end it by SIGPIPE.
 */
static int options_fd(const struct fence_call *call)
{
	char *text = agent_call_stdin(call, ipmitool);
	size_t len = strlen(text);
	int fd = file_in_memory("fence-options", text, len);

	explicit_bzero(text, len);
	free(text);
	return fd;
}

static int spawn(const char *path, int in_fd, struct fence_agent_run *run)
{
	/* Agents are Python: its warnings would drown the one line that says what failed. */
	static const char *const env[] = {
	    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8",
	    "HOME=/", "PYTHONWARNINGS=ignore", NULL};
	static const struct rlimit no_core = {0, 0};
	const struct child_spec spec = {.argv = (const char *const[]){path, NULL},
					.env = env,
					.in = in_fd,
					.out = CHILD_KEEP,
					.err = CHILD_AS_OUT,
					.output_max = OUTPUT_MAX,
					.timeout_ms =
					    run->call->timeout_ms ? run->call->timeout_ms : 1,
					.grace_ms = KILL_GRACE_MS,
					.flags = CHILD_GROUP | CHILD_SWEEP};
	int err;

	child_watch_start(&run->agent, run->loop, QB_LOOP_HIGH, &spec, on_end, run);
	err = child_start_error(run->agent.child);
	if (err)
		child_watch_stop(&run->agent);
	else /* its memory holds the secrets */
		prlimit(child_pid(run->agent.child), RLIMIT_CORE, &no_core, NULL);
	return err;
}

static enum hv_rc refuse(struct fence_agent_run *run, enum hv_rc rc, char *text)
{
	run->rc = rc;
	run->text = text;
	return rc;
}

static enum hv_rc spawn_run(struct fence_agent_run *run, const char *path)
{
	int in_fd = options_fd(run->call), err;

	if (in_fd < 0)
		return refuse(
		    run, HV_FAILED,
		    hv_xasprintf("cannot hand %s its options: %s", path, strerror(errno)));
	err = spawn(path, in_fd, run);
	if (run->call->asks_machine)
		run->in_fd = in_fd;
	else
		close(in_fd);
	if (err)
		return refuse(run, err == ENOENT || err == ENOEXEC ? HV_NO_AGENT : HV_FAILED,
			      hv_xasprintf("cannot run %s: %s", path, strerror(err)));
	return HV_OK;
}

static enum hv_rc try_start(struct fence_agent_run *run)
{
	_cleanup_free_ char *path = NULL;
	char *text = NULL;
	enum hv_rc rc = agent_call_check(run->call, &text);

	if (rc != HV_OK)
		return refuse(run, rc, text);
	path = fence_agent_find(run->call->agent);
	if (!path)
		return refuse(run, HV_NO_AGENT,
			      hv_xasprintf("there is no %s in %s: install its fence-agents package",
					   run->call->agent, fence_agent_dirs[0]));
	return spawn_run(run, path);
}

static void on_not_started(void *data)
{
	char nothing[] = "";

	on_end(&(struct child_result){.end = CHILD_NOT_STARTED, .output = nothing}, data);
}

struct fence_agent_run *fence_agent_start(qb_loop_t *loop, const struct fence_call *call,
					  fence_done_fn done, void *user)
{
	struct fence_agent_run *run = hv_xcalloc(1, sizeof(*run));

	run->loop = loop;
	run->done = done;
	run->user = user;
	run->call = agent_call_dup(call);
	run->in_fd = -1;
	run->began_us = mono_us();
	if (try_start(run) != HV_OK) {
		/* A timer, because libqb lets a lone job wait for 50 ms. */
		int32_t err =
		    qb_loop_timer_add(loop, QB_LOOP_HIGH, 1, run, on_not_started, &run->timer);

		hv_assert(err == 0);
	}
	return run;
}

void fence_agent_cancel(struct fence_agent_run *run)
{
	if (run->agent.child && !child_expire(run->agent.child))
		return;
	free(steal_ptr(run->text));
	run->rc = HV_CANCELLED;
}
