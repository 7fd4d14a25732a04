/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cli_backup_hosts.h - the commands for backups against the real brain and views, and three hosts
 * whose answers to queries a test gives.
 */
#ifndef HV_TESTS_UNIT_CLI_BACKUP_HOSTS_H
#define HV_TESTS_UNIT_CLI_BACKUP_HOSTS_H

#include "base/frame_io.h"
#include "proto/query_kind.h"
#include "resource/state/backup.h"
#include "tests/unit/world_server.h"

#include <sys/socket.h>
#include <unistd.h>

/* Returns the reply's body, on the heap; or NULL, and sets *rc. */
typedef void *host_fn(unsigned host, uint32_t kind, const Hv__BackupQuery *query, enum hv_rc *rc);

static host_fn *hosts_answer;
static void *(*hosts_remains)(const char *node, const Hv__QueryRequest *request); /* may be NULL */
static void *(*hosts_records)(const char *node);				  /* may be NULL */
static void (*hosts_stream)(int fd); /* writes what follows the reply to a QUERY_STREAM kind */
static Hv__Command *last_command;    /* also a task, which the brain does not get */
static Hv__Command *tried_task;	     /* the latest; no trial gets it either */
static const char *silent_target;    /* whose list never comes */
static int slow_fd = -1;	     /* with `slow_target`: that list comes after the next */
static bool slow_target;
static const char *typed_input;
static unsigned busy_tasks;	 /* so many tasks are refused first */
static enum hv_rc files_checked; /* the answer to an ADD_CHECK */
static const char *blind_host;	 /* lacks each file that it is asked for */

static inline void *can_run_on(const char *node)
{
	Hv__CanRunAnswer *answer = MESSAGE_NEW(can_run_answer);

	if (blind_host && strcmp(node, blind_host) == 0) {
		MESSAGE_APPEND(answer, obstacles, MESSAGE_NEW(obstacle));
		message_set(&answer->obstacles[0]->kind, "file");
	}
	return answer;
}

/* NULL: the query is of another kind. */
static inline void *searched_on(const char *node, uint32_t kind)
{
	if (kind == HV_QUERY_VM_RECORDS)
		return hosts_records ? hosts_records(node) : MESSAGE_NEW(found_records);
	if (kind == HV_QUERY_TRASH_SEARCH)
		return MESSAGE_NEW(trash_list);
	return kind == HV_QUERY_LUNS ? MESSAGE_NEW(host_luns) : NULL;
}

static inline void send_reply(int fd, const char *node, const Hv__QueryRequest *request)
{
	ProtobufCMessage *found = searched_on(node, request->kind);
	_cleanup_message_ Hv__BackupQuery *query =
	    found || request->kind < HV_QUERY_BACKUP_TARGET || request->kind == HV_QUERY_REMAINS
		? NULL
		: message_unpack(&hv__backup_query__descriptor, request->body);
	enum hv_rc rc = request->kind == HV_QUERY_ADD_CHECK ? files_checked : HV_OK;
	_cleanup_message_ ProtobufCMessage *body =
	    found   ? found
	    : query ? hosts_answer((unsigned)(node[4] - '0'), request->kind, query, &rc)
	    : request->kind == HV_QUERY_REMAINS ? hosts_remains(node, request)
						: can_run_on(node);
	_cleanup_message_ Hv__QueryReply *reply = MESSAGE_NEW(query_reply);

	reply->node = hv_xstrdup(node);
	reply->rc = rc;
	reply->text = hv_xasprintf("%s says %s", node, hv_rc_name(rc));
	if (body)
		reply->body = message_pack(body);
	cr_assert(frame_send(fd, &reply->base, 1000));
}

static inline bool stays_silent(const Hv__QueryRequest *request)
{
	return slow_fd < 0 && silent_target && request->kind == HV_QUERY_BACKUP_LIST &&
	       memmem(request->body.data, request->body.len, silent_target, strlen(silent_target));
}

static inline enum server_act answer_query(const Hv__QueryRequest *request,
					   Hv__ControlResponse *ret)
{
	static char *nodes[] = {S("host1"), S("host2"), S("host3")};
	static Hv__QueryResponse body = HV__QUERY_RESPONSE__INIT;
	int ends[2];

	if ((request->kind == HV_QUERY_REMAINS && !hosts_remains) ||
	    (request->kind != HV_QUERY_CAN_RUN && request->kind != HV_QUERY_ADD_CHECK &&
	     request->kind != HV_QUERY_MOVE_CHECK && request->kind < HV_QUERY_BACKUP_TARGET)) {
		ret->rc = HV_FAILED; /* statistics and sizes, which views can do without */
		return SERVER_ANSWER;
	}
	cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	body.nodes = nodes;
	body.n_nodes = request->all ? 3 : 1;
	for (size_t i = 0; i < body.n_nodes && !stays_silent(request); i++)
		send_reply(ends[1], nodes[i], request);
	if (query_kind_has(request->kind, QUERY_STREAM))
		hosts_stream(ends[1]);
	if (slow_fd >= 0) {
		send_reply(slow_fd, nodes[0], request);
		close(slow_fd);
		slow_fd = -1;
		silent_target = NULL;
	}
	if (!stays_silent(request))
		close(ends[1]);
	else if (slow_target)
		slow_fd = ends[1];
	server_attach(ends[0]);
	ret->body_case = HV__CONTROL_RESPONSE__BODY_QUERY;
	ret->query = &body;
	return SERVER_ANSWER;
}

static inline enum server_act answer_command(const Hv__Command *sent, Hv__ControlResponse *ret)
{
	ProtobufCBinaryData packed = message_pack(&sent->base);
	Hv__Command copy = *sent;

	message_freep(&last_command);
	last_command = message_unpack(&hv__command__descriptor, packed);
	free(packed.data);
	if (sent->body_case == HV__COMMAND__BODY_VM_TASK && busy_tasks) {
		busy_tasks--;
		ret->rc = HV_BUSY;
		ret->text = S("it is stopping");
		return SERVER_ANSWER;
	}
	if (sent->body_case == HV__COMMAND__BODY_VM_TASK)
		return accept_op(ret, 7);
	command(served, &copy);
	if (served->rc == HV_OK) {
		accept_op(ret, served->op);
		ret->command->changed = !served->no_change;
		return SERVER_ANSWER;
	}
	ret->rc = served->rc;
	ret->text = served->text;
	ret->hint = served->hint;
	return SERVER_ANSWER;
}

/* The hosts' plans have no real domain XML. So a dry run with a task is accepted, and has no effects. */
static inline bool passes_untried(const Hv__TryRequest *request, Hv__ControlResponse *ret)
{
	static Hv__TryResponse accepted = HV__TRY_RESPONSE__INIT;
	const Hv__Command__BodyCase body = request->command->body_case;

	if (!request->earlier) {
		message_freep(&tried_task);
		tried_task = NULL;
	}
	if (body == HV__COMMAND__BODY_VM_TASK || body == HV__COMMAND__BODY_REPLICA_RESTORE) {
		message_freep(&tried_task);
		tried_task = message_copy(&request->command->base);
	}
	if (!tried_task)
		return false;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_TRY_COMMAND;
	ret->try_command = &accepted;
	return true;
}

static inline enum server_act answer_with_hosts(const Hv__ControlRequest *request, unsigned n,
						Hv__ControlResponse *ret)
{
	if (request->body_case == HV__CONTROL_REQUEST__BODY_QUERY)
		return answer_query(request->query, ret);
	if (request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND)
		return answer_command(request->command, ret);
	if (request->body_case == HV__CONTROL_REQUEST__BODY_TRY_COMMAND &&
	    passes_untried(request->try_command, ret))
		return SERVER_ANSWER;
	return answer_from_world(request, n, ret);
}

/* Runs "hvcluster WORDS" with `typed_input`; it must end as `rc` says. */
static inline struct run *types(const char *words, enum hv_rc rc)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", words);
	const struct server server = {
	    .answer = answer_with_hosts, .in = typed_input, .checks_files = true};
	struct run *r = cli_run(&server, line);

	cr_assert_eq(r->status, hv_rc_exit_status(rc), "%s: exit status %d\n%s%s", line, r->status,
		     r->out, r->err);
	return r;
}

static inline void end_served(void)
{
	message_freep(&last_command);
	message_freep(&tried_task);
	world_free(served);
}

#endif
