/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The other host is a socket of the test on the loopback. */
#include "base/condition.h"
#include "clusterd/background/migration_paths.h"
#include "proto/message.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <poll.h>
#include <unistd.h>

static struct migration_path path;
static uint64_t now_us;
static unsigned port;

/* The socket refuses connections until it listens. */
static int bind_port(void)
{
	struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof(a);

	cr_assert_eq(bind(fd, (struct sockaddr *)&a, len), 0);
	cr_assert_eq(getsockname(fd, (struct sockaddr *)&a, &len), 0);
	port = ntohs(a.sin_port);
	return fd;
}

static bool is_lost_after(unsigned seconds, const char *address)
{
	_cleanup_message_ Hv__Conditions *raised = NULL;

	for (unsigned i = 0; i < seconds; i++) {
		now_us += HV_US_PER_S;
		migration_path_look(&path, "host2", address, port, now_us);
		if (path.connecting)
			poll(&(struct pollfd){.fd = path.fd, .events = POLLOUT}, 1, 10000);
	}
	raised = conditions_raised();
	return raised->n_items && strstr(raised->items[0]->text, "host2: 127.0.0.1");
}

Test(migration_paths, a_lasting_failure_is_a_condition_until_the_host_answers)
{
	int fd = bind_port();

	cr_assert_not(is_lost_after(7, "127.0.0.1"));
	cr_assert(is_lost_after(4, "127.0.0.1"));
	cr_assert_eq(listen(fd, 8), 0);
	cr_assert_not(is_lost_after(5, "127.0.0.1"));
	is_lost_after(1, NULL);
	close(fd);
}

Test(migration_paths, a_path_that_is_no_longer_used_is_no_condition)
{
	int fd = bind_port();

	cr_assert(is_lost_after(60, "127.0.0.1"));
	cr_assert_not(is_lost_after(1, NULL));
	close(fd);
}
