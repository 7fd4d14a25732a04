/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/file.h"
#include "base/pump.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>

static int a[2], b[2];
static struct pump pump;
static enum pump_result result;
static pthread_t thread;

static void *run(void *nothing)
{
	result = pump_run(&pump);
	close(a[1]);
	close(b[1]);
	return NULL;
}

/* Returns how much `a` has written when nothing more fits. */
static size_t start_and_fill(void)
{
	static const char chunk[4096];
	size_t sent = 0;
	ssize_t n;

	cr_assert(socketpair(AF_UNIX, SOCK_STREAM, 0, a) == 0 &&
		  socketpair(AF_UNIX, SOCK_STREAM, 0, b) == 0);
	pump.a.fd = a[1];
	pump.b.fd = b[1];
	setsockopt(b[1], SOL_SOCKET, SO_SNDBUF, &(int){1}, sizeof(int));
	cr_assert_eq(pthread_create(&thread, NULL, run, NULL), 0);
	while (poll(&(struct pollfd){.fd = a[0], .events = POLLOUT}, 1, 200) > 0 &&
	       (n = send(a[0], chunk, sizeof(chunk), MSG_NOSIGNAL)) > 0)
		sent += (size_t)n;
	return sent;
}

Test(pump, a_full_end_is_heard_and_gets_all_after_the_other_has_closed)
{
	size_t sent = start_and_fill(), got = 0;
	char byte;

	cr_assert(fd_write_all(b[0], "x", 1) && read(a[0], &byte, 1) == 1);
	close(a[0]);
	free(fd_load(b[0], SIZE_MAX, &got));
	cr_assert_eq(got, sent);
	cr_assert(pthread_join(thread, NULL) == 0 && result == PUMP_A_ENDED);
}

Test(pump, the_last_words_of_an_end_that_has_not_read_arrive)
{
	char byte;

	start_and_fill();
	cr_assert(fd_write_all(b[0], "x", 1) && close(b[0]) == 0);
	cr_assert_eq(read(a[0], &byte, 1), 1);
	cr_assert(pthread_join(thread, NULL) == 0 && result == PUMP_B_ENDED);
}

Test(pump, an_end_that_stalls_is_given_up)
{
	pump.stall_ms = 1;
	start_and_fill();
	cr_assert(pthread_join(thread, NULL) == 0 && result == PUMP_GIVEN_UP);
}
