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
#include <unistd.h>

#define ARGUMENT "--forecast"
#define GO_FD 3
#define BACKGROUND_NICE 5
#define OUTPUT_MAX (32 << 20) /* a reason and a remedy for each of HV_MAX_VMS */
/* A forecast holds a few copies of the state, each about ten times as large as the job. */
#define MEMORY_BASE (256 << 20)
#define MEMORY_PER_JOB_BYTE 200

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

static void wait_for_job(void)
{
	char byte;

	prctl(PR_SET_NAME, "forecast-spare");
	while (read(GO_FD, &byte, 1) < 0 && errno == EINTR)
		continue;
	close(GO_FD);
	prctl(PR_SET_NAME, "forecast");
}

static void confine(void)
{
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	give_up_privileges();
	prctl(PR_SET_DUMPABLE, 0); /* the state has the passwords of fence devices */
	wait_for_job();
	limit(RLIMIT_FSIZE, OUTPUT_MAX);
#ifndef __SANITIZE_ADDRESS__ /* whose shadow memory would count */
	limit(RLIMIT_DATA,
	      MEMORY_BASE + MEMORY_PER_JOB_BYTE * (rlim_t)lseek(STDIN_FILENO, 0, SEEK_END));
#endif
}

void forecast_process_enter(char **argv, Hv__ForecastAnswer *(*answer)(const Hv__ForecastJob *job))
{
	const Hv__ForecastJob *job;
	Hv__ForecastAnswer *a;

	entered = true;
	if (!argv[0] || !argv[1] || strcmp(argv[1], ARGUMENT) != 0)
		return;
	confine();
	job = message_read(STDIN_FILENO, &hv__forecast_job__descriptor);
	/* clusterd may have died before PR_SET_PDEATHSIG. */
	if (!job || job->parent != (uint32_t)getppid()) {
		fputs("clusterd: " ARGUMENT " is for clusterd's own use\n", stderr);
		_exit(2);
	}
	setpriority(PRIO_PROCESS, 0, job->background ? BACKGROUND_NICE : 0);
	a = answer(job);
	a->cpu_us = clock_us(CLOCK_PROCESS_CPUTIME_ID);
	_exit(message_write(stdout, &a->base) ? 0 : 1);
}

/* ---- in clusterd */

static int spawn(struct forecast_process *ret)
{
	static const char *const argv[] = {"/proc/self/exe", ARGUMENT, NULL};
	_cleanup_close_ int in = memfd_create("forecast-job", MFD_CLOEXEC);
	_cleanup_close_ int out = in < 0 ? -1 : file_in_memory("forecast-answer", NULL, 0);
	_cleanup_child_ struct child *child = NULL;
	int go[2], err;

	hv_assert(entered); /* or the child would do all that this program does */
	if (out < 0 || pipe2(go, O_CLOEXEC) < 0)
		return errno;
	child = child_start(&(struct child_spec){
	    .argv = argv, .in = in, .out = out, .err = CHILD_KEEP, .fd3 = go[0]});
	close(go[0]);
	err = child_start_error(child);
	if (err)
		close(go[1]);
	else
		*ret = (struct forecast_process){steal_ptr(child), steal_fd(&out), steal_fd(&in),
						 go[1]};
	return err;
}

static void schedule_as(const struct forecast_process *p, int policy)
{
	if (!child_wait(p->child, 0))
		sched_setscheduler(child_pid(p->child), policy, &(struct sched_param){0});
}

/* Its loading must not delay the command whose trial has just ended. */
int forecast_process_prepare(struct forecast_process *ret)
{
	int err = spawn(ret);

	if (!err)
		schedule_as(ret, SCHED_IDLE);
	return err;
}

void forecast_process_dismiss(struct forecast_process *p)
{
	if (!p->child)
		return;
	schedule_as(p, SCHED_OTHER); /* or it may not get to die */
	child_free(p->child);
	close(p->out);
	close(p->in);
	close(p->go);
	*p = (struct forecast_process){0};
}

int forecast_process_start(const Hv__ForecastJob *job, struct forecast_process *p)
{
	FILE *file;
	int err;

	if (p->child && child_wait(p->child, 0)) /* it was killed while it waited */
		forecast_process_dismiss(p);
	if (p->child)
		schedule_as(p, SCHED_OTHER);
	err = p->child ? 0 : spawn(p);
	if (err)
		return err;
	file = fdopen(p->in, "w");
	hv_assert(file);
	err = message_write(file, &job->base) ? 0 : errno;
	fclose(file);
	p->in = -1;
	if (err)
		forecast_process_dismiss(p);
	else
		close(steal_fd(&p->go));
	return err;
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
	child_free(p->child);
	close(p->out);
	*p = (struct forecast_process){0};
	return answer;
}
