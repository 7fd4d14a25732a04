/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/check/parallel.h"

#include "base/clock.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define RESULT_FD 3
#define POLL_NS 5000000L

struct parallel_task {
	void **slot;
	pid_t pid;
	int fd;
};

/* A process that hangs must not keep its parent's sockets, or the pipe to a script, open. */
static void detach(int result_fd)
{
	int null;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	signal(SIGPIPE, SIG_IGN);
	dup2(result_fd, RESULT_FD);
	null = open("/dev/null", O_RDWR);
	for (int fd = 0; null >= 0 && fd < RESULT_FD; fd++)
		dup2(null, fd);
	closefrom(RESULT_FD + 1);
}

static bool write_result(const ProtobufCMessage *message)
{
	size_t len = protobuf_c_message_get_packed_size(message);
	_cleanup_free_ uint8_t *packed = hv_xcalloc(1, len + 1);

	protobuf_c_message_pack(message, packed);
	return write(RESULT_FD, packed, len) == (ssize_t)len;
}

void parallel_start(struct parallel *p, void *slot, void (*run)(void *message, const void *arg),
		    const void *arg)
{
	struct parallel_task task = {.slot = slot, .fd = memfd_create("facts", MFD_CLOEXEC)};

	if (task.fd < 0)
		return;
	signal(SIGCHLD, SIG_DFL); /* if it was inherited as ignored, exit statuses are lost */
	task.pid = fork();
	if (task.pid < 0) {
		close(task.fd);
		return;
	}
	if (task.pid == 0) {
		detach(task.fd);
		run(*task.slot, arg);
		_exit(write_result(*task.slot) ? 0 : 1);
	}
	p->tasks = hv_xrealloc(p->tasks, p->count + 1, sizeof(task));
	p->tasks[p->count++] = task;
}

static void read_result(const struct parallel_task *task)
{
	ProtobufCMessage *former = *task->slot, *result;
	off_t len = lseek(task->fd, 0, SEEK_END);
	_cleanup_free_ uint8_t *packed = len < 0 ? NULL : hv_xcalloc(1, (size_t)len + 1);

	if (!packed || pread(task->fd, packed, (size_t)len, 0) != len)
		return;
	result = protobuf_c_message_unpack(former->descriptor, NULL, (size_t)len, packed);
	if (!result)
		return;
	protobuf_c_message_free_unpacked(former, NULL);
	*task->slot = result;
}

void parallel_wait(struct parallel *p, unsigned timeout_ms)
{
	uint64_t end_ms = mono_ms() + timeout_ms;

	for (size_t i = 0; i < p->count; i++) {
		const struct parallel_task *task = &p->tasks[i];
		int status = -1;
		pid_t ended;

		while ((ended = waitpid(task->pid, &status, WNOHANG)) == 0 && mono_ms() < end_ms)
			nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
		if (ended == 0)
			kill(task->pid, SIGKILL);
		else if (status == 0)
			read_result(task);
		close(task->fd);
	}
	free(p->tasks);
	*p = (struct parallel){0};
}
