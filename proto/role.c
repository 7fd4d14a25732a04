/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/role.h"

#include "proto/granted.h"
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
