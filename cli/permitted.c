/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The commands that a user may run, for user interfaces that hide what would be refused. A command's
 * row says which request it sends, and proto/role.h which role clusterd demands for that.
 */
#include "cli/commands.h"

#include <jansson.h>
#include <string.h>

/* With these options a command sends another request than its row says. */
static const struct {
	const char *title;
	struct request_kind sends;
} variants[] = {
    {"vm time --sync", {SENDS_QUERY(GUEST_TIME_SYNC)}},
    {"vm console --read-only", {SENDS_QUERY(CONSOLE_WATCH)}},
    {"vm start --force", {SENDS_COMMAND(VM_START), .force = true}},
    {"vm show --xml", {SENDS_REQUEST(VM_SHOW), .xml = true}},
};

static enum role role_of(const Hv__StatusResponse *s)
{
	if (!*s->role) /* a clusterd without roles answers root only */
		return ADMIN;
	for (enum role role = ADMIN; role > VIEWER; role--)
		if (strcmp(s->role, role_name(role)) == 0)
			return role;
	return VIEWER; /* the least that gets a status */
}

static bool may_send(const Hv__StatusResponse *s, const struct request_kind *kind)
{
	return role_of(s) >= role_needed(kind) ||
	       (s->guest_admin && query_kind_has(kind->query, QUERY_GUEST_ADMINS));
}

json_t *permitted_commands(const Hv__StatusResponse *s)
{
	json_t *list = json_array();

	for (size_t i = 0; i < command_count(); i++) {
		_cleanup_free_ char *title = command_title(command_at(i));
		const char *former = command_former_title(command_at(i));

		if (!may_send(s, &command_at(i)->sends))
			continue;
		json_array_append_new(list, json_string(title));
		if (former)
			json_array_append_new(list, json_string(former));
	}
	for (size_t i = 0; i < ARRAY_SIZE(variants); i++)
		if (may_send(s, &variants[i].sends))
			json_array_append_new(list, json_string(variants[i].title));
	return list;
}
