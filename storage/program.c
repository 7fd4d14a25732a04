/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/program.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/proc_figures.h"
#include "base/progress_mark.h"
#include "base/stall.h"
#include "base/utf8.h"
#include "proto/ids.h"
#include "storage/lvm/failure.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#define OUTPUT_MAX (2 * (size_t)HV_HV_FRAME_MAX) /* a message in hexadecimal */
#define FAILED_FLUSH "qemu-img: Failed to flush "
#define FILE_POLL_MS 5
#define METER_MS 500
#define METER_BYTES (4U << 20) /* more than an idle connection to Ceph reads in half an hour */

/*
 * The kernel sends PR_SET_PDEATHSIG's signal when the parent *thread* ends, and workers come and
 * go. So each child has a thread of its own, which also reads the output and reaps the child.
 */
struct program {
	atomic_int references; /* the caller and the thread */
	char **argv;
	int input;	  /* a file in memory */
	int stop, ended;  /* eventfds */
	int fd3;	  /* -1: none */
	atomic_bool done; /* the members below `permille` are final */
	_Atomic uint64_t progress_us;
	atomic_uint permille;
	struct stall shown, moved; /* by the percentage, and by the bytes of qemu-img */
	int status;
	char *output, *error;
	size_t output_len, output_max;
};

static void release(struct program *p)
{
	const int fds[] = {p->input, p->stop, p->ended, p->fd3};

	if (atomic_fetch_sub(&p->references, 1) > 1)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
	for (char **arg = p->argv; *arg; arg++)
		free(*arg);
	free(p->argv);
	free(p->output);
	free(p->error);
	free(p);
}

static void keep_files_private(void *user)
{
	umask(077);
}

static void note_remainder(struct program *p, struct stall *s, uint64_t left)
{
	if (stall_note(s, left, mono_us()))
		atomic_store(&p->progress_us, s->progress_us);
}

/*
 * qemu-img prints a line for each whole percent only. It goes over its images once, so each byte that it
 * moves shrinks its remainder. The name is looked up because rbd-volume may become qemu-img.
 */
static void meter(struct program *p, pid_t child)
{
	if (proc_is_named(child, "qemu-img"))
		note_remainder(p, &p->moved, UINT64_MAX - proc_moved_bytes(child) / METER_BYTES);
}

/* A carriage return ends a progress line, which is not kept. */
static void take_output(const char *chunk, size_t len, void *user)
{
	struct program *p = user;

	p->output = hv_xrealloc(p->output, p->output_len + len + 1, 1);
	for (size_t i = 0; i < len && p->output_len < p->output_max; i++) {
		const char *number = chunk[i] == '\r' ? strrchr(p->output, '(') : NULL;

		if (chunk[i] == '\r' && p->output_len &&
		    p->output[p->output_len - 1] == PROGRESS_MARK) {
			atomic_store(&p->progress_us, mono_us());
			p->output_len--;
		} else if (number) {
			double percent = strtod(number + 1, NULL);

			if (percent >= 0 && percent <= 100)
				atomic_store(&p->permille, (unsigned)(percent * 10));
			note_remainder(p, &p->shown, 1000 - atomic_load(&p->permille));
			p->output_len = 0;
		} else {
			p->output[p->output_len++] = chunk[i];
		}
		p->output[p->output_len] = '\0';
	}
}

static const struct child_result *await_end(struct program *p, struct child *c)
{
	struct pollfd fds[] = {{.fd = child_fd(c), .events = POLLIN},
			       {.fd = p->stop, .events = POLLIN}};
	uint64_t metered_ms = mono_ms();
	const struct child_result *r;

	while (!(r = child_wait(c, 0))) {
		if (poll(fds, 2, METER_MS) > 0 && fds[1].revents) {
			child_kill(c);
			return child_wait(c, CHILD_FOREVER);
		}
		if (mono_ms() - metered_ms >= METER_MS) {
			metered_ms = mono_ms();
			meter(p, child_pid(c));
		}
	}
	return r;
}

static char *error_text(const struct program *p, const struct child_result *r)
{
	size_t n = utf8_fit(r->errors, 2 * (size_t)HV_TEXT_MAX);

	while (n && r->errors[n - 1] == '\n')
		n--;
	if (n) /* messages quote bytes of untrusted images */
		return utf8_line(r->errors, n);
	if (p->status == CHILD_NOT_FOUND)
		return hv_xasprintf("%s is not installed", p->argv[0]);
	return hv_xasprintf("%s %s", p->argv[0], p->status < 0 ? "was killed" : "failed");
}

/*
 * qemu-img exits with 0 when the flush at its end fails, and only its qcow2 driver prints a line. A
 * later fsync() would succeed, because the kernel has reported the error already.
 */
static void check_flush(struct program *p, const struct child_result *r)
{
	_cleanup_free_ char *said = NULL;

	if (!memmem(r->errors, r->errors_len, FAILED_FLUSH, strlen(FAILED_FLUSH)))
		return;
	said = error_text(p, r);
	p->error = hv_xasprintf("the storage has not kept the data, and may be full: %s", said);
	p->status = HV_IO;
}

static void explain_error(struct program *p)
{
	char *text = p->error ? lun_failure_text(p->argv, p->error) : NULL;

	if (!text)
		return;
	free(p->error);
	p->error = text;
}

static void conclude(struct program *p, const struct child_result *r)
{
	p->status = r->end == CHILD_EXITED ? r->code : -1;
	if (r->end == CHILD_NOT_STARTED)
		p->error = hv_xasprintf("%s cannot be started: %s", p->argv[0], strerror(r->code));
	else if (p->status)
		p->error = error_text(p, r);
	else
		check_flush(p, r);
	if (r->end == CHILD_EXITED)
		explain_error(p);
	atomic_store(&p->done, true);
	eventfd_write(p->ended, 1);
}

static void *supervise(void *program)
{
	struct program *p = program;
	_cleanup_child_ struct child *c =
	    child_start(&(struct child_spec){.argv = (const char *const *)p->argv,
					     .prepare = keep_files_private,
					     .take_output = take_output,
					     .user = p,
					     .in = p->input,
					     .out = CHILD_KEEP,
					     .err = CHILD_KEEP,
					     .fd3 = p->fd3 < 0 ? 0 : p->fd3,
					     .flags = CHILD_TIED});

	conclude(p, await_end(p, c));
	release(p);
	return NULL;
}

/* Returns 0 or errno. */
static int open_files(struct program *p, const void *input, size_t len, int fd)
{
	p->fd3 = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 3);
	p->input = file_in_memory("input", input, len);
	p->stop = eventfd(0, EFD_CLOEXEC);
	p->ended = eventfd(0, EFD_CLOEXEC);
	if (p->input < 0 || p->stop < 0 || p->ended < 0 || (fd >= 0 && p->fd3 < 0))
		return errno;
	return 0;
}

static struct program *start(const char *const argv[], const void *input, size_t input_len, int fd,
			     size_t output_max)
{
	struct program *p = hv_xcalloc(1, sizeof(*p));
	pthread_t thread;
	size_t n = 0;
	int err;

	while (argv[n])
		n++;
	p->argv = hv_xcalloc(n + 1, sizeof(char *));
	while (n--)
		p->argv[n] = hv_xstrdup(argv[n]);
	p->output = hv_xstrdup("");
	p->output_max = output_max;
	p->status = -1;
	p->progress_us = mono_us();
	p->references = 2;
	err = open_files(p, input, input_len, fd);
	if (!err)
		err = pthread_create(&thread, NULL, supervise, p);
	if (err) {
		p->references = 1;
		conclude(p, &(struct child_result){.end = CHILD_NOT_STARTED, .code = err});
	} else {
		pthread_detach(thread);
	}
	return p;
}

struct program *program_start(const char *const argv[], const void *input, size_t input_len)
{
	return start(argv, input, input_len, -1, OUTPUT_MAX);
}

struct program *program_start_with(const char *const argv[], const void *input, size_t input_len,
				   int fd)
{
	return start(argv, input, input_len, fd, OUTPUT_MAX);
}

struct program *program_start_wordy(const char *const argv[], size_t output_max)
{
	return start(argv, NULL, 0, -1, output_max);
}

bool program_wait(struct program *p, uint32_t ms)
{
	struct pollfd ended = {.fd = p->ended, .events = POLLIN};

	if (!atomic_load(&p->done))
		TEMP_FAILURE_RETRY(poll(&ended, 1, (int)ms));
	return atomic_load(&p->done);
}

void program_await_file(struct program *p, const char *path)
{
	while (access(path, F_OK) != 0 && !program_wait(p, FILE_POLL_MS))
		continue;
}

uint32_t program_permille(struct program *p)
{
	return atomic_load(&p->permille);
}

uint64_t program_progress_us(struct program *p)
{
	return atomic_load(&p->progress_us);
}

void program_kill(struct program *p)
{
	eventfd_write(p->stop, 1);
}

void program_free(struct program *p)
{
	if (!p)
		return;
	program_kill(p);
	program_wait(p, PROGRAM_KILL_WAIT_MS);
	release(p);
}

void program_freep(struct program **p)
{
	program_free(*p);
}

const char *program_error(const struct program *p)
{
	return p->error;
}

const char *program_output(const struct program *p)
{
	return p->output;
}

/* The codes stand behind a zero, so that an older parent takes the text as it is. */
uint32_t program_codes(const struct program *p)
{
	size_t len = strlen(p->output);

	return len < p->output_len ? (uint32_t)strtoul(p->output + len + 1, NULL, 10) : 0;
}

static uint32_t own_codes;

static void print_codes(void)
{
	printf("%c%u", 0, own_codes);
}

void program_tell_codes(uint32_t codes)
{
	if (codes && !own_codes)
		atexit(print_codes);
	own_codes |= codes;
}

int program_status(const struct program *p)
{
	return p->status;
}

enum hv_rc program_run(struct program *p, uint32_t ms, char **ret_why)
{
	enum hv_rc rc = !program_wait(p, ms) ? HV_TIMEOUT : p->error ? HV_IO : HV_OK;

	if (rc == HV_TIMEOUT)
		*ret_why = hv_xasprintf("%s took more than %u s: check the storage", p->argv[0],
					ms / 1000);
	else if (rc == HV_IO)
		*ret_why = hv_xstrdup(p->error);
	program_free(p);
	return rc;
}
