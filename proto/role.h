/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * role.h - the role that a request needs, by the rows of request_list.h and query_kind.h.
 *
 * clusterd refuses by it, and hvcluster tells by it which commands a user may run.
 */
#ifndef HV_PROTO_ROLE_H
#define HV_PROTO_ROLE_H

#include "proto/control.pb-c.h"

#include <stdbool.h>

/* Each includes those before it. OWNER is a role on projects and VMs only, ADMIN on the cluster. */
enum role { NO_ROLE, VIEWER, OPERATOR, OWNER, ADMIN };

/* All of a request that its role depends on. */
struct request_kind {
	Hv__ControlRequest__BodyCase request;
	Hv__Command__BodyCase command; /* of a COMMAND */
	uint32_t query;		       /* of a QUERY: enum query_number */
	bool force;		       /* of the command VM_START */
	bool xml;		       /* of VM_SHOW */
	bool as_view; /* a COMMAND is only tried, for a plan that viewers may have */
};

const char *role_name(enum role role);
/* NO_ROLE: no role has that name. */
enum role role_named(const char *name);
/* ADMIN for whatever this release does not know. */
enum role role_needed(const struct request_kind *kind);
/* The role on its VM that is enough, too. ADMIN: no grant allows it. */
enum role role_granted(const struct request_kind *kind);

/* The command that the request carries out or tries, or NULL. */
Hv__Command *request_command(const Hv__ControlRequest *request);
/* Is it marked as one that writes nothing, so that a dry run may send it? */
bool request_kind_only_reads(const struct request_kind *kind);
bool request_only_reads(const Hv__ControlRequest *request);

#endif
