/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * granted.h - the checks of requests that only a grant allows (doc/internals/rights.md).
 *
 * No I/O. The worker that sends them is not trusted: a check refuses the fields that it does not know, and
 * replaces what the cluster knows itself, such as a definition.
 */
#ifndef HV_CLUSTERD_GRANTS_GRANTED_H
#define HV_CLUSTERD_GRANTS_GRANTED_H

#include "clusterd/grants/sight.h"
#include "clusterd/requests/command.h"
#include "proto/query_kind.h"
#include "resource/controller/access/grant_check.h"

/* ---- granted_request.c */
/* `needed`: of role_granted(). A command only gets its grantee here, and is judged when it is prepared. */
struct answer granted_request(const struct view *v, Hv__ControlRequest *req, enum role needed);
struct answer granted_fields(const void *message, const char *fields);

/* ---- granted_query.c */
struct answer granted_query(const struct view *v, Hv__QueryRequest *req, enum role needed);
/* Tells query-relay what to do with the replies. */
void granted_query_plan(const struct view *v, Hv__QueryPlan *plan);
/* The VM that a checked query is about, malloc'ed; NULL: none. */
char *granted_query_uuid(const Hv__Query *query);

/* ---- granted_spec.c: what a host is asked to plan */
/* `original`: the name of the VM to clone, or "". */
struct answer granted_spec(const struct view *v, const char *original, Hv__VmSpec *spec);
struct answer granted_restore(const struct view *v, Hv__BackupQuery *asked);

/* ---- granted_command.c */
/* As command_prepare(), for a command with a grantee. */
enum hv_rc granted_prepare(const struct cluster *c, Hv__Command *cmd, struct command_plan *ret);

/*
 * For a dry run that prepares its commands in the forecast's process, which has another key: clusterd
 * leaves only a true seal, and that process renews it.
 */
void granted_drop_false_seal(Hv__Command *cmd);
void granted_seal_again(Hv__Command *cmd);

/* ---- granted_use.c: what a VM is to use. `p` may be NULL. */
bool granted_image(const struct cluster *c, const struct project *p, const char *path);
/* `vm` may be NULL; its present storages count, too. */
struct answer granted_place(const struct cluster *c, const struct project *p, const struct vm *vm,
			    const char *place);
/* A sealed plan. `model` may be NULL: the VM whose devices the definition may have, too. */
struct answer granted_definition(const struct cluster *c, const struct project *p,
				 const struct vm *model, const char *xml, const Hv__VmFiles *files);
/* The networks of the definition that a revert brings back; `xml` may be "". The host judges the whole again. */
struct answer granted_revert(const struct cluster *c, const struct vm *vm, const char *xml);
/* NULL: `vm` is NULL, or its texts cannot be joined. The caller frees. */
char *granted_xml_of(const struct vm *vm);

#endif
