/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/keeper_call.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/frame_io.h"
#include "base/scope.h"
#include "proto/message.h"

#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#define PROGRAM "firewall-keeper"
#define IDLE_MS 5000   /* without an answer and without CPU time */
#define BUSY_MS 300000 /* the largest plan takes seconds, so this is an endless loop */
#define START_MS 20000
#define END_MS 2000
#define LOOK_MS 5

static int connect_to(const char *path)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
		return fd;
	closep(&fd);
	return -1;
}

bool keeper_listens(const char *socket)
{
	_cleanup_close_ int fd = connect_to(socket);

	return fd >= 0;
}

static bool is_readable(int fd, int ms)
{
	return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ms) > 0;
}

void keeper_forget(struct keeper *k)
{
	if (k->process >= 0)
		is_readable(k->process, END_MS);
	closep(&k->process);
	k->process = -1;
}

static uint64_t cpu_us(pid_t pid)
{
	struct timespec used;
	clockid_t clock;

	if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0)
		return 0;
	return (uint64_t)used.tv_sec * HV_US_PER_S + (uint64_t)used.tv_nsec / 1000;
}

static bool await_answer(int fd, pid_t pid)
{
	for (int waited_ms = 0; waited_ms < BUSY_MS; waited_ms += IDLE_MS) {
		const uint64_t before_us = cpu_us(pid);

		if (is_readable(fd, IDLE_MS))
			return true;
		if (cpu_us(pid) == before_us)
			break;
	}
	return false;
}

static atomic_bool has_started; /* a keeper */

/* An inherited keeper of an earlier release would leave out the rules that it does not know, also bans. */
static bool is_of_other_program(pid_t pid)
{
	_cleanup_free_ char *program = child_program(PROGRAM),
			    *path = hv_xasprintf("/proc/%d/exe", (int)pid);
	struct stat installed, running;

	return !has_started && stat(program, &installed) == 0 && stat(path, &running) == 0 &&
	       (installed.st_dev != running.st_dev || installed.st_ino != running.st_ino);
}

Hv__FilterReply *keeper_call(struct keeper *k, const Hv__FilterCall *call, char **ret_why)
{
	_cleanup_close_ int fd = connect_to(k->socket);
	Hv__FilterReply *reply = NULL;
	struct ucred peer = {0};
	socklen_t len = sizeof(peer);

	closep(&k->process);
	k->process = -1;
	if (fd < 0 || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0) {
		*ret_why = hv_xasprintf(PROGRAM " cannot be reached: %s", strerror(errno));
		return NULL;
	}
	k->process = pidfd_open(peer.pid, 0);
	if (!frame_send(fd, &call->base, FRAME_SEND_MS)) {
		*ret_why = hv_xstrdup(PROGRAM " has not taken the call");
	} else if (!await_answer(fd, peer.pid)) {
		*ret_why = hv_xstrdup(PROGRAM " does not answer");
		pidfd_send_signal(k->process, SIGKILL, NULL, 0);
	} else if (frame_receive(fd, &hv__filter_reply__descriptor, IDLE_MS, &reply) != HV_OK) {
		*ret_why = hv_xstrdup(PROGRAM " has ended without an answer");
	}
	if (reply)
		reply->outdated |= is_of_other_program(peer.pid);
	else
		keeper_forget(k);
	return reply;
}

/* Its own process group keeps it from a kill of hypervisord's. */
static char *start(const char *socket)
{
	_cleanup_free_ char *program = child_program(PROGRAM);
	const char *const *argv = OUTLIVING("--description=hvcluster: firewall", program, socket);
	_cleanup_child_ struct child *c = child_start(&(struct child_spec){
	    .argv = argv, .in = CHILD_NOTHING, .out = CHILD_NOTHING, .flags = CHILD_GROUP});
	const uint64_t end_ms = mono_ms() + START_MS;

	if (child_start_error(c))
		return hv_xasprintf("%s: %s", argv[0], strerror(child_start_error(c)));
	while (mono_ms() < end_ms) {
		const struct child_result *ended = child_wait(c, LOOK_MS);

		if (keeper_listens(socket)) {
			child_detach(steal_ptr(c));
			return NULL;
		}
		if (ended && !ended->status)
			return hv_xstrdup("the former " PROGRAM " has not ended");
		if (ended)
			return hv_xasprintf(PROGRAM " has ended with status %d", ended->status);
	}
	return hv_xstrdup(PROGRAM " does not start");
}

Hv__FilterReply *keeper_provide(struct keeper *k, char **ret_why)
{
	Hv__FilterCall look = HV__FILTER_CALL__INIT, end = HV__FILTER_CALL__INIT;
	_cleanup_free_ char *why = NULL;
	_cleanup_message_ Hv__FilterReply *reply = keeper_call(k, &look, &why);

	/* With an error the plain table may be missing, and the owned one would end with the keeper. */
	if (reply && (!reply->outdated || *reply->error))
		return steal_ptr(reply);
	if (reply) {
		end.ends = true;
		message_freep(&reply);
		reply = keeper_call(k, &end, &why);
		keeper_forget(k);
	}
	has_started = true;
	*ret_why = start(k->socket);
	return *ret_why ? NULL : keeper_call(k, &look, ret_why);
}
