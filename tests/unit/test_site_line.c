/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The line between two sites: tokens, addresses, places for callers, and the stream over loopback. */
#include "setup/address.h"
#include "setup/site/callers.h"
#include "setup/site/dial.h"
#include "setup/site/stream.h"
#include "setup/token.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/frame_io.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <poll.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static char *why;

Test(site_line, each_kind_of_token_is_told_from_the_other)
{
	struct token t, again;
	_cleanup_free_ char *join = NULL, *site = NULL;

	cr_assert(token_new(&t));
	snprintf(t.address[t.n_addresses++], sizeof(t.address[0]), "gate.example:15421");
	join = token_write(&t);
	t.for_site = true;
	site = token_write(&t);
	cr_assert_eq(token_read_for_site(site, &again, &why), HV_OK, "%s", why);
	cr_assert_arr_eq(again.secret, t.secret, sizeof(t.secret));
	cr_assert_str_eq(again.address[0], t.address[0]);
	cr_assert_eq(token_read(site, &again, &why), HV_BAD_INPUT);
	cr_assert(strstr(why, "hvcluster site pair"));
	free(why);
	cr_assert_eq(token_read_for_site(join, &again, &why), HV_BAD_INPUT);
	cr_assert(strstr(why, "hvcluster join"));
}

Test(site_line, addresses)
{
	static const char *const good[] = {"gate",	  "192.0.2.1",	   "gate.example:1",
					   "2001:db8::1", "[2001:db8::1]", "[::1]:15421"};
	static const char *const bad[] = {"",	    ":5421", "gate:",	 "gate:0", "gate:65536",
					  "a b",    "-x",    "[gate]:1", "[::1]:", "[::1",
					  "[::1]1", "[]",    "gate:1:2"};

	for (size_t i = 0; i < ARRAY_SIZE(good); i++)
		cr_assert(site_address_valid(good[i]), "%s", good[i]);
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		cr_assert_not(site_address_valid(bad[i]), "%s", bad[i]);
}

/* ---- callers */

static struct site_callers callers = {.max = SITE_CALLERS_MAX, .strangers_max = SITE_STRANGERS_MAX};
static pid_t last_pid, evicted;

static struct site_caller *call(const char *address)
{
	struct site_caller *c;
	struct in6_addr from;

	cr_assert_eq(inet_pton(AF_INET6, address, &from), 1);
	c = site_callers_admit(&callers, &from, &evicted);
	if (c)
		c->pid = ++last_pid;
	return c;
}

Test(site_line, a_flood_of_strangers_keeps_no_other_address_out)
{
	struct site_caller *paired;

	for (unsigned i = 0; i < 100; i++) {
		_cleanup_free_ char *address = hv_xasprintf("2001:db8::%x", i);

		cr_assert_eq(call(address) != NULL, i < SITE_STRANGERS_MAX);
	}
	paired = call("::ffff:192.0.2.1");
	cr_assert(paired);
	cr_assert_eq(evicted, 1, "the oldest of the flood");
	site_callers_ended(&callers, evicted);
	for (unsigned i = 0; i < 100; i++)
		call("2001:db8::1");
	cr_assert_not(paired->evicted);
	paired->known = true;
	for (unsigned i = 0; i < 100; i++) {
		_cleanup_free_ char *address = hv_xasprintf("2001:db8:%x::1", i + 1);

		cr_assert(call(address));
	}
	cr_assert_not(paired->evicted);
}

Test(site_line, known_callers_are_bounded)
{
	for (unsigned i = 0; i < SITE_CALLERS_MAX; i++)
		call("::ffff:192.0.2.1")->known = true;
	cr_assert_null(call("::ffff:192.0.2.2"));
	site_callers_ended(&callers, 7);
	cr_assert(call("::ffff:192.0.2.2"));
	cr_assert_eq(evicted, 0);
}

/* ---- the stream */

static void give_certificate(const char *root)
{
	_cleanup_free_ char *ca = hv_xasprintf("%s" PKI_DIR, root);
	_cleanup_free_ char *from = hv_xasprintf("%s/host1", ca);

	cr_assert_eq(pki_make_ca(ca, "lab", 10, pki_now_s(), &why), HV_OK, "%s", why);
	cr_assert_eq(pki_issue(ca, "host1", NULL, 0, 10, pki_now_s(), &why), HV_OK, "%s", why);
	cr_assert_eq(pki_install(from, root, "host1", pki_now_s(), &why), HV_OK, "%s", why);
}

/* Returns the socket that leads into this end of the line. `other` is not for the new process. */
static int start_end(int line, bool client, const char *root, int other)
{
	struct join_wire *w;
	int ends[2];

	cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	if (fork() == 0) {
		alarm(60);
		close(ends[0]);
		close(other);
		if (join_wire_open(line, client, root, 30000, &w, &why) != HV_OK)
			_exit(1);
		site_stream(w, ends[1], NULL, NULL);
		join_wire_close(w);
		_exit(0);
	}
	close(ends[1]);
	close(line);
	return ends[0];
}

static void open_line(const char *root, int ret[2])
{
	struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int listening = socket(AF_INET, SOCK_STREAM, 0), near = socket(AF_INET, SOCK_STREAM, 0),
	    far;

	cr_assert(bind(listening, (struct sockaddr *)&a, sizeof(a)) == 0 && !listen(listening, 1));
	cr_assert(!getsockname(listening, (struct sockaddr *)&a, &(socklen_t){sizeof(a)}));
	cr_assert(!connect(near, (struct sockaddr *)&a, sizeof(a)));
	far = accept(listening, NULL, NULL);
	close(listening);
	ret[0] = start_end(near, true, root, far);
	ret[1] = start_end(far, false, root, ret[0]);
}

#define PERIOD 65521 /* a prime, so that a lost or repeated record shifts the pattern */
static uint8_t pattern[4 * PERIOD];

/* Both ends write `bytes` at once, and check what they read. */
static void exchange(const int fds[2], size_t bytes)
{
	static uint8_t got[3 * PERIOD];
	size_t sent[2] = {0}, received[2] = {0};

	while (received[0] < bytes || received[1] < bytes) {
		struct pollfd p[2];

		for (int i = 0; i < 2; i++)
			p[i] = (struct pollfd){fds[i], POLLIN | (sent[i] < bytes ? POLLOUT : 0), 0};
		hv_assert(poll(p, 2, 30000) > 0);
		for (int i = 0; i < 2; i++) {
			size_t len = bytes - sent[i] < sizeof(got) ? bytes - sent[i] : sizeof(got);
			ssize_t n = send(fds[i], pattern + sent[i] % PERIOD, len, MSG_DONTWAIT);

			sent[i] += n > 0 ? (size_t)n : 0;
			n = recv(fds[i], got, sizeof(got), MSG_DONTWAIT);
			hv_assert(n < 0 || (n > 0 && !memcmp(got, pattern + received[i] % PERIOD,
							     (size_t)n)));
			received[i] += n > 0 ? (size_t)n : 0;
		}
	}
}

Test(site_line, the_stream_changes_no_byte_and_delivers_the_last_words, .timeout = 120)
{
	char root[] = "/tmp/hv-site-XXXXXX", last[16] = "";
	int fds[2], status;

	for (size_t i = 0; i < sizeof(pattern); i++)
		pattern[i] = (uint8_t)((i % PERIOD) * 2654435761U >> 13);
	cr_assert(mkdtemp(root));
	give_certificate(root);
	open_line(root, fds);
	exchange(fds, 64 << 20);
	child_run(&(struct child_spec){.argv = (const char *const[]){"rm", "-r", root, NULL}});

	/* The keeper refuses, and ends while the line towards it is full. */
	while (socket_send(fds[0], pattern, sizeof(pattern), 500))
		;
	cr_assert(socket_send(fds[1], "full", 4, 5000));
	close(fds[1]);
	cr_assert_eq(read(fds[0], last, sizeof(last)), 4);
	cr_assert_str_eq(last, "full");
	for (int i = 0; i < 2; i++)
		cr_assert(wait(&status) > 0 && status == 0);
}
