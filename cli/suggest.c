/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Suggestions for words that name no command. A suggestion is typed without much thought, so one
 * that changes something needs more than a vague likeness: another word for it, or a single slip of
 * the fingers.
 */
#include "cli/commands.h"
#include "cli/format.h"

#include <string.h>

/* Words of other tools, and their meaning here. A group of NULL: any group that has the command. */
static const struct {
	const char *group, *typed, *meant;
} synonyms[] = {
    {NULL, "delete", "remove"},
    {NULL, "del", "remove"},
    {NULL, "rm", "remove"},
    {NULL, "create", "add"},
    {NULL, "new", "add"},
    {NULL, "ls", "list"},
    {NULL, "info", "show"},
    {NULL, "status", "show"},
    {NULL, "state", "show"},
    {NULL, "stat", "show"},
    {NULL, "get", "show"},
    {NULL, "describe", "show"},
    {"vm", "undefine", "remove"},
    {"vm", "define", "add"},
    {"vm", "dumpxml", "show"},
    {"vm", "config", "show"},
    {"vm", "snapshot", "snapshot create"},
    {"vm", "snapshots", "snapshot list"},
    {"vm", "listsnapshot", "snapshot list"},
    {"vm", "delsnapshot", "snapshot remove"},
    {"vm", "rollback", "snapshot revert"},
    {"vm", "revert", "snapshot revert"},
    {"vm", "why", "explain"},
    {"vm", "move", "migrate"},
    {"vm", "relocate", "migrate"},
    {"vm", "shutdown", "stop"},
    {"vm", "restart", "reboot"},
    {"vm", "suspend", "pause"},
    {"vm", "unpause", "resume"},
    {"host", "evacuate", "drain"},
    {"host", "maintenance", "drain"},
    {"host", "standby", "drain"},
    {"host", "cordon", "drain"},
    {"host", "undrain", "resume"},
    {"host", "uncordon", "resume"},
    {"host", "unstandby", "resume"},
    {"image", "upload", "add"},
    {"image", "download", "add"},
    {"image", "fetch", "add"},
    {"backups", "target list", "targets"},
    {"backups", "target delete", "target remove"},
    {"backups", "target rm", "target remove"},
    {"backups", "target create", "target add"},
    {"backups", "job list", "jobs"},
    {"backups", "job delete", "job remove"},
    {"backups", "job rm", "job remove"},
    {"backups", "job create", "job add"},
    {"backups", "job start", "job run"},
    {"backups", "points", "list"},
    {"backups", "check", "verify"},
    {"", "log", "events"},
    {"", "logs", "events"},
    {"", "history", "events"},
    {"", "votes", "quorum"},
    {"", "disks", "storage"},
    {"", "config", "settings"},
};

/* Words whose counterpart is in another group, or is no command. */
static const struct {
	const char *typed, *meant;
} phrases[] = {
    {"version", "--version"},	  {"tasks", "op list"},	   {"task list", "op list"},
    {"vm disks", "disk list"},	  {"vm nics", "nic list"}, {"vm backups", "backups list"},
    {"vm events", "events --vm"},
};

/* Commands that change nothing. One that is not here counts as one that does. */
static const char *const harmless[] = {
    "status",
    "host list",
    "host show",
    "vm list",
    "vm show",
    "vm explain",
    "vm systems",
    "storage",
    "rule list",
    "tag list",
    "quorum",
    "fence list",
    "upgrade",
    "events",
    "op list",
    "op show",
    "settings",
    "pki show",
    "report failover",
    "replay",
    "help",
    "check",
    "top",
    "vm info",
    "metrics",
    "storage list",
    "storage show",
    "network list",
    "image list",
    "what-if lose",
    "what-if lose-site",
    "replica list",
    "site list",
    "what-if drain",
    "what-if start",
    "what-if rule",
    "what-if storage-loss",
    "roll status",
    "balance",
    "backups status",
    "backups list",
    "backups job list",
    "backups target list",
    "backups configurations",
};

bool command_is_harmless(const struct command *command)
{
	_cleanup_free_ char *title = command_title(command);

	for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
		if (strcmp(harmless[i], title) == 0)
			return true;
	return false;
}

static const struct command *in_group(const char *group, const char *name)
{
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		if (strcmp(c->group, group) == 0 && strcmp(c->name, name) == 0)
			return c;
	}
	return NULL;
}

static const struct command *by_synonym(const char *group, const char *typed)
{
	for (size_t i = 0; i < ARRAY_SIZE(synonyms); i++) {
		const char *of = synonyms[i].group;
		bool here = of ? strcmp(of, group) == 0 : *group != '\0';

		if (here && strcmp(synonyms[i].typed, typed) == 0 &&
		    in_group(group, synonyms[i].meant))
			return in_group(group, synonyms[i].meant);
	}
	return NULL;
}

static bool is_slip(const char *typed, const struct command *c, unsigned distance)
{
	if (command_is_harmless(c))
		return distance <= 2 && 3 * distance <= strlen(c->name);
	return distance == 1 && *typed == *c->name && strlen(c->name) >= 4;
}

/* The nearest command of the group, if there is one that is nearest. */
static const struct command *by_slip(const char *group, const char *typed)
{
	const struct command *found = NULL;
	unsigned least = UINT32_MAX;

	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		unsigned d = format_distance(typed, c->name);

		if (strcmp(c->group, group) != 0 || !is_slip(typed, c, d) || d > least)
			continue;
		found = d < least ? c : NULL;
		least = d;
	}
	return found;
}

/* The command of the group ("": of those without one) that the word means. */
static const struct command *guess_in(const char *group, const char *typed)
{
	const struct command *c = by_synonym(group, typed);

	return c ? c : by_slip(group, typed);
}

/* The word itself, or another one for the same. */
static const struct command *means_in(const char *group, const char *typed)
{
	const struct command *c = in_group(group, typed);

	return c ? c : by_synonym(group, typed);
}

/* "migrate web1": the command's group was left out, and only one has it. */
static const struct command *guess_group_of(const char *typed)
{
	const struct command *vm = means_in("vm", typed), *node = means_in("host", typed);

	return vm && node ? NULL : vm ? vm : node;
}

/* "nod list": the group is misspelt, its command is not. */
static const struct command *guess_group(const char *typed, const char *name)
{
	const struct command *found = NULL;

	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		if (strlen(c->group) < 4 || strcmp(c->name, name) != 0 ||
		    format_distance(typed, c->group) > 1)
			continue;
		if (found)
			return NULL;
		found = c;
	}
	return found;
}

/* The words after the command, if a shell takes them as they are. */
static char *with_rest(const char *title, const char *const *rest, size_t n)
{
	char *line = hv_xasprintf("hvcluster %s", title);

	for (size_t i = 0; i < n; i++) {
		_cleanup_free_ char *shorter = line;

		if (rest[i][strspn(rest[i], "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
					    "0123456789._-=/,:")] ||
		    !*rest[i])
			return hv_xasprintf("hvcluster %s", title);
		line = hv_xasprintf("%s %s", shorter, rest[i]);
	}
	return line;
}

static char *by_phrase(const char *const *words, size_t n)
{
	_cleanup_free_ char *two = hv_xasprintf("%s %s", words[0], n > 1 ? words[1] : "");

	for (size_t i = 0; i < ARRAY_SIZE(phrases); i++) {
		size_t used = strchr(phrases[i].typed, ' ') ? 2 : 1;

		if (strcmp(phrases[i].typed, used == 2 ? two : words[0]) == 0)
			return with_rest(phrases[i].meant, words + used, n - used);
	}
	return NULL;
}

/* "snapshot list web1", "vm snapshot rm web1 old": a space in place of the hyphen. */
static const struct command *guess_snapshot(const char *const *words, size_t n, size_t *ret_used)
{
	size_t at = strcmp(words[0], "vm") == 0;
	_cleanup_free_ char *name = NULL;
	const char *verb;

	if (n < at + 2 || strncmp(words[at], "snapshot", strlen("snapshot")) != 0)
		return NULL;
	verb = words[at + 1];
	for (size_t i = 0; i < ARRAY_SIZE(synonyms); i++)
		if (!synonyms[i].group && strcmp(synonyms[i].typed, verb) == 0)
			verb = synonyms[i].meant;
	name = hv_xasprintf("snapshot %s", strcmp(verb, "add") == 0	   ? "create"
					   : strcmp(verb, "remove") == 0   ? "remove"
					   : strcmp(verb, "rollback") == 0 ? "revert"
									   : verb);
	*ret_used = at + 2;
	return in_group("vm", name);
}

static const struct command *guess(const char *const *words, size_t n, size_t *ret_used)
{
	const char *group = n ? command_group(words[0]) : NULL;
	const struct command *c = NULL;
	size_t used = 1;

	if (n > 2 && command_is_subgroup(group, words[1])) {
		_cleanup_free_ char *typed = hv_xasprintf("%s %s", words[1], words[2]);

		c = guess_in(group, typed);
		used = 3;
	} else if (group && n > 1) {
		c = guess_in(group, words[1]);
		used = 2;
		if (c && n == 2 && c->min_args && command_is_harmless(c))
			c = in_group(group, "list"); /* "vm status", of no VM */
	} else if (!group && n) {
		c = by_synonym("", words[0]);
		if (!c) /* before a slip, or "stop" would be taken for "top" */
			c = guess_group_of(words[0]);
		if (!c)
			c = by_slip("", words[0]);
		if (!c && n > 1) {
			c = guess_group(words[0], words[1]);
			used = c ? 2 : 1;
		}
	}
	*ret_used = used;
	return c;
}

char *command_suggest(const char *const *words, size_t n)
{
	char *line = n ? by_phrase(words, n) : NULL;
	_cleanup_free_ char *title = NULL;
	const struct command *c;
	size_t used = 0;

	if (line || !n)
		return line;
	c = guess_snapshot(words, n, &used);
	if (!c)
		c = guess(words, n, &used);
	title = c ? command_title(c) : NULL;
	return c ? with_rest(title, words + used, n - used) : NULL;
}
