/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/access/audit.h"

#include "resource/state/journal.h"
#include "resource/state/level.h"

static bool was_accepted(const struct cluster *c)
{
	for (size_t i = c->out->count; i-- > 0;)
		if (c->out->items[i].kind == ACTION_REPLY)
			return c->out->items[i].rc == HV_OK;
	return false;
}

/* A step that has filled the journal may have pushed its own first line out. */
static bool is_named(const struct cluster *c, const char *actor)
{
	for (uint64_t id = c->journal_next; id-- > c->journal_first;) {
		const struct journal_line *l = cluster_journal(c, id);

		if (l->index != c->index)
			break;
		if (text_mentions(l->cause, actor))
			return true;
	}
	return false;
}

/* "vm stop" for the body vm_stop. The caller frees. */
static char *verb_of(const Hv__Command *cmd)
{
	const ProtobufCMessageDescriptor *d = cmd->base.descriptor;
	char *verb = NULL;

	for (unsigned i = 0; i < d->n_fields && !verb; i++)
		if (d->fields[i].id == (uint32_t)cmd->body_case)
			verb = hv_xstrdup(d->fields[i].name);
	hv_assert(verb);
	for (char *at = verb; *at; at++)
		if (*at == '_')
			*at = ' ';
	return verb;
}

/* A command about a VM or a node names it in its first field. */
static const char *first_text(const Hv__Command *cmd)
{
	const ProtobufCMessage *body = (const ProtobufCMessage *)cmd->vm_start; /* of a union */
	const ProtobufCFieldDescriptor *f = body->descriptor->fields;

	if (!body->descriptor->n_fields || f->type != PROTOBUF_C_TYPE_STRING ||
	    f->label == PROTOBUF_C_LABEL_REPEATED)
		return "";
	return *(char *const *)((const char *)body + f->offset);
}

static void name_actor(struct cluster *c, const Hv__Event *ev)
{
	_cleanup_free_ char *verb = NULL, *cause = NULL;
	const char *name, *what = "cluster";

	/* A host repeats its request to join until it is in, and its first one has a line. */
	if (ev->body_case != HV__EVENT__BODY_COMMAND || !gate_open(c, GATE_AUDIT) ||
	    ev->command->body_case == HV__COMMAND__BODY_NODE_JOIN || !*ev->command->actor ||
	    !was_accepted(c) || is_named(c, ev->command->actor))
		return;
	verb = verb_of(ev->command);
	name = first_text(ev->command);
	if (strncmp(verb, "vm ", 3) == 0 && cluster_vm_by_name(c, name))
		what = "vm";
	else if (cluster_node_by_name(c, name))
		what = "node";
	else
		name = "";
	cause = hv_xasprintf("requested by %s", ev->command->actor);
	journal(c, SEV_INFO, what, name, verb, "accepted", cause);
}

/* The stop itself may come later, and its line has only the rule or the host as its cause. */
static void name_command(struct cluster *c, const Hv__Command *cmd)
{
	const Hv__Consequences *said = cmd->consequences;
	_cleanup_free_ char *cause =
	    hv_xasprintf("it is stopped because of '%s' by %s", said->command, cmd->actor);

	for (size_t i = 0; i < said->n_stopped; i++)
		if (cluster_vm_by_name(c, said->stopped[i]))
			journal(c, SEV_NOTICE, "vm", said->stopped[i], "", "side effect", cause);
}

void audit_settle(struct cluster *c, const Hv__Event *ev)
{
	name_actor(c, ev);
	if (ev->body_case == HV__EVENT__BODY_COMMAND && ev->command->consequences &&
	    gate_open(c, GATE_CONSEQUENCES) && was_accepted(c))
		name_command(c, ev->command);
}
