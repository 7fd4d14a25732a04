/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/child.h"

#include "base/child_spawn.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "base/thread.h"

#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/pidfd.h>
#include <sys/timerfd.h>
#include <sys/wait.h>

#define GRACE_MS 50
#define CHUNK 16384
#define READ_AT_ONCE 65536 /* of a flood of output, in one turn of a main loop */
#define PIPE_MAX (1 << 20)

struct child {
	struct child_spec spec; /* `argv`, `env` and `input` are stale */
	pid_t pid;
	bool unreaped; /* so no other process or group can have its number */
	bool expired, ended;
	int events; /* an epoll of the next three */
	int pidfd, timer, out;
	int errors; /* a file in memory, which a descendant may go on writing to */
	size_t printed;
	struct buffer output;
	struct child_result result;
};

static atomic_size_t left_behind;

/* ---- watching */

static bool watch(const struct child *c, int fd)
{
	return fd >= 0 && epoll_ctl(c->events, EPOLL_CTL_ADD, fd,
				    &(struct epoll_event){.events = EPOLLIN}) == 0;
}

static void set_timer(const struct child *c, uint32_t ms)
{
	const struct itimerspec when = {.it_value = {ms / 1000, ms % 1000 * 1000000L}};

	timerfd_settime(c->timer, 0, &when, NULL);
}

static void keep_output(struct child *c, const char *bytes, size_t len)
{
	size_t room = c->spec.output_max ? c->spec.output_max - c->output.len : len;

	if ((c->spec.flags & CHILD_STALL) && !c->expired)
		set_timer(c, c->spec.timeout_ms);
	c->printed += len;
	c->result.output_cut |= len > room;
	if (c->spec.take_output)
		c->spec.take_output(bytes, len, c->spec.user);
	else
		buffer_add(&c->output, bytes, len < room ? len : room);
}

static void read_output(struct child *c, size_t most)
{
	char chunk[CHUNK];

	for (size_t before = c->printed; c->out >= 0 && c->printed - before < most;) {
		ssize_t n = TEMP_FAILURE_RETRY(read(c->out, chunk, sizeof(chunk)));

		if (n < 0 && errno == EAGAIN)
			return;
		if (n > 0) {
			keep_output(c, chunk, (size_t)n);
			explicit_bzero(chunk, (size_t)n);
		}
		if (n <= 0 || (c->spec.flood_max && c->printed > c->spec.flood_max)) {
			epoll_ctl(c->events, EPOLL_CTL_DEL, c->out, NULL);
			close(c->out);
			c->out = -1;
		}
	}
}

static void conclude(struct child *c, int end, int code)
{
	struct child_result *r = &c->result;
	struct stat st;
	size_t len = c->errors >= 0 && fstat(c->errors, &st) == 0 ? (size_t)st.st_size : 0;

	read_output(c, PIPE_MAX); /* not to its end, which a descendant may hold up */
	c->ended = true;
	r->end = end;
	r->code = code;
	r->status = end == CHILD_EXITED ? code : end == CHILD_NOT_STARTED ? -code : 128 + code;
	r->output = c->output.data;
	r->output_len = c->output.len;
	r->errors = hv_xcalloc(len + 1, 1);
	if (len && pread(c->errors, r->errors, len, 0) > 0)
		r->errors_len = len;
}

static bool reap(struct child *c)
{
	siginfo_t info = {0};

	/* After an error somebody else has reaped it, which counts as signal 0. */
	if (waitid(P_PID, (id_t)c->pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0) {
		if (!info.si_pid)
			return false;
		if (c->spec.flags & CHILD_SWEEP)
			child_kill(c);
		waitpid(c->pid, NULL, WNOHANG);
	}
	c->unreaped = false;
	if (c->expired)
		conclude(c, CHILD_TIMED_OUT, SIGKILL);
	else
		conclude(c, info.si_code == CLD_EXITED ? CHILD_EXITED : CHILD_SIGNALLED,
			 info.si_status);
	return true;
}

static void work(struct child *c)
{
	uint64_t ticks;

	read_output(c, READ_AT_ONCE);
	if (reap(c) || c->timer < 0 || read(c->timer, &ticks, sizeof(ticks)) < 0)
		return;
	c->result.hangs = c->expired;
	if (c->expired)
		conclude(c, CHILD_TIMED_OUT, SIGKILL);
	else
		child_expire(c);
}

const struct child_result *child_wait(struct child *c, uint32_t ms)
{
	uint64_t now = mono_ms(), until = ms == CHILD_FOREVER ? UINT64_MAX : now + ms;

	while (!c->ended) {
		poll(&(struct pollfd){.fd = c->events, .events = POLLIN}, 1,
		     until - now < INT_MAX ? (int)(until - now) : INT_MAX);
		work(c);
		now = mono_ms();
		if (now >= until)
			break;
	}
	return c->ended ? &c->result : NULL;
}

/* ---- starting */

/* False: errno. `ret_out` is the child's end of the pipe. */
static bool open_files(struct child *c, int *ret_out)
{
	int ends[2];

	c->events = epoll_create1(EPOLL_CLOEXEC);
	if (c->events < 0)
		return false;
	if (c->spec.timeout_ms) {
		c->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
		if (!watch(c, c->timer))
			return false;
	}
	if (c->spec.err == CHILD_KEEP) {
		c->errors = file_in_memory("errors", NULL, 0);
		if (c->errors < 0)
			return false;
	}
	if (c->spec.out != CHILD_KEEP)
		return true;
	if (pipe2(ends, O_CLOEXEC) != 0)
		return false;
	c->out = ends[0];
	*ret_out = ends[1];
	return fcntl(c->out, F_SETFL, O_NONBLOCK) == 0 && watch(c, c->out);
}

/* Returns 0 or errno. The input is a file, because a pipe could fill up, or raise SIGPIPE. */
static int start(struct child *c)
{
	const struct child_spec *s = &c->spec;
	_cleanup_close_ int in = s->input ? file_in_memory("input", s->input, s->input_len) : -1;
	_cleanup_close_ int out = -1;
	int fds[CHILD_FDS] = {s->input ? in : s->in, s->out, s->err, s->fd3}, err;

	if ((s->input && in < 0) || !open_files(c, &out))
		return errno;
	if (s->out == CHILD_KEEP)
		fds[1] = out;
	if (s->err == CHILD_KEEP || s->err == CHILD_AS_OUT)
		fds[2] = s->err == CHILD_KEEP ? c->errors : STDOUT_FILENO;
	err = child_spawn(s, fds, &c->pid);
	if (err)
		return err;
	c->unreaped = true;
	if (s->timeout_ms)
		set_timer(c, s->timeout_ms);
	c->pidfd = pidfd_open(c->pid, 0);
	return watch(c, c->pidfd) ? 0 : errno;
}

struct child *child_start(const struct child_spec *spec)
{
	struct child *c = hv_xcalloc(1, sizeof(*c));
	int err;

	c->spec = *spec;
	c->events = c->pidfd = c->timer = c->out = c->errors = -1;
	/* A short output never moves, and so leaves no copy of a secret behind. */
	c->output.size = (spec->output_max < READ_AT_ONCE ? spec->output_max : READ_AT_ONCE) + 1;
	c->output.data = hv_xcalloc(c->output.size, 1);
	err = start(c);
	if (err) {
		child_kill(c);
		conclude(c, CHILD_NOT_STARTED, err);
	}
	return c;
}

int child_start_error(const struct child *c)
{
	return c->result.end == CHILD_NOT_STARTED ? c->result.code : 0;
}

pid_t child_pid(const struct child *c)
{
	return c->pid;
}

int child_fd(const struct child *c)
{
	return c->events;
}

int child_run(const struct child_spec *spec)
{
	_cleanup_child_ struct child *c = child_start(spec);

	child_wait(c, CHILD_FOREVER);
	return c->result.status;
}

/* ---- ending */

void child_kill(struct child *c)
{
	if (!c->unreaped)
		return;
	kill(c->pid, SIGKILL); /* first, because it may be about to make its group */
	kill(-c->pid, SIGKILL);
}

bool child_expire(struct child *c)
{
	if (c->expired || c->ended)
		return false;
	c->expired = true;
	child_kill(c);
	set_timer(c, c->spec.grace_ms ? c->spec.grace_ms : GRACE_MS);
	return true;
}

struct orphan {
	pid_t pid;
	bool killed;
};

static void *reap_orphan(void *orphan)
{
	_cleanup_free_ struct orphan *o = orphan;

	TEMP_FAILURE_RETRY(waitpid(o->pid, NULL, 0));
	left_behind -= o->killed;
	return NULL;
}

/* Without a thread the process stays a zombie until we end. */
static void reap_later(pid_t pid, bool killed)
{
	struct orphan *o = hv_xmemdup(&(struct orphan){pid, killed}, sizeof(*o));

	left_behind += killed;
	if (thread_start(reap_orphan, o))
		return;
	left_behind -= killed;
	free(o);
}

static void release(struct child *c, bool killed)
{
	const int fds[] = {c->events, c->pidfd, c->timer, c->out, c->errors};

	if (c->unreaped && waitpid(c->pid, NULL, WNOHANG) == 0)
		reap_later(c->pid, killed);
	for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
		closep(&fds[i]);
	explicit_bzero(c->output.data, c->output.len);
	buffer_done(&c->output);
	free(c->result.errors);
	free(c);
}

void child_free(struct child *c)
{
	if (!c)
		return;
	child_kill(c);
	release(c, true);
}

void child_freep(struct child **c)
{
	child_free(*c);
}

void child_detach(struct child *c)
{
	release(c, false);
}

size_t child_left_behind(void)
{
	return left_behind;
}
