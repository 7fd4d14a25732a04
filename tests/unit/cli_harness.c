/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/cli_harness.h"

#include "base/client_qb.h"
#include "base/clock.h"
#include "cli/cli.h"
#include "proto/query_kind.h"
#include "proto/wire.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <qb/qbipcs.h>
#include <qb/qbloop.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static qb_loop_t *loop;
static qb_ipcs_service_t *service;
static char name[64];
static const struct server *script;
static struct run run;
static int open_pipes;
static struct sockaddr_un address;
static int sockets[256]; /* the listener and its connections */
static size_t n_sockets;
static int attached = -1;
static bool is_drain;

/* ---------------------------------------------------------------- libqb's loop, without its
 * argument */

static int32_t job_add(enum qb_loop_priority p, void *data, qb_loop_job_dispatch_fn fn)
{
	return qb_loop_job_add(loop, p, data, fn);
}

static int32_t poll_add(enum qb_loop_priority p, int32_t fd, int32_t events, void *data,
			qb_ipcs_dispatch_fn_t fn)
{
	return qb_loop_poll_add(loop, p, fd, events, data, fn);
}

static int32_t poll_mod(enum qb_loop_priority p, int32_t fd, int32_t events, void *data,
			qb_ipcs_dispatch_fn_t fn)
{
	return qb_loop_poll_mod(loop, p, fd, events, data, fn);
}

static int32_t poll_del(int32_t fd)
{
	return qb_loop_poll_del(loop, fd);
}

/* ---------------------------------------------------------------- the server */

static void server_start(void *data);

static int32_t on_accept(qb_ipcs_connection_t *c, uid_t uid, gid_t gid)
{
	return -script->refuse;
}

static void on_created(qb_ipcs_connection_t *c)
{
	run.connections++;
}

static int32_t on_closed(qb_ipcs_connection_t *c)
{
	return 0;
}

static void on_destroyed(qb_ipcs_connection_t *c)
{
}

static void server_stop(void *data)
{
	qb_loop_timer_handle timer;

	if (service)
		qb_ipcs_destroy(service); /* ends the connections, too */
	service = NULL;
	while (n_sockets) {
		qb_loop_poll_del(loop, sockets[--n_sockets]);
		close(sockets[n_sockets]);
	}
	unlink(address.sun_path);
	if (data)
		qb_loop_timer_add(loop, QB_LOOP_MED, (uint64_t)script->back_ms * 1000000, NULL,
				  server_start, &timer);
}

static size_t pack_response(const Hv__ControlResponse *response, enum server_act act,
			    uint8_t *frame)
{
	size_t n = hv__control_response__get_packed_size(response), total = WIRE_HEADER_LEN + n;

	cr_assert_leq(total, HV_IPC_MAX);
	hv__control_response__pack(response, frame + WIRE_HEADER_LEN);
	wire_header_put(frame, frame + WIRE_HEADER_LEN, n);
	if (act == SERVER_GARBLE)
		memset(frame, 'x', total);
	return act == SERVER_SHORT ? total - (n / 2 + 1) : total;
}

static bool is_check_of_definition(const Hv__QueryRequest *query)
{
	Hv__CanRunQuery *needs =
	    query->kind == HV_QUERY_CAN_RUN
		? hv__can_run_query__unpack(NULL, query->body.len, query->body.data)
		: NULL;
	bool only = needs && needs->definition_only;

	if (needs)
		hv__can_run_query__free_unpacked(needs, NULL);
	return only;
}

/* The VMs of these tests have no files, so there is nothing to check before an add or a start. */
static bool is_check_of_files(const Hv__ControlRequest *request)
{
	return request->body_case == HV__CONTROL_REQUEST__BODY_QUERY &&
	       (request->query->kind == HV_QUERY_ADD_CHECK ||
		is_check_of_definition(request->query) ||
		request->query->kind == HV_QUERY_CAN_START ||
		request->query->kind == HV_QUERY_START_CHECK);
}

/* Returns the length of the answer; 0: there is none. */
static size_t serve(const uint8_t *frame, size_t size, uint8_t ret_answer[HV_IPC_MAX])
{
	Hv__ControlResponse response = HV__CONTROL_RESPONSE__INIT;
	Hv__ControlRequest *request;
	const uint8_t *payload;
	qb_loop_timer_handle timer;
	enum server_act act;
	size_t len, answer_len = 0;

	cr_assert(wire_frame_open(frame, size, &payload, &len));
	request = hv__control_request__unpack(NULL, len, payload);
	cr_assert(request);
	cr_assert_eq(request->version, HV_IPC_VERSION);
	response.node = (char *)"host1";
	/* Nor is there a trash, which a drain would first ask for. */
	if ((!script->checks_files && is_check_of_files(request)) ||
	    (is_drain && request->body_case == HV__CONTROL_REQUEST__BODY_SETTINGS))
		response.rc = HV_NOT_FOUND;
	act = response.rc ? SERVER_ANSWER : script->answer(request, ++run.requests, &response);
	if (act == SERVER_DIE)
		qb_loop_timer_add(loop, QB_LOOP_MED, 0, &response, server_stop, &timer);
	else if (act != SERVER_SILENCE)
		answer_len = pack_response(&response, act, ret_answer);
	hv__control_request__free_unpacked(request, NULL);
	return answer_len;
}

static int32_t on_message(qb_ipcs_connection_t *c, void *data, size_t size)
{
	static struct {
		struct qb_ipc_response_header header;
		uint8_t frame[HV_IPC_MAX];
	} answer = {.header.id = CLIENT_QB_RESPONSE};
	const size_t head = sizeof(struct qb_ipc_request_header);
	size_t len = serve((uint8_t *)data + head, size - head, answer.frame);

	answer.header.size = (int32_t)(sizeof(answer.header) + len);
	if (len)
		cr_assert_gt(qb_ipcs_response_send(c, &answer, (size_t)answer.header.size), 0);
	return 0;
}

void server_attach(int fd)
{
	attached = fd;
}

static void send_answer(int fd, uint8_t *frame, size_t len)
{
	union ipc_attachment attachment = {.header = {.cmsg_len = CMSG_LEN(sizeof(int)),
						      .cmsg_level = SOL_SOCKET,
						      .cmsg_type = SCM_RIGHTS}};
	struct iovec data = {frame, len};
	struct msghdr packet = {.msg_iov = &data, .msg_iovlen = 1};

	if (attached >= 0) {
		memcpy(CMSG_DATA(&attachment.header), &attached, sizeof(int));
		packet.msg_control = &attachment;
		packet.msg_controllen = sizeof(attachment);
	}
	sendmsg(fd, &packet, MSG_NOSIGNAL);
	if (attached >= 0)
		close(attached);
	attached = -1;
}

static int32_t on_packet(int32_t fd, int32_t events, void *data)
{
	static uint8_t frame[HV_IPC_MAX];
	ssize_t n = recv(fd, frame, sizeof(frame), 0);
	size_t len = n > 0 ? serve(frame, (size_t)n, frame) : 0;

	if (n <= 0)
		qb_loop_poll_del(loop, fd);
	if (len)
		send_answer(fd, frame, len);
	return 0;
}

static void watch(int fd, qb_loop_poll_dispatch_fn fn)
{
	cr_assert(fd >= 0 && n_sockets < ARRAY_SIZE(sockets));
	sockets[n_sockets++] = fd;
	qb_loop_poll_add(loop, QB_LOOP_MED, fd, POLLIN, NULL, fn);
}

static int32_t on_connect(int32_t listener, int32_t events, void *data)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

	watch(fd, on_packet);
	send(fd, &(uint8_t){script->refuse ? IPC_FULL : IPC_READY}, 1, MSG_NOSIGNAL);
	run.connections += !script->refuse;
	return 0;
}

static void libqb_start(void)
{
	static struct qb_ipcs_service_handlers handlers = {
	    .connection_accept = on_accept,
	    .connection_created = on_created,
	    .msg_process = on_message,
	    .connection_closed = on_closed,
	    .connection_destroyed = on_destroyed,
	};
	static struct qb_ipcs_poll_handlers polls = {
	    .job_add = job_add,
	    .dispatch_add = poll_add,
	    .dispatch_mod = poll_mod,
	    .dispatch_del = poll_del,
	};

	service = qb_ipcs_create(basename(name), 0, QB_IPC_SOCKET, &handlers);
	cr_assert(service);
	qb_ipcs_poll_handlers_set(service, &polls);
	qb_ipcs_enforce_buffer_size(service, HV_IPC_MAX);
	cr_assert_eq(qb_ipcs_run(service), 0);
}

static void server_start(void *data)
{
	int fd;

	if (script->libqb) {
		libqb_start();
		return;
	}
	fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	cr_assert(bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
		  listen(fd, 8) == 0);
	watch(fd, on_connect);
}

/* ---------------------------------------------------------------- the program */

static size_t split(char *line, char **argv, size_t max)
{
	size_t n = 0;

	for (char *save, *word = strtok_r(line, " ", &save); word && n < max;
	     word = strtok_r(NULL, " ", &save))
		argv[n++] = word;
	argv[n] = NULL;
	return n;
}

static int run_program(const char *line, FILE *const *streams)
{
	_cleanup_free_ char *copy = hv_xstrdup(line);
	char *argv[64];
	size_t n = split(copy, argv, 63);

	return cli_main((int)n, argv, name, streams[0], streams[1], streams[2]);
}

/* `others`: the parent's ends of the pipes, or the end of the input would never come. Begins when
 * `go` can be read. */
static _noreturn_ void child(const char *line, int (*fn)(const char *service, FILE *out),
			     const int *ends, const int *others, int go)
{
	FILE *streams[3] = {fdopen(ends[0], "r"), fdopen(ends[1], "w"), fdopen(ends[2], "w")};
	int status;

	for (int i = 0; i < 4; i++)
		close(others[i]);
	if (read(go, &status, 1) != 1)
		_exit(99);
	alarm(25);
	unsetenv("LANG");
	unsetenv("LC_ALL");
	unsetenv("LC_CTYPE");
	setenv("TZ", "UTC", 1);
	dup2(ends[2], STDERR_FILENO);
	status = line ? run_program(line, streams) : fn(name, streams[1]);
	for (int i = 0; i < 3; i++)
		fflush(streams[i]);
	_exit(status);
}

static int32_t on_output(int32_t fd, int32_t events, void *data)
{
	char *text = data;
	size_t len = strlen(text);
	char more[4096];
	ssize_t n = read(fd, more, sizeof(more));

	if (n > 0) { /* what does not fit is read, and forgotten */
		size_t room = RUN_MAX - 1 - len;

		memcpy(text + len, more, (size_t)n < room ? (size_t)n : room);
		return 0;
	}
	qb_loop_poll_del(loop, fd);
	close(fd);
	if (--open_pipes == 0)
		qb_loop_stop(loop);
	return 0;
}

static void fill(int fd, const char *text)
{
	if (text)
		cr_assert_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
	close(fd);
}

static struct run *run_child(const struct server *server, const char *line,
			     int (*fn)(const char *service, FILE *out))
{
	uint64_t began = mono_ms();
	int in[2], out[2], err[2], go[2], status;
	pid_t pid;

	memset(&run, 0, sizeof(run));
	script = server;
	is_drain = line && (strstr(line, " host drain ") || strstr(line, " node drain "));
	snprintf(name, sizeof(name), "/tmp/hvcluster-test-%d-%llu", (int)getpid(),
		 (unsigned long long)began);
	address = ipc_address(name, geteuid() == 0 ? IPC_ROOT : IPC_USERS);
	loop = qb_loop_create();
	cr_assert(pipe2(in, O_CLOEXEC) == 0 && pipe2(out, O_CLOEXEC) == 0 &&
		  pipe2(err, O_CLOEXEC) == 0 && pipe2(go, O_CLOEXEC) == 0);
	/* Before there is a service: its socket must be the server's alone, so that it can end. */
	pid = fork();
	cr_assert(pid >= 0);
	run.pid = pid;
	if (pid == 0)
		child(line, fn, (int[]){in[0], out[1], err[1]},
		      (int[]){in[1], out[0], err[0], go[1]}, go[0]);
	close(in[0]);
	close(out[1]);
	close(err[1]);
	close(go[0]);
	fill(in[1], server->in);
	if (server->uid)
		cr_assert_eq(setresuid(server->uid, server->uid, server->uid), 0);
	if (server->answer)
		server_start(NULL);
	fill(go[1], "!");
	open_pipes = 2;
	qb_loop_poll_add(loop, QB_LOOP_MED, out[0], POLLIN, run.out, on_output);
	qb_loop_poll_add(loop, QB_LOOP_MED, err[0], POLLIN, run.err, on_output);
	qb_loop_run(loop);
	server_stop(NULL);
	qb_loop_destroy(loop);
	cr_assert_eq(waitpid(pid, &status, 0), pid);
	run.status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	run.took_ms = (long)(mono_ms() - began);
	return &run;
}

struct run *cli_run(const struct server *server, const char *line)
{
	return run_child(server, line, NULL);
}

struct run *run_in_child(const struct server *server, int (*fn)(const char *service, FILE *out))
{
	return run_child(server, NULL, fn);
}

void server_interrupt(void)
{
	kill(run.pid, SIGINT);
}

void must_have(const char *in, const char *text)
{
	cr_assert(strstr(in, text), "'%s' is not in:\n%s", text, in);
}

void must_lack(const char *in, const char *text)
{
	cr_assert(!strstr(in, text), "'%s' is in:\n%s", text, in);
}
