/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/archive/command_words.h"

#include "base/text.h"
#include "proto/ids.h"

#include <string.h>

#define DETAILS_MAX 300

/* clang-format off */
/* The beginnings of bodies' names that the command line spells differently. The first that fits counts. */
static const struct {
	const char *body, *words;
} spellings[] = {
	{"node fence", "fence host"}, {"node ", "host "},
	{"backup password", "backups target password"}, {"backup ", "backups "},
	{"guest access", "vm access"}, {"setting set", "settings set"}, {"token add", "token"},
	{"site token add", "site token"}, {"site shutdown", "shutdown"}, {"site startup", "startup"},
	{"site add", "site pair"}, {"image change", "image add"},
};

/* Viewers read the archive, so only these fields are shown, and only texts and switches of them. */
static const char *const shown_fields[] = {
	"name", "node", "device", "site", "storage", "place", "key", "value", "what", "summary", "reason",
	"target", "point", "job", "vms", "nodes", "attributes", "force", "stop_first", "full", "reboot",
	"cancel", "dry_run", "skip",
};
/* clang-format on */

static const void *member_of(const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	return (const char *)m + f->offset;
}

static const char *text_field(const ProtobufCMessage *m, const char *name)
{
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);

	return f && f->type == PROTOBUF_C_TYPE_STRING && f->label != PROTOBUF_C_LABEL_REPEATED
		   ? *(char *const *)member_of(m, f)
		   : "";
}

static char *action_of(const Hv__Command *cmd)
{
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field(cmd->base.descriptor, cmd->body_case);
	_cleanup_free_ char *body = hv_xstrdup(f->name);

	if (cmd->body_case == HV__COMMAND__BODY_VM_TASK)
		return hv_xasprintf("vm %s", cmd->vm_task->kind);
	if (cmd->body_case == HV__COMMAND__BODY_VM_LOCK && !*cmd->vm_lock->reason)
		return hv_xstrdup("vm unlock");
	if (cmd->body_case == HV__COMMAND__BODY_ARM && cmd->arm->disarm)
		return hv_xstrdup("disarm");
	if (cmd->body_case == HV__COMMAND__BODY_IMAGE_CHANGE && cmd->image_change->remove)
		return hv_xstrdup("image remove");
	for (char *at = body; (at = strchr(at, '_'));)
		*at = ' ';
	for (size_t i = 0; i < ARRAY_SIZE(spellings); i++)
		if (text_starts(body, spellings[i].body))
			return hv_xasprintf("%s%s", spellings[i].words,
					    text_after(body, spellings[i].body));
	return steal_ptr(body);
}

static void put(struct buffer *out, const char *key, const char *text)
{
	if (*text || *key)
		buffer_join(out, ", ", "%s%s%s", key, *key ? "=" : "", text);
}

static void put_message(struct buffer *out, const ProtobufCMessage *m)
{
	if (m->descriptor == &hv__key_value__descriptor)
		put(out, text_field(m, "key"), text_field(m, "value"));
	else
		put(out, "", text_field(m, "name"));
}

static void put_field(struct buffer *out, const ProtobufCMessage *m,
		      const ProtobufCFieldDescriptor *f, const struct command_words *w)
{
	bool repeated = f->label == PROTOBUF_C_LABEL_REPEATED;
	size_t count = repeated ? *(const size_t *)((const char *)m + f->quantifier_offset) : 1;
	void *const *items = repeated ? *(void *const *const *)member_of(m, f) : member_of(m, f);

	if (f->type == PROTOBUF_C_TYPE_BOOL && !repeated &&
	    *(const protobuf_c_boolean *)member_of(m, f))
		put(out, "", f->name);
	for (size_t i = 0; i < count; i++)
		if (f->type == PROTOBUF_C_TYPE_STRING && items[i] != w->vm && items[i] != w->node)
			put(out, "", items[i]);
		else if (f->type == PROTOBUF_C_TYPE_MESSAGE && items[i])
			put_message(out, items[i]);
}

static char *details_of(const ProtobufCMessage *body, const struct command_words *w)
{
	struct buffer out = {0};
	char *text;
	size_t len;

	for (size_t i = 0; i < ARRAY_SIZE(shown_fields); i++) {
		const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field_by_name(
		    body->descriptor, shown_fields[i]);

		if (f)
			put_field(&out, body, f, w);
	}
	len = out.len;
	text = buffer_take(&out);
	while (len > DETAILS_MAX || (text[len] & 0xc0) == 0x80)
		len--;
	text[len] = '\0';
	hv_text_flatten(text);
	return text;
}

/* A joining host repeats its request, and the coordinator sends the others. */
static bool is_by_hand(const Hv__Command *cmd)
{
	return *cmd->actor && cmd->body_case != HV__COMMAND__BODY__NOT_SET &&
	       cmd->body_case != HV__COMMAND__BODY_NODE_JOIN &&
	       cmd->body_case != HV__COMMAND__BODY_BALANCE_STEP &&
	       cmd->body_case != HV__COMMAND__BODY_REPLICA_ACCEPT;
}

struct command_words command_words_of(const Hv__Command *cmd)
{
	const ProtobufCMessage *body = (const ProtobufCMessage *)cmd->vm_start; /* of a union */
	struct command_words w = {.vm = "", .node = ""};

	if (!is_by_hand(cmd))
		return w;
	w.action = action_of(cmd);
	if (text_starts(w.action, "vm ") || cmd->body_case == HV__COMMAND__BODY_BACKUP_UPKEEP)
		w.vm = text_field(body, "name");
	else
		w.vm = text_field(body, "vm");
	w.node = text_field(body, "node");
	w.details = details_of(body, &w);
	if (!hv_name_valid(w.vm))
		w.vm = "";
	if (!hv_name_valid(w.node))
		w.node = "";
	return w;
}
