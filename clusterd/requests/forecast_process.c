/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/forecast_process.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/utf8.h"
#include "proto/ids.h"
#include "proto/message.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define ARGUMENT "--forecast"
#define LINE_FD 3
#define BACKGROUND_NICE 5
#define OUTPUT_MAX (32 << 20) /* a reason and a remedy for each of HV_MAX_VMS */
/* A forecast holds a few copies of the state, each about ten times as large as the job. */
#define MEMORY_BASE (256 << 20)
#define MEMORY_PER_JOB_BYTE 200
/* A process stays only for jobs that fit into MEMORY_BASE, and not for so many that a leak would count. */
#define STAYING_BYTES (512 << 10)
#define STAYING_JOBS 64

static bool entered;

/* ---- messages in files */

struct file_buffer {
	ProtobufCBuffer base;
	FILE *file;
};

static void append(ProtobufCBuffer *buffer, size_t len, const uint8_t *data)
{
	if (len)
		fwrite(data, 1, len, ((struct file_buffer *)buffer)->file);
}

/* False: errno says why. */
static bool message_write(FILE *file, const ProtobufCMessage *message)
{
	struct file_buffer buffer = {{append}, file};

	protobuf_c_message_pack_to_buffer(message, &buffer.base);
	return fflush(file) == 0 && !ferror(file);
}

/* NULL: the file is empty or malformed. */
static void *message_read(int fd, const ProtobufCMessageDescriptor *type)
{
	off_t len = lseek(fd, 0, SEEK_END);
	void *data, *message;

	data = len > 0 ? mmap(NULL, (size_t)len, PROT_READ, MAP_PRIVATE | MAP_POPULATE, fd, 0)
		       : MAP_FAILED;
	if (data == MAP_FAILED)
		return NULL;
	message = message_unpack(type, (ProtobufCBinaryData){(size_t)len, data});
	munmap(data, (size_t)len);
	return message;
}

/* ---- in the child */

static void limit(int resource, rlim_t most)
{
	/* Fails only where a lower limit is in force. */
	setrlimit(resource, &(struct rlimit){most, most});
}

/* clusterd's unit shields it from the OOM killer, and an administrator may have made it realtime. */
static void give_up_privileges(void)
{
	FILE *oom = fopen("/proc/self/oom_score_adj", "we");

	if (oom) {
		fputs("1000", oom);
		fclose(oom);
	}
	sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){0});
}

/* Says that the answer is written. False: no job follows. */
static bool wait_for_job(void)
{
	char byte = 0;
	ssize_t got;

	if (send(LINE_FD, &byte, 1, MSG_NOSIGNAL) != 1)
		return false;
	while ((got = read(LINE_FD, &byte, 1)) < 0 && errno == EINTR)
		continue;
	return got == 1;
}

static void confine(void)
{
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	prctl(PR_SET_NAME, "forecast");
	give_up_privileges();
	prctl(PR_SET_DUMPABLE, 0); /* the state has the passwords of fence devices */
	limit(RLIMIT_FSIZE, OUTPUT_MAX);
#ifndef __SANITIZE_ADDRESS__ /* whose shadow memory would count */
	limit(RLIMIT_DATA,
	      MEMORY_BASE + MEMORY_PER_JOB_BYTE * (rlim_t)lseek(STDIN_FILENO, 0, SEEK_END));
#endif
}

/* Returns only if the process stays. */
static void do_job(Hv__ForecastAnswer *(*answer)(const Hv__ForecastJob *job), uint64_t cpu_before)
{
	_cleanup_message_ Hv__ForecastJob *job =
	    message_read(STDIN_FILENO, &hv__forecast_job__descriptor);
	_cleanup_message_ Hv__ForecastAnswer *a = NULL;

	/* clusterd may have died before PR_SET_PDEATHSIG. */
	if (!job || job->parent != (uint32_t)getppid()) {
		fputs("clusterd: " ARGUMENT " is for clusterd's own use\n", stderr);
		_exit(2);
	}
	setpriority(PRIO_PROCESS, 0, job->background ? BACKGROUND_NICE : 0);
	a = answer(job);
	a->cpu_us = clock_us(CLOCK_PROCESS_CPUTIME_ID) - cpu_before;
	if (!message_write(stdout, &a->base))
		_exit(1);
	if (!job->stays)
		_exit(0);
}

void forecast_process_enter(char **argv, Hv__ForecastAnswer *(*answer)(const Hv__ForecastJob *job))
{
	entered = true;
	if (!argv[0] || !argv[1] || strcmp(argv[1], ARGUMENT) != 0)
		return;
	confine();
	do_job(answer, 0);
	while (wait_for_job())
		do_job(answer, clock_us(CLOCK_PROCESS_CPUTIME_ID));
	_exit(0);
}

/* ---- in clusterd */

static bool make_empty(int fd)
{
	return ftruncate(fd, 0) == 0 && lseek(fd, 0, SEEK_SET) == 0;
}

/* False: errno says why. */
static bool job_write(int fd, const Hv__ForecastJob *job)
{
	_cleanup_close_ int copy = make_empty(fd) ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
	_cleanup_fclose_ FILE *file = copy < 0 ? NULL : fdopen(copy, "w");

	if (file)
		steal_fd(&copy);
	return file && message_write(file, &job->base);
}

static int spawn(const Hv__ForecastJob *job, struct forecast_process *ret)
{
	static const char *const argv[] = {"/proc/self/exe", ARGUMENT, NULL};
	_cleanup_close_ int in = memfd_create("forecast-job", MFD_CLOEXEC);
	_cleanup_close_ int out = in < 0 ? -1 : file_in_memory("forecast-answer", NULL, 0);
	_cleanup_close_ int ours = -1, theirs = -1;
	_cleanup_child_ struct child *child = NULL;
	int line[2] = {-1, -1};

	hv_assert(entered); /* or the child would do all that this program does */
	if (out < 0 || !job_write(in, job) ||
	    (job->stays && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, line) < 0))
		return errno;
	ours = line[0];
	theirs = line[1];
	child = child_start(&(struct child_spec){
	    .argv = argv, .in = in, .out = out, .err = CHILD_KEEP, .fd3 = job->stays ? theirs : 0});
	if (child_start_error(child))
		return child_start_error(child);
	*ret = (struct forecast_process){steal_ptr(child), steal_fd(&out),
					 job->stays ? steal_fd(&in) : -1, steal_fd(&ours), 1};
	return 0;
}

void forecast_process_dismiss(struct forecast_process *p)
{
	if (!p->child)
		return;
	child_free(p->child);
	close(p->out);
	if (p->line >= 0) {
		close(p->in);
		close(p->line);
	}
	*p = (struct forecast_process){0};
}

/* False also for a process that was killed while it waited. */
static bool hand_over(const Hv__ForecastJob *job, struct forecast_process *p)
{
	return p->child && job->stays && p->jobs++ < STAYING_JOBS && !child_wait(p->child, 0) &&
	       make_empty(p->out) && job_write(p->in, job) &&
	       send(p->line, "", 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1;
}

int forecast_process_start(const Hv__ForecastJob *asked, struct forecast_process *p)
{
	Hv__ForecastJob job = *asked;

	job.stays = job.stays && hv__forecast_job__get_packed_size(&job) <= STAYING_BYTES;
	if (hand_over(&job, p))
		return 0;
	forecast_process_dismiss(p);
	return spawn(&job, p);
}

Hv__ForecastAnswer *forecast_process_take_answer(struct forecast_process *p)
{
	char byte;

	return recv(p->line, &byte, 1, MSG_DONTWAIT) == 1
		   ? message_read(p->out, &hv__forecast_answer__descriptor)
		   : NULL;
}

static char *failure_text(const struct child_result *r)
{
	_cleanup_free_ char *said = utf8_line(r->errors, 255);

	hv_text_flatten(said);
	if (r->end == CHILD_SIGNALLED)
		return hv_xasprintf("its process was ended by signal %d (%s)%s%s", r->code,
				    strsignal(r->code), *said ? ": " : "", said);
	return hv_xasprintf("its process gave no answer (exit status %d)%s%s", r->code,
			    *said ? ": " : "", said);
}

Hv__ForecastAnswer *forecast_process_reap(struct forecast_process *p, char **ret_failure)
{
	const struct child_result *r = child_wait(p->child, 0);
	Hv__ForecastAnswer *answer =
	    r && r->status == 0 ? message_read(p->out, &hv__forecast_answer__descriptor) : NULL;

	if (!answer)
		*ret_failure = r ? failure_text(r) : hv_xstrdup("its process was killed");
	forecast_process_dismiss(p);
	return answer;
}
