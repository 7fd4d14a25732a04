/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/phrases.h"

#include "base/text.h"

#include <stdlib.h>

enum place { ANYWHERE, AT_START, WHOLE, SECOND_WORD };

/* As release 0.19.0 searches them. Its logs are replayed with these rows, so none may change. */
static const struct phrase {
	enum code code;
	enum place place;
	const char *words;
} phrases[] = {
    {CODE_MISSING, ANYWHERE, PHRASE_MISSING},
    {CODE_CHANGED, ANYWHERE, PHRASE_CHANGED},
    {CODE_CPU, ANYWHERE, "the CPU "},
    {CODE_CPU, ANYWHERE, "unknown CPU "},
    {CODE_CPU, ANYWHERE, "Unknown CPU "},
    {CODE_BAD_DEFINITION, AT_START, PHRASE_BAD_DEFINITION},
    {CODE_HOOK_REFUSED, ANYWHERE, "AppArmor"},
    {CODE_NO_LOCK_MANAGER, ANYWHERE, PHRASE_NO_STARTS},
    {CODE_EXPIRES, ANYWHERE, PHRASE_CERTIFICATE_EXPIRES},
    {CODE_WARNS, ANYWHERE, HV_WARNING},
    {CODE_UNCHANGED, WHOLE, PHRASE_UNCHANGED},
    {CODE_IN_DOUBT, ANYWHERE, PHRASE_IN_DOUBT},
    {CODE_LEFTOVER, ANYWHERE, " is kept ("},
    {CODE_LEFTOVER, ANYWHERE, ", if it is left"},
    {CODE_SILENT, AT_START, PHRASE_SILENCE},
    {CODE_POWER_ON, SECOND_WORD, " status: on"},
    {CODE_POWER_OFF, SECOND_WORD, " status: off"},
    {CODE_VERIFICATION, AT_START, PHRASE_VERIFY},
    {CODE_NOT_FROZEN, ANYWHERE, " freeze=off'"},
    {CODE_NO_ROOM, ANYWHERE, PHRASE_NO_ROOM},
    {CODE_NO_FAILOVER, AT_START, PHRASE_NO_FAILOVER},
    {CODE_OFFLINE, WHOLE, PHRASE_OFFLINE},
    {CODE_OF_CLUSTER, AT_START, "may "},
    {CODE_OF_CLUSTER, AT_START, "has "},
    {CODE_RESTORES, AT_START, "restore"},
    {CODE_BY_DEVICE, AT_START, PHRASE_BY_DEVICE},
    {CODE_BY_WATCHDOG, AT_START, PHRASE_BY_WATCHDOG},
};

static bool says(const char *text, const struct phrase *p)
{
	switch (p->place) {
	case ANYWHERE:
		return strstr(text, p->words);
	case AT_START:
		return text_starts(text, p->words);
	case SECOND_WORD:
		return text_starts(text + strcspn(text, " "), p->words);
	case WHOLE:
		break;
	}
	return strcmp(text, p->words) == 0;
}

uint32_t codes_among(uint32_t codes, uint32_t wanted, const char *text)
{
	uint32_t said = 0;

	if (codes & CODE_KNOWN)
		return codes & wanted;
	for (const struct phrase *p = phrases; text && p < phrases + ARRAY_SIZE(phrases); p++)
		if ((wanted & p->code) && says(text, p))
			said |= p->code;
	return said;
}

/* ---- of texts without codes */

bool phrases_lacks_file(const char *verdict, const char *file)
{
	for (const char *at = verdict; (at = strstr(at, file));) {
		at += strlen(file);
		if ((!*at || *at == ' ' || *at == ',') && !text_starts(at, " " PHRASE_CHANGED))
			return true;
	}
	return false;
}

bool phrases_is_about(const char *obstacle, const char *subject)
{
	return strstr(obstacle, subject);
}

bool phrases_begins_with_warning(const char *text)
{
	return text && text_starts(text, HV_WARNING);
}

const char *phrases_lacking_networks(const char *text)
{
	return strstr(text, PHRASE_LACKS_NETWORK);
}

bool phrases_source_is_unreadable(const char *problem)
{
	return strstr(problem, "cannot read /");
}

bool phrases_replica_is_obstacle(const char *hint)
{
	return strstr(hint, "replica remove");
}

bool phrases_is_disarmed(const char *warning)
{
	return strstr(warning, "THE CLUSTER IS DISARMED");
}

unsigned phrases_level(const char *version)
{
	static const char lead[] = ", level ";
	const char *at = strstr(version, lead);

	/* The release of level 1 does not say. */
	return at ? (unsigned)strtoul(at + strlen(lead), NULL, 10) : 1;
}

void phrases_say_node(char *text)
{
	for (char *at = text; (at = strstr(at, "host")); at++)
		memcpy(at, "node", sizeof("node") - 1);
}

/* ---- of texts of every release */

char *phrases_edit_command(const char *text)
{
	const char *quote = strstr(text, PHRASE_EDIT_VM);
	const char *begin = quote ? strchr(quote, '\'') + 1 : NULL;
	const char *end = begin ? strchr(begin, '\'') : NULL;

	return end ? hv_xstrndup(begin, (size_t)(end - begin)) : NULL;
}

bool phrases_is_unshared(const char *cause)
{
	return strstr(cause, PHRASE_UNSHARED);
}

size_t phrases_same_command(const char *text)
{
	static const char same[] = "the same command";

	return text_starts(text, same) ? strlen(same) : 0;
}

bool phrases_repeats(const char *cause, const char *value)
{
	size_t len = strlen(value);
	bool stands_bare = *value == '/' || text_starts(value, "--");

	for (const char *at = cause; len && (at = strstr(at, value)); at++) {
		char before = at > cause ? at[-1] : ' ';

		if (before == '\'' ? at[len] == '\''
				   : stands_bare && before == ' ' && strchr(" :,;", at[len]))
			return true;
	}
	return false;
}

bool phrases_is_command(const char *remedy)
{
	return text_starts(remedy, "hvcluster");
}

const char *phrases_after_warning(const char *text)
{
	return phrases_begins_with_warning(text) ? text + strlen(HV_WARNING) : text;
}

const char *phrases_cause(const char *text, const char *subject)
{
	_cleanup_free_ char *lead = hv_xasprintf(": %s: ", subject);
	const char *at = strstr(text, lead);

	return at ? at + strlen(lead) : NULL;
}

const char *phrases_cut_remedy(char *text)
{
	char *end = strstr(text, "; ");

	end = end ? end : strstr(text, ": ");
	if (!end)
		return NULL;
	*end = '\0';
	return end + 2;
}

const char *phrases_from_file(const char *error, const char *path)
{
	return strstr(error, path);
}

bool phrases_libvirt_lacks_disk(const char *text)
{
	return text && strstr(text, "Cannot access storage file");
}
