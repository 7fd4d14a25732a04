/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command.h - an administrator's command before it is proposed: checked, completed, classified.
 *
 * What needs this host is done here, once, by the node that was asked: reading the domain XML,
 * making a uuid, looking for the fence agent. What needs the state is the brain's to judge, on all
 * nodes.
 */
#ifndef HV_CLUSTERD_REQUESTS_COMMAND_H
#define HV_CLUSTERD_REQUESTS_COMMAND_H

#include "proto/log.pb-c.h"
#include "quorum/replog.h"
#include "resource/state/cluster.h"
#include "proto/wording.h"

struct command_plan {
	enum rl_entry_type type;
	hv_node_id fenced;    /* the entry proves this node to be off */
	char *object;	      /* malloc'ed name of what is made, or NULL */
	char *text;	      /* malloc'ed cause of a refusal */
	char *warning;	      /* malloc'ed, or NULL: it is done, and may not be what was meant */
	const char *hint;     /* may be worded (proto/wording.h) */
	Hv__Wording *wording; /* see command_plan_text(); may be NULL */
	char *own_hint;	      /* see command_plan_hint() */
	bool by_owner;	      /* the command has only grants behind it */
};
/*
 * Completes `cmd` in place (its strings are malloc'ed, as protobuf-c unpacked them). HV_OK: propose
 * it as the plan says.
 */
enum hv_rc command_prepare(const struct cluster *c, Hv__Command *cmd, struct command_plan *ret);
/*
 * The VmAdd for a replica's definition, which stays byte for byte. The caller frees it, or *ret_why if
 * it is NULL: the XML is not usable, or names a file of another VM.
 */
Hv__VmAdd *command_describe_copy(const struct cluster *c, const char *uuid, const char *xml,
				 char **ret_why);
/* Sets the cause from a worded format. */
void command_plan_text(struct command_plan *plan, const char *fmt, ...) _printf_(2, 3);
void command_plan_hint(struct command_plan *plan, const char *fmt, ...) _printf_(2, 3);
void command_plan_done(struct command_plan *plan);

#endif
