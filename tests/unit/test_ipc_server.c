/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The control socket with real connections: the server and its clients take turns in one process. */
#include "clusterd/requests/ipc_server.h"
#include "proto/ipc.h"
#include "proto/wire.h"

#include <criterion/criterion.h>
#include <grp.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char folder[] = "/tmp/hvtest-XXXXXX", name[64];
static qb_loop_t *loop;
static struct ipc_server *server;
static struct {
	unsigned requests, gone;
	const struct peer *peer;
} seen;
static bool silent;
static uint8_t frame[HV_IPC_MAX + 1];

static void on_request(void *user, uint64_t client, const struct peer *peer, const uint8_t *payload,
		       size_t len)
{
	seen.requests++;
	seen.peer = peer;
	if (!silent)
		ipc_server_reply(server, client, payload, len);
}

static void on_malformed(void *user, uint64_t client, enum hv_rc rc, const char *why)
{
	ipc_server_reply(server, client, &(uint8_t){rc}, 1);
}

static void on_gone(void *user, uint64_t client)
{
	seen.gone++;
}

static const struct ipc_server_ops ops = {on_request, on_malformed, on_gone};

static void begin(void)
{
	char *why = NULL;

	cr_assert(mkdtemp(folder) && chmod(folder, 0755) == 0);
	snprintf(name, sizeof(name), "%s/control", folder);
	loop = qb_loop_create();
	server = ipc_server_new(loop, name, &ops, NULL, &why);
	cr_assert(server, "%s", why);
}

static void end(void)
{
	_cleanup_free_ char *lock = hv_xasprintf("%s.lock", name);

	ipc_server_free(server);
	qb_loop_destroy(loop);
	unlink(lock);
	rmdir(folder);
}

TestSuite(ipc_server, .init = begin, .fini = end, .timeout = 120);

static void stop(void *user)
{
	qb_loop_stop(loop);
}

static void turn(void)
{
	qb_loop_timer_add(loop, QB_LOOP_LOW, 1000000, NULL, stop, NULL);
	qb_loop_run(loop);
}

static size_t receive(int fd)
{
	ssize_t n;

	while (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) == 0)
		turn();
	n = recv(fd, frame, sizeof(frame), 0);
	cr_assert_gt(n, 0);
	return (size_t)n;
}

static void need_root(void)
{
	if (geteuid() != 0)
		cr_skip_test("root is needed to be several users");
}

/* -1: refused. */
static int connect_to(bool root_socket, uid_t uid)
{
	struct sockaddr_un address = ipc_address(name, root_socket ? IPC_ROOT : IPC_USERS);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0), rc;

	cr_assert_eq(seteuid(uid), 0);
	rc = connect(fd, (struct sockaddr *)&address, sizeof(address));
	cr_assert_eq(seteuid(getuid()), 0);
	if (rc == 0 && receive(fd) == 1 && frame[0] == IPC_READY)
		return fd;
	close(fd);
	return -1;
}

static int connect_as(uid_t uid)
{
	return connect_to(uid == 0, uid);
}

/* Sends the first `sent` bytes of a frame of `len` bytes, whose payload is zeros. */
static bool send_frame(int fd, size_t len, size_t sent)
{
	memset(frame, 0, len);
	wire_header_put(frame, frame + WIRE_HEADER_LEN, len - WIRE_HEADER_LEN);
	return send(fd, frame, sent, MSG_NOSIGNAL) == (ssize_t)sent;
}

static enum hv_rc exchange(int fd, size_t len, size_t sent)
{
	const uint8_t *payload;

	cr_assert(send_frame(fd, len, sent));
	cr_assert(wire_frame_open(frame, receive(fd), &payload, &len));
	return (enum hv_rc)payload[0];
}

Test(ipc_server, only_whole_frames_are_requests)
{
	int fd = connect_as(getuid());

	cr_assert_eq(exchange(fd, 100, 100), HV_OK);
	cr_assert_eq(exchange(fd, 100, 97), HV_BAD_INPUT, "the rest is still in the buffer");
	cr_assert_eq(exchange(fd, 100, WIRE_HEADER_LEN), HV_BAD_INPUT);
	cr_assert_eq(exchange(fd, 100, 1), HV_BAD_INPUT);
	cr_assert_eq(exchange(fd, HV_IPC_MAX + 1, HV_IPC_MAX + 1), HV_TOO_LARGE);
	cr_assert_eq(send(fd, "this is no frame at all", 23, 0), 23);
	receive(fd);
	cr_assert_eq(frame[WIRE_HEADER_LEN], HV_BAD_INPUT);
	cr_assert_eq(exchange(fd, 100, 100), HV_OK);
	cr_assert_eq(seen.requests, 2);
}

Test(ipc_server, large_requests_are_for_root)
{
	const size_t large = IPC_SERVER_UNPRIVILEGED_BYTES + 1;

	need_root();
	cr_assert_eq(exchange(connect_as(0), HV_IPC_MAX, HV_IPC_MAX), HV_OK);
	cr_assert_eq(exchange(connect_as(5000), large, large), HV_NOT_PERMITTED);
}

Test(ipc_server, the_kernel_tells_user_and_groups)
{
	need_root();
	cr_assert(setgroups(2, (gid_t[]){6001, 6002}) == 0 && setegid(6000) == 0);
	cr_assert_eq(exchange(connect_as(5000), 100, 100), HV_OK);
	cr_assert_eq(setegid(0), 0);
	cr_assert_eq(seen.peer->uid, 5000);
	cr_assert_eq(seen.peer->n_groups, 3);
	for (gid_t gid = 6000; gid <= 6002; gid++)
		cr_assert(peer_in_group(seen.peer, gid));
}

Test(ipc_server, other_users_cannot_use_up_the_connections_of_root)
{
	uid_t uid = 5000;

	need_root();
	cr_assert_lt(connect_to(true, uid), 0);
	for (; ipc_server_clients(server) < IPC_SERVER_MAX_UNPRIVILEGED; uid++) {
		for (int i = 0; i < IPC_SERVER_MAX_PER_USER; i++)
			cr_assert_geq(connect_as(uid), 0);
		cr_assert_lt(connect_as(uid), 0);
	}
	cr_assert_lt(connect_as(uid), 0);
	for (int i = 0; i < IPC_SERVER_MAX_CLIENTS; i++)
		cr_assert_eq(exchange(connect_as(0), 100, 100), HV_OK);
	cr_assert_lt(connect_as(0), 0);
}

Test(ipc_server, a_client_may_end_before_its_answer)
{
	int fd = connect_as(getuid());

	cr_assert(send_frame(fd, 100, 100));
	close(fd);
	while (!seen.gone)
		turn();
	cr_assert_eq(seen.requests, 1);
}

Test(ipc_server, a_second_request_before_the_answer_ends_the_connection)
{
	int fd = connect_as(getuid());

	silent = true;
	cr_assert(send_frame(fd, 100, 100) && send_frame(fd, 100, 100));
	while (!seen.gone)
		turn();
	cr_assert_eq(seen.requests, 1);
}

Test(ipc_server, a_client_that_reads_no_answers_is_disconnected)
{
	int fd = connect_as(getuid());

	while (!seen.gone) {
		send_frame(fd, 4000, 4000);
		turn();
	}
	cr_assert_eq(exchange(connect_as(getuid()), 100, 100), HV_OK);
}

Test(ipc_server, a_second_server_leaves_the_sockets_alone)
{
	_cleanup_free_ char *why = NULL;

	cr_assert_null(ipc_server_new(loop, name, &ops, NULL, &why));
	cr_assert(strstr(why, "another clusterd"), "%s", why);
	cr_assert_eq(exchange(connect_as(getuid()), 100, 100), HV_OK);
}
