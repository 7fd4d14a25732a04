/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/check/parallel.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/file.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#define RESULT_FD 3
#define OPEN_FILES 4096 /* three for each probe, of which 32 hosts have about 400 */

struct parallel_task {
	void **slot;
	void (*run)(void *message, const void *arg);
	const void *arg;
	struct child *child;
	int fd;
};

static bool write_result(const ProtobufCMessage *message)
{
	size_t len = protobuf_c_message_get_packed_size(message);
	_cleanup_free_ uint8_t *packed = hv_xcalloc(1, len + 1);

	protobuf_c_message_pack(message, packed);
	return fd_write_all(RESULT_FD, packed, len);
}

static int run_task(void *user)
{
	const struct parallel_task *task = user;

	signal(SIGPIPE, SIG_IGN);
	task->run(*task->slot, task->arg);
	return write_result(*task->slot) ? 0 : 1;
}

static void allow_open_files(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= OPEN_FILES)
		return;
	limit.rlim_cur = MIN(limit.rlim_max, OPEN_FILES);
	setrlimit(RLIMIT_NOFILE, &limit);
}

void parallel_start(struct parallel *p, void *slot, void (*run)(void *message, const void *arg),
		    const void *arg)
{
	struct parallel_task task = {
	    .slot = slot, .run = run, .arg = arg, .fd = file_in_memory("facts", NULL, 0)};

	if (task.fd < 0)
		return;
	allow_open_files();
	/* A process that hangs must not keep the pipe to a script open. */
	task.child = child_start(&(struct child_spec){.function = run_task,
						      .user = &task,
						      .in = CHILD_NOTHING,
						      .out = CHILD_NOTHING,
						      .err = CHILD_NOTHING,
						      .fd3 = task.fd,
						      .flags = CHILD_TIED});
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
		uint64_t now = mono_ms();
		const struct child_result *r =
		    child_wait(task->child, now < end_ms ? (uint32_t)(end_ms - now) : 0);

		if (r && r->status == 0)
			read_result(task);
		child_free(task->child);
		close(task->fd);
	}
	free(p->tasks);
	*p = (struct parallel){0};
}
