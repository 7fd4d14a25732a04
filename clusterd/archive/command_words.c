/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/archive/command_words.h"

#include "base/text.h"
#include "clusterd/requests/exec_words.h"
#include "proto/ids.h"
#include "proto/phrases.h"
#include "proto/redact.h"
#include "resource/state/firewall.h"
#include "resource/state/login.h"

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
	{"replica restore", "replica failover"}, {"site add", "site pair"}, {"image change", "image add"},
	{"vm move", "disk move"}, {"vm resize", "disk resize"}, {"vm delete", "vm remove"}, {"vm replace", "vm restore"},
	{"nic guard", "nic set"}, {"vm untrash", "trash restore"}, {"failover acknowledge", "report acknowledge"},
	{"boot certificate add", "secure-boot add"}, {"boot certificate remove", "secure-boot remove"},
};

/* Viewers read the archive, so only these fields are shown, and none that is marked as a secret. */
static const char *const shown_fields[] = {
	"name", "project", "given", "node", "device", "site", "storage", "to", "place", "key", "value", "what", "summary", "reason",
	"target", "point", "job", "vms", "nodes", "attributes", "force", "stop_first", "full", "reboot",
	"cancel", "dry_run", "skip", "witness", "fields", "min_severity", "incidents", "hosts", "who", "role", "purge", "zone",
	"nic", "guard", "added", "removed",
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

static const char *upkeep_action(const Hv__BackupUpkeep *upkeep)
{
	static const char *const actions[] = {
	    [HV__BACKUP_WORK__VERB__VERIFY] = "backups verify",
	    [HV__BACKUP_WORK__VERB__FORGET] = "backups forget",
	    [HV__BACKUP_WORK__VERB__PIN] = "backups pin",
	    [HV__BACKUP_WORK__VERB__COPY] = "backups copy",
	    [HV__BACKUP_WORK__VERB__TEST] = "backups test",
	    [HV__BACKUP_WORK__VERB__PRUNE] = "backups prune",
	};

	if (upkeep->acknowledges)
		return "backups acknowledge";
	if (upkeep->verb == HV__BACKUP_WORK__VERB__PIN && !*upkeep->note)
		return "backups unpin";
	return (size_t)upkeep->verb < ARRAY_SIZE(actions) ? actions[upkeep->verb] : NULL;
}

/* The action of a body that stands for several commands; NULL: its name says it. */
static const char *variant_of(const Hv__Command *cmd)
{
	static const char *const switches[] = {"replica handover", "replica failover",
					       "replica discard", "replica release"};
	const Hv__Command__BodyCase body = cmd->body_case;

	if (body == HV__COMMAND__BODY_GRANT_SET)
		return *cmd->grant_set->role ? "access grant add" : "access grant remove";
	if (body == HV__COMMAND__BODY_ACCESS_LOGIN_ADD && cmd->access_login_add->n_fields)
		return "access user set";
	if (body == HV__COMMAND__BODY_ACCESS_FACTOR_SET && !cmd->access_factor_set->restored)
		return cmd->access_factor_set->valid_s ? "access factor setup-code"
						       : "access factor reset";
	if (body == HV__COMMAND__BODY_BACKUP_RESTORE && cmd->backup_restore->recovery)
		return "recover";
	if (body == HV__COMMAND__BODY_BACKUP_UPKEEP)
		return upkeep_action(cmd->backup_upkeep);
	if (body == HV__COMMAND__BODY_REPLICA_SWITCH &&
	    (size_t)cmd->replica_switch->how < ARRAY_SIZE(switches))
		return switches[cmd->replica_switch->how];
	if (body == HV__COMMAND__BODY_ZONE_SET)
		return cmd->zone_set->witness ? "quorum device set" : "host set";
	if (body == HV__COMMAND__BODY_QUORUM_DEVICE)
		return *cmd->quorum_device->witness ? "quorum device add" : "quorum device remove";
	if (body == HV__COMMAND__BODY_BACKUP_JOB_SET && cmd->backup_job_set->job &&
	    cmd->backup_job_set->n_fields == 1 &&
	    strcmp(cmd->backup_job_set->fields[0], "paused") == 0)
		return cmd->backup_job_set->job->paused ? "backups job pause"
							: "backups job resume";
	if (body == HV__COMMAND__BODY_FENCE_ADD && cmd->fence_add->change)
		return "fence set";
	if (body == HV__COMMAND__BODY_FIREWALL_SET && cmd->firewall_set->adds)
		return "firewall add";
	if (body == HV__COMMAND__BODY_PROJECT_SET && cmd->project_set->adds)
		return "project add";
	if (body == HV__COMMAND__BODY_PROJECT_ASSIGN && !*cmd->project_assign->project)
		return "project release";
	if (body == HV__COMMAND__BODY_VM_LOCK && !*cmd->vm_lock->reason)
		return "vm unlock";
	if (body == HV__COMMAND__BODY_ARM && cmd->arm->disarm)
		return "disarm";
	if (body == HV__COMMAND__BODY_IMAGE_CHANGE && cmd->image_change->remove)
		return "image remove";
	if (body == HV__COMMAND__BODY_TRASH_NOTE)
		return codes_among(cmd->trash_note->codes, CODE_RESTORES, cmd->trash_note->text)
			   ? "trash restore"
			   : "trash empty";
	return NULL;
}

static char *action_of(const Hv__Command *cmd)
{
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field(cmd->base.descriptor, cmd->body_case);
	_cleanup_free_ char *body = cmd->body_case == HV__COMMAND__BODY_VM_TASK
					? hv_xasprintf("vm %s", cmd->vm_task->kind)
					: hv_xstrdup(f->name);

	if (variant_of(cmd))
		return hv_xstrdup(variant_of(cmd));
	for (char *at = body; (at = strchr(at, '_'));)
		*at = ' ';
	for (size_t i = 0; i < ARRAY_SIZE(spellings); i++)
		if (text_starts(body, spellings[i].body))
			return hv_xasprintf("%s%s", spellings[i].words,
					    text_after(body, spellings[i].body));
	return steal_ptr(body);
}

static bool is_marked(const ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
	for (const struct field_mark *mark = field_marks; mark->message; mark++)
		if (mark->message == m->descriptor && mark->number == f->id)
			return true;
	return false;
}

static void put(struct buffer *out, const char *key, const char *text)
{
	if (*text || *key)
		buffer_join(out, ", ", "%s%s%s", key, *key ? "=" : "", text);
}

static void put_parts(struct buffer *out, const char *verb, const Hv__FirewallParts *parts)
{
#define X(list)                                                                                    \
	for (size_t i = 0; i < parts->n_##list; i++)                                               \
		buffer_join(out, ", ", "%s " #list " %s", verb, parts->list[i]);
	FIREWALL_LISTS(X)
	X(vms)
#undef X
}

static void put_message(struct buffer *out, const ProtobufCMessage *m)
{
	/* A password in notes must be gone when the notes are changed. */
	if (m->descriptor == &hv__key_value__descriptor &&
	    strcmp(text_field(m, "key"), "notes") == 0)
		put(out, "", "notes");
	else if (m->descriptor == &hv__key_value__descriptor)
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
		else if (f->descriptor == &hv__firewall_parts__descriptor && items[i])
			put_parts(out, f->name, items[i]);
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

		if (f && !is_marked(body, f))
			put_field(&out, body, f, w);
		if (!i && body->descriptor == &hv__rule_add__descriptor)
			put(&out, "", rule_kind_name(((const Hv__RuleAdd *)body)->kind));
	}
	len = out.len;
	text = buffer_take(&out);
	while (len > DETAILS_MAX || (text[len] & 0xc0) == 0x80)
		len--;
	text[len] = '\0';
	hv_text_flatten(text);
	return text;
}

/* Arguments may hold a password. The events have them, but not for a year. */
static char *access_details(Hv__GuestAccess access, const struct command_words *w)
{
	char *details;

	if (*access.summary)
		access.what = (char *)"";
	details = details_of(&access.base, w);
	if (!*access.summary)
		exec_words_drop_arguments(details);
	return details;
}

/* The user with the source. NULL: the command names none so. */
static char *login_details(const Hv__Command *cmd)
{
	const Hv__AccessLoginAdd *add = cmd->access_login_add;

	if (cmd->body_case == HV__COMMAND__BODY_ACCESS_LOGIN_REMOVE &&
	    login_name_valid(cmd->access_login_remove->who))
		return hv_xstrdup(cmd->access_login_remove->who);
	if (cmd->body_case != HV__COMMAND__BODY_ACCESS_LOGIN_ADD ||
	    (add->source != SOURCE_LOCAL && add->source != SOURCE_LDAP) ||
	    !login_name_valid(add->name))
		return NULL;
	return login_user_who(add->source, add->name);
}

/* A joining host repeats its request, and the coordinator sends the others. */
static bool is_by_hand(const Hv__Command *cmd)
{
	return *cmd->actor && cmd->body_case != HV__COMMAND__BODY__NOT_SET &&
	       cmd->body_case != HV__COMMAND__BODY_NODE_JOIN &&
	       cmd->body_case != HV__COMMAND__BODY_BALANCE_STEP &&
	       cmd->body_case != HV__COMMAND__BODY_STORAGE_DRAIN_STEP &&
	       cmd->body_case != HV__COMMAND__BODY_RESTORE_STEP &&
	       (cmd->body_case != HV__COMMAND__BODY_BACKUP_RESTORE || !cmd->backup_restore->op) &&
	       cmd->body_case != HV__COMMAND__BODY_REPLICA_ACCEPT;
}

struct command_words command_words_of(const Hv__Command *cmd)
{
	const ProtobufCMessage *body = (const ProtobufCMessage *)cmd->vm_start; /* of a union */
	struct command_words w = {.vm = "", .node = ""};

	if (!is_by_hand(cmd))
		return w;
	w.action = action_of(cmd);
	if (cmd->body_case == HV__COMMAND__BODY_REPLICA_RESTORE && cmd->replica_restore->replace)
		body = &cmd->replica_restore->replace->base;
	if (text_starts(w.action, "vm ") || body->descriptor == &hv__vm_task__descriptor ||
	    cmd->body_case == HV__COMMAND__BODY_BACKUP_UPKEEP ||
	    cmd->body_case == HV__COMMAND__BODY_NIC_GUARD)
		w.vm = text_field(body, "name");
	else
		w.vm = text_field(body, "vm");
	w.node = text_field(body, "node");
	w.details = login_details(cmd);
	if (!w.details)
		w.details = cmd->body_case == HV__COMMAND__BODY_GUEST_ACCESS
				? access_details(*cmd->guest_access, &w)
				: details_of(body, &w);
	if (!hv_name_valid(w.vm))
		w.vm = "";
	if (!hv_name_valid(w.node))
		w.node = "";
	return w;
}
