/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Other words for a command that run it, such as "vm ls" and "snapshot list" (foreign_words.h). */
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/parse/foreign_words.h"

#include <string.h>

static bool is_among(const char *word, const char *choices)
{
	_cleanup_free_ char *all = hv_xasprintf("|%s|", choices), *one = hv_xasprintf("|%s|", word);

	return !strchr(word, '|') && strstr(all, one);
}

/* The number of words that `typed` matches, or 0. */
static size_t match(const char *typed, const char *const *words, size_t n)
{
	_cleanup_free_ char *copy = hv_xstrdup(typed);
	size_t len = 0;

	for (char *rest = copy, *choices; (choices = strsep(&rest, " ")); len++)
		if (len == n || !is_among(words[len], choices))
			return 0;
	return len;
}

/* The group that the first words name, such as "vm snapshot"; NULL: none. The caller frees. */
static char *group_of(const char *const *words, size_t n, size_t *ret_used)
{
	for (const struct counterpart *noun = synonym_nouns; noun->typed; noun++)
		if ((*ret_used = match(noun->typed, words, n)))
			return hv_xstrdup(noun->meant);
	*ret_used = command_group_length(words, n);
	if (*ret_used == 2)
		return hv_xasprintf("%s %s", command_group(words[0]), words[1]);
	return *ret_used ? hv_xstrdup(command_group(words[0])) : NULL;
}

static const struct command *verb_of(const char *group, const char *verb)
{
	_cleanup_free_ char *wanted = hv_xasprintf("%s %s", group, verb);

	for (size_t i = 0; i < command_count(); i++) {
		_cleanup_free_ char *title = command_title(command_at(i));

		if (strcmp(title, wanted) == 0)
			return command_at(i);
	}
	return NULL;
}

static bool has_other_options(const char *const *words, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (*words[i] == '-' &&
		    !is_among(words[i], "--wait|--no-wait|--json|--help|-h|--all|--tag"))
			return true;
	return false;
}

/* `rest` follows the verb. */
static const struct command *by_synonym(const char *group, const char *verb,
					const char *const *rest, size_t n)
{
	bool has_object = false;

	for (size_t i = 0; i < n; i++)
		has_object |= *rest[i] != '-';
	for (const struct synonym_verb *v = synonym_verbs; v->typed; v++) {
		const struct command *c;

		if (!is_among(verb, v->typed) || (*v->groups && !is_among(group, v->groups)) ||
		    (v->plain && has_other_options(rest, n)))
			continue;
		c = verb_of(group, v->meant);
		if (c && c->min_args && !has_object && strcmp(v->meant, "show") == 0 &&
		    verb_of(group, "list"))
			return verb_of(group, "list");
		if (c)
			return c;
	}
	return NULL;
}

const struct command *command_meant(const char *const *words, size_t n, size_t *ret_used)
{
	const struct command *named = command_find(words, n, ret_used), *c;
	_cleanup_free_ char *group = NULL;
	size_t len = 0;

	/* "storage" and "settings" are commands too, but have no place or key "ls". */
	if (!n || (named && (*ret_used > 1 || !command_is_harmless(named))))
		return named;
	group = group_of(words, n, &len);
	if (!group)
		return named;
	if (len == n || *words[len] == '-') { /* "snapshots", as "vms" */
		c = !named && text_ends(words[len - 1], "s") && len > command_group_length(words, n)
			? verb_of(group, "list")
			: NULL;
	} else {
		c = verb_of(group, words[len]);
		c = c ? c : by_synonym(group, words[len], words + len + 1, n - len - 1);
		len++;
	}
	if (c)
		*ret_used = len;
	return c ? c : named;
}
