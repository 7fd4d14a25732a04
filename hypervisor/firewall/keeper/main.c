/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewall-keeper loads the rules that hypervisord plans, and holds the owned tables. It is a program of
 * its own because it must outlive hypervisord, and because libnftables' licence does not suit OpenSSL's.
 */
#include "base/file.h"
#include "base/frame_io.h"
#include "base/unix_listen.h"
#include "hypervisor/firewall/keeper/crowding.h"
#include "hypervisor/firewall/keeper/tables.h"
#include "proto/message.h"

#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/socket.h>

#define CALL_MS 5000
#define RETRY_MS 5000
#define REST_MS 200 /* after a look at the tables, in case another program fights over them */

static bool has_plan, found_nothing;

static bool is_outdated(void)
{
	struct stat own;

	return stat("/proc/self/exe", &own) == 0 && own.st_nlink == 0;
}

/* Returns whether the keeper goes on. */
static bool answer(int listener)
{
	_cleanup_close_ int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	_cleanup_message_ Hv__FilterReply *reply = MESSAGE_NEW(filter_reply);
	_cleanup_message_ Hv__FilterCall *call = NULL;
	_cleanup_free_ char *failure = NULL;

	if (fd < 0 || frame_receive(fd, &hv__filter_call__descriptor, CALL_MS, &call) != HV_OK)
		return true;
	failure = call->plan ? tables_load(call->plan) : tables_mend();
	has_plan |= call->plan && !failure;
	message_set(&reply->error, failure ? failure : "");
	reply->has_plan = has_plan;
	reply->found_nothing = found_nothing;
	reply->outdated = is_outdated();
	reply->counts = call->counts ? tables_count() : NULL;
	crowding_report(reply);
	frame_send(fd, &reply->base, CALL_MS);
	return failure || !(call->ends || (has_plan && tables_are_empty()));
}

static void serve(int listener, int events)
{
	struct pollfd fds[] = {{listener, .events = POLLIN}, {events, .events = POLLIN}};

	do {
		poll(fds, ARRAY_SIZE(fds), RETRY_MS);
		if (!fds[0].revents) {
			free(tables_mend());
			poll(fds, 1, REST_MS);
		}
	} while (!fds[0].revents || answer(listener));
}

static int fail(const char *what, const char *name)
{
	fprintf(stderr, "firewall-keeper: cannot %s %s: %m\n", what, name);
	return 1;
}

int main(int argc, char **argv)
{
	_cleanup_free_ char *lock_path = NULL;
	int lock, events, listener;

	if (argc != 2 || *argv[1] != '/') {
		fprintf(stderr, "usage: firewall-keeper SOCKET   (hypervisord starts it)\n");
		return 2;
	}
	setsid();
	signal(SIGPIPE, SIG_IGN);
	lock_path = hv_xasprintf("%s.lock", argv[1]);
	lock = open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (lock < 0 || flock(lock, LOCK_EX | LOCK_NB) != 0)
		return errno == EWOULDBLOCK ? 0 : fail("lock", lock_path);
	events = tables_open();
	if (events < 0)
		return fail("use", "nftables");
	found_nothing = !tables_found();
	listener = unix_listen(argv[1], SOCK_NONBLOCK);
	if (listener < 0)
		return fail("listen on", argv[1]);
	serve(listener, events);
	return 0;
}
