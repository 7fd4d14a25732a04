/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The commands of each role, for user interfaces that hide what would be refused. clusterd enforces
 * roles by request (clusterd/requests/request_list.h); tests/e2e/test_access.py compares the two.
 */
#include "cli/commands.h"

#include <jansson.h>
#include <string.h>

/* A command is named with an option where that option changes the role that it needs. */
/* clang-format off */
static const char *const for_viewers[] = {
	"status", "top", "metrics", "node list", "node show", "vm list", "vm show", "vm explain", "vm history", "vm info", "vm time",
	"vm snapshot-list", "disk list", "nic list", "cpu", "storage", "rule list", "fence list", "quorum", "upgrade",
	"events", "report failover", "report availability", "alert list", "op list", "op show", "settings", "help", NULL};
static const char *const for_operators[] = {
	"vm start", "vm stop", "vm migrate", "vm save", "vm pause", "vm resume", "vm reboot", "vm reset", "vm lock",
	"vm unlock", "vm time --sync", "node drain", "node resume", "node release", "fence test", "op cancel", NULL};
/* clang-format on */
static const char *const for_watchers[] = {"vm screenshot", "vm console --read-only", NULL};
static const char *const for_guest_admins[] = {"vm console", "vm exec", NULL};
static const char *const for_root[] = {"vm start --force", "vm show --xml", NULL};

static void add(json_t *list, const char *title)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (strcmp(json_string_value(json_array_get(list, i)), title) == 0)
			return;
	json_array_append_new(list, json_string(title));
}

static void add_if(json_t *list, bool permitted, const char *const *titles)
{
	for (; permitted && *titles; titles++)
		add(list, *titles);
}

json_t *permitted_commands(const Hv__StatusResponse *s)
{
	/* A clusterd without roles answers root only. */
	bool root = !*s->role || strcmp(s->role, "administrator") == 0;
	bool operates = root || strcmp(s->role, "operator") == 0;
	json_t *list = json_array();

	for (size_t i = 0; root && i < command_count(); i++) {
		_cleanup_free_ char *title = command_title(command_at(i));

		add(list, title);
	}
	add_if(list, true, for_viewers);
	add_if(list, operates, for_operators);
	add_if(list, operates || s->guest_admin, for_watchers);
	add_if(list, s->guest_admin, for_guest_admins);
	add_if(list, root, for_root);
	return list;
}
