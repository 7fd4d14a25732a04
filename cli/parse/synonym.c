/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Other words for a command that run it, such as "vm ls" and "get nodes" (foreign_words.h). */
#include "cli/parse/synonym.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/parse/foreign_words.h"

#include <ctype.h>
#include <string.h>

bool is_one_of(const char *word, const char *choices)
{
	for (size_t len;; choices += len + 1) {
		len = strcspn(choices, "|");
		if (len == strlen(word) && strncmp(choices, word, len) == 0)
			return true;
		if (!choices[len])
			return false;
	}
}

/* The number of words that `typed` matches, or 0. */
static size_t match(const char *typed, const char *const *words, size_t n)
{
	_cleanup_free_ char *copy = hv_xstrdup(typed);
	size_t len = 0;

	for (char *rest = copy, *choices; (choices = strsep(&rest, " ")); len++)
		if (len == n || !is_one_of(words[len], choices))
			return 0;
	return len;
}

/* Returns the meaning of the table's longest match, or NULL. */
static const char *look_up(const struct counterpart *table, const char *const *words, size_t n,
			   size_t *ret_used)
{
	const char *meant = NULL;

	for (*ret_used = 0; table->typed; table++) {
		size_t len = match(table->typed, words, n);

		if (len > *ret_used) {
			*ret_used = len;
			meant = table->meant;
		}
	}
	return meant;
}

static char *singular(const char *word)
{
	return hv_xstrndup(word, strlen(word) - text_ends(word, "s"));
}

char *synonym_group(const char *const *words, size_t n, size_t *ret_used)
{
	const char *group = look_up(synonym_nouns, words, n, ret_used);
	_cleanup_free_ char *first = n ? singular(words[0]) : NULL, *next = NULL;

	if (!group && n) {
		group = command_group(command_group(words[0]) ? words[0] : first);
		*ret_used = group != NULL;
	}
	if (!group)
		return NULL;
	next = *ret_used < n ? singular(words[*ret_used]) : NULL;
	if (!next || !command_is_subgroup(group, next))
		return hv_xstrdup(group);
	++*ret_used;
	return hv_xasprintf("%s %s", group, next);
}

static const struct command *by_title(const char *wanted)
{
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		const char *rest = text_after(wanted, c->group);

		if (rest && (!*c->group || *rest++ == ' ') && strcmp(rest, c->name) == 0)
			return c;
	}
	return NULL;
}

static const struct command *verb_of(const char *group, const char *verb)
{
	_cleanup_free_ char *title = hv_xasprintf("%s %s", group, verb);

	return by_title(title);
}

static bool has_other_options(const char *const *words, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (*words[i] == '-' &&
		    !is_one_of(words[i], "--wait|--no-wait|--json|--help|-h|--all|--tag"))
			return true;
	return false;
}

/* The values of options are no objects. */
static bool has_object(const struct command *list, const char *const *words, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (*words[i] != '-')
			return true;
		i += options_value(list->options, words[i]) ||
		     is_one_of(words[i], "-o|--output|--format|--output-format");
	}
	return false;
}

/* `rest` follows the verb. A "show" without an object is a "list". */
static const struct command *own_verb(const char *group, const char *verb, const char *const *rest,
				      size_t n)
{
	const struct command *c = verb_of(group, verb);
	const struct command *list = strcmp(verb, "show") == 0 ? verb_of(group, "list") : NULL;

	return list && (!c || c->min_args) && !has_object(list, rest, n) ? list : c;
}

static const struct command *by_verb(const char *group, const char *verb, const char *const *rest,
				     size_t n)
{
	const struct command *c = own_verb(group, verb, rest, n);

	for (const struct synonym_verb *v = synonym_verbs; !c && v->typed; v++)
		if (is_one_of(verb, v->typed) && (!*v->groups || is_one_of(group, v->groups)) &&
		    !(v->plain && has_other_options(rest, n)))
			c = own_verb(group, v->meant, rest, n);
	return c;
}

/* "snapshots", as "vms", and "disks web1" */
static const struct command *by_plural(const char *group, const char *const *words, size_t n,
				       size_t len)
{
	const struct command *list = verb_of(group, "list");

	if (!list || !text_ends(words[len - 1], "s") || len <= command_group_length(words, n))
		return NULL;
	if (len == n || *words[len] == '-')
		return list;
	return n == len + 1 && is_one_of(list->words, "VM|[VM]") ? list : NULL;
}

/* "vm ls", "datastore list" */
static const struct command *by_noun(const char *const *words, size_t n, size_t *ret_used)
{
	size_t len = 0;
	_cleanup_free_ char *group = synonym_group(words, n, &len);
	const struct command *c =
	    group && len < n ? by_verb(group, words[len], words + len + 1, n - len - 1) : NULL;

	*ret_used = len + (c != NULL);
	return c || !group ? c : by_plural(group, words, n, len);
}

/* "get nodes", "start vm web1". "add firewall rule" makes no group of the name "rule". */
static const struct command *by_verb_first(const char *const *words, size_t n, size_t *ret_used)
{
	size_t len = 0;
	_cleanup_free_ char *group = synonym_group(words + 1, n - 1, &len);
	const struct command *c;

	*ret_used = ++len;
	if (!group || (len < n && is_noun(words[len])))
		return NULL;
	c = by_verb(group, words[0], words + len, n - len);
	return c && !c->loses ? c : NULL;
}

/* "Get-VM", "net-list", "vm.info". Their tools differ in what a change does, so few changes run. */
static const struct command *by_halves(const char *const *words, size_t n, size_t *ret_used)
{
	_cleanup_free_ const char **split = hv_xcalloc(n + 1, sizeof(*split));
	_cleanup_free_ char *word = hv_xstrdup(words[0]);
	char *second = word;
	const struct command *c;

	for (char *p = word; *p; p++)
		*p = (char)tolower((unsigned char)*p);
	split[0] = strsep(&second, "-.");
	if (!second)
		return NULL;
	split[1] = second;
	memcpy((void *)(split + 2), (const void *)(words + 1), (n - 1) * sizeof(*split));
	c = by_noun(split, n + 1, ret_used);
	if (!c)
		c = by_verb_first(split, n + 1, ret_used);
	if (!c || *ret_used != 2 || !(command_is_harmless(c) || (c->gentle && !c->loses)))
		return NULL;
	*ret_used = 1;
	return c;
}

/* "start web1" and "logs" are clear without a noun. "start host" and "logs web1" are not. */
static bool stands_alone(const struct command *c, const char *next)
{
	if (!next || is_one_of(next, "--help|-h"))
		return true;
	return c->min_args ? *next != '-' && !is_noun(next) : *next == '-';
}

static const struct command *by_synonyms(const struct command *named, const char *const *words,
					 size_t n, size_t *ret_used)
{
	const char *title = look_up(synonym_phrases, words, n, ret_used);
	const struct command *c = title ? by_title(title) : NULL;

	if (title && (*ret_used > 1 || stands_alone(c, n > 1 ? words[1] : NULL)))
		return c;
	c = by_noun(words, n, ret_used);
	if (c || (named && named->max_args)) /* "restore vm web1" names a file */
		return c;
	c = by_verb_first(words, n, ret_used);
	return c ? c : by_halves(words, n, ret_used);
}

/* Has the command these options, and room for these words? */
static bool takes(const struct command *c, const char *const *words, size_t n)
{
	_cleanup_free_ char **argv = hv_xcalloc(n + 2, sizeof(*argv)); /* getopt reorders it */
	_cleanup_free_ const char **args = hv_xcalloc(n + 1, sizeof(*args));
	_cleanup_free_ char *title = command_title(c), *why = NULL;
	_cleanup_free_ struct options *o = hv_xcalloc(1, sizeof(*o));
	size_t n_args = 0;

	argv[0] = title;
	memcpy((void *)(argv + 1), (const void *)words, n * sizeof(*argv));
	options_parse(o, title, c->options, (int)n + 1, argv, args, &n_args, &why);
	return !o->no_such && n_args <= c->max_args;
}

const struct command *command_meant(const char *const *words, size_t n, size_t *ret_used)
{
	const struct command *named = command_find(words, n, ret_used);
	size_t len = 0;
	const struct command *c = n ? by_synonyms(named, words, n, &len) : NULL;
	/* "storage" and "settings" are commands too, but have no place or key "ls". */
	bool is_group = named && *ret_used == 1 && command_is_harmless(named);

	/* A line that has a meaning keeps it: "backup list" writes the file "list". */
	if (!c || (named && !is_group && takes(named, words + *ret_used, n - *ret_used)))
		return named;
	*ret_used = len;
	return c;
}
