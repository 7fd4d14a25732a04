/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/role.h"

#include "proto/granted.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "proto/request_list.h"

#include <string.h>

const char *role_name(enum role role)
{
	static const char *const names[] = {[NO_ROLE] = "none",
					    [VIEWER] = "viewer",
					    [OPERATOR] = "operator",
					    [OWNER] = "owner",
					    [ADMIN] = "administrator"};

	return names[role];
}

enum role role_named(const char *name)
{
	enum role role = ADMIN;

	while (role > NO_ROLE && strcmp(role_name(role), name) != 0)
		role--;
	return role;
}

static enum role command_needs(const struct request_kind *kind)
{
#define X(BODY)                                                                                    \
	if (kind->as_view && kind->command == HV__COMMAND__BODY_##BODY)                            \
		return VIEWER;
	VIEWER_TRIES(X)
#undef X
	/* A forced start does not wait for hosts that may run the VM. */
	if (kind->command == HV__COMMAND__BODY_VM_START && kind->force)
		return ADMIN;
#define X(BODY)                                                                                    \
	if (kind->command == HV__COMMAND__BODY_##BODY)                                             \
		return OPERATOR;
	OPERATOR_COMMANDS(X)
#undef X
	return ADMIN;
}

enum role role_needed(const struct request_kind *kind)
{
	if (kind->request == HV__CONTROL_REQUEST__BODY_COMMAND)
		return command_needs(kind);
	/* Domain XML may hold passwords, of a VNC console for example. */
	if (kind->request == HV__CONTROL_REQUEST__BODY_VM_SHOW && kind->xml)
		return ADMIN;
#define X(number, NAME, name, In, in, Out, out, role, ...)                                         \
	if (kind->request == HV__CONTROL_REQUEST__BODY_QUERY && kind->query == (number))           \
		return role;
	QUERY_KINDS(X)
#undef X
#define HANDLE(body, handler, node, role)                                                          \
	if (kind->request == HV__CONTROL_REQUEST__BODY_##body)                                     \
		return role;
#define ANSWER(body, name, type, node, role) HANDLE(body, name, node, role)
	REQUEST_LIST(ANSWER, HANDLE)
#undef ANSWER
#undef HANDLE
	return ADMIN;
}

enum role role_granted(const struct request_kind *kind)
{
	if (kind->force)
		return ADMIN;
	if (kind->xml)
		return OWNER;
#define X(BODY, role)                                                                              \
	if (kind->request == HV__CONTROL_REQUEST__BODY_COMMAND &&                                  \
	    kind->command == HV__COMMAND__BODY_##BODY)                                             \
		return role;
	GRANTED_COMMANDS(X)
#undef X
#define X(NAME, role)                                                                              \
	if (kind->request == HV__CONTROL_REQUEST__BODY_QUERY && kind->query == HV_QUERY_##NAME)    \
		return role;
	GRANTED_QUERIES(X)
#undef X
#define X(BODY, role)                                                                              \
	if (kind->request == HV__CONTROL_REQUEST__BODY_##BODY)                                     \
		return role;
	GRANTED_REQUESTS(X)
#undef X
	return ADMIN;
}

Hv__Command *request_command(const Hv__ControlRequest *request)
{
	if (request->body_case == HV__CONTROL_REQUEST__BODY_TRY_COMMAND)
		return request->try_command->command;
	return request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND ? request->command : NULL;
}

bool request_kind_only_reads(const struct request_kind *kind)
{
	if (kind->request == HV__CONTROL_REQUEST__BODY_QUERY)
		return query_kind_has(kind->query, QUERY_READS);
	if (kind->request == HV__CONTROL_REQUEST__BODY_SITE_CALL)
		return false;
#define READS(body)                                                                                \
	if (kind->request == HV__CONTROL_REQUEST__BODY_##body)                                     \
		return true;
#define ANSWER(body, ...) READS(body)
#define HANDLE(...)
	REQUEST_LIST(ANSWER, HANDLE)
	READING_HANDLERS(READS)
#undef READS
#undef ANSWER
#undef HANDLE
	return false;
}

/* The plans of these two are made by the hosts, so they go through the log. They change no host or VM. */
static bool only_plans(const Hv__Command *cmd)
{
	return (cmd->body_case == HV__COMMAND__BODY_ROLL && cmd->roll->dry_run) ||
	       (cmd->body_case == HV__COMMAND__BODY_DRILL && cmd->drill->dry_run);
}

/* Two kinds write only when their request says so. */
static bool query_only_reads(const Hv__QueryRequest *query)
{
	if (query->kind == HV_QUERY_BACKUP_TARGET) {
		_cleanup_message_ Hv__BackupQuery *q =
		    message_unpack(&hv__backup_query__descriptor, query->body);

		/* A bucket's safety is probed with requests to delete and to write. */
		return q && !q->create && !q->safety;
	}
	if (query->kind == HV_QUERY_CAN_RUN) {
		_cleanup_message_ Hv__CanRunQuery *q =
		    message_unpack(&hv__can_run_query__descriptor, query->body);

		/* A host prepares itself for a guest that is about to arrive. */
		return q && !q->filtered && !*q->arrives && (!q->running || q->dry_run);
	}
	return query_kind_has(query->kind, QUERY_READS);
}

bool request_only_reads(const Hv__ControlRequest *request)
{
	struct request_kind kind = {.request = request->body_case};

	if (request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND)
		return only_plans(request->command);
	if (request->body_case == HV__CONTROL_REQUEST__BODY_QUERY)
		return query_only_reads(request->query);
	return request_kind_only_reads(&kind);
}
