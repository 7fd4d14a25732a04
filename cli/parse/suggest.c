/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Suggestions for words that name no command. A suggestion is typed without much thought, so one
 * that changes something needs more than a vague likeness: another word for it, or a single slip of
 * the fingers.
 *
 * The line is rewritten until it names a command: "Get-VMSnapshot web1", "get vmsnapshot web1",
 * "vmsnapshot get web1", "vm snapshot get web1", "vm snapshot list web1". All results are on the
 * heap, and NULL means that a step has found nothing.
 */
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/apply/kind.h"
#include "cli/parse/foreign_words.h"
#include "cli/parse/glossary.h"
#include "cli/output/format.h"
#include "cli/parse/synonym.h"
#include "cli/parse/translate.h"

#include <ctype.h>
#include <unistd.h>

#define REWRITES_MAX 6
#define QUOTED_SPACE '\x1f' /* a space inside a word, while lines are split at spaces */
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define PLAIN_IN_A_SHELL "abcdefghijklmnopqrstuvwxyz" CAPITALS "0123456789._-+=/,:"

struct line {
	char *text; /* owns the words */
	const char *words[TRANSLATE_WORDS_MAX];
	size_t n;
	const struct command *command; /* that the first `used` words name; may be NULL */
	size_t used;
	size_t group;	  /* the number of words that name a group */
	const char *noun; /* the group that the first word names, or "" */
	unsigned rewrites;
};

static void line_done(struct line *l)
{
	free(l->text);
}

/* Takes the text. */
static void line_init(struct line *l, char *text)
{
	l->text = text;
	for (const char *word; l->n < ARRAY_SIZE(l->words) && (word = strsep(&text, " "));)
		if (*word)
			l->words[l->n++] = word;
	l->command = command_find(l->words, l->n, &l->used);
	l->group = command_group_length(l->words, l->n);
	l->noun = l->group ? command_group(l->words[0]) : "";
}

static char *with_rest(const char *start, const struct line *l, size_t from)
{
	struct buffer b = {0};

	buffer_printf(&b, "%s", start);
	for (size_t i = from; i < l->n; i++)
		buffer_join(&b, " ", "%s", l->words[i]);
	return buffer_take(&b);
}

bool command_is_harmless(const struct command *command)
{
	return role_needed(&command->sends) == VIEWER;
}

/* ---- the tables */

static bool is_among(const char *word, const char *choices)
{
	for (size_t len;; choices += len + 1) {
		len = strcspn(choices, "| ");
		if (*choices == '*' ? *word != '-' && !is_noun(word)
				    : len == strlen(word) && strncasecmp(choices, word, len) == 0)
			return true;
		if (choices[len] != '|')
			return false;
	}
}

/* Returns the number of words of the longest match, or 0. */
static size_t look_up(const struct counterpart *table, const char *const *words, size_t n,
		      const char **ret_meant)
{
	size_t longest = 0;

	for (; table->typed; table++) {
		const char *rest = table->typed;
		size_t len = 0;

		for (; rest && len < n && is_among(words[len], rest); len++)
			rest = strchr(rest, ' ') ? strchr(rest, ' ') + 1 : NULL;
		if (!rest && len > longest) {
			longest = len;
			*ret_meant = table->meant;
		}
	}
	return longest;
}

bool is_noun(const char *word)
{
	const char *meant;

	return command_group(word) || look_up(foreign_nouns, &word, 1, &meant);
}

/* ---- the verbs of a group */

/* The command's last word, if the others are the line's group; else NULL. */
static const char *verb_in(const struct line *l, const struct command *c)
{
	if (strcmp(c->group, l->noun) != 0)
		return NULL;
	return l->group == 2 ? command_name_after(c, l->words[1]) : c->name;
}

static const struct command *by_verb(const struct line *l, const char *typed)
{
	for (size_t i = 0; i < command_count(); i++) {
		const char *verb = verb_in(l, command_at(i));

		if (verb && strcasecmp(verb, typed) == 0)
			return command_at(i);
	}
	return NULL;
}

static const struct command *by_synonym(const struct line *l, const char *typed)
{
	const struct command *c = by_verb(l, typed);

	for (const struct counterpart *v = foreign_verbs; !c && v->typed; v++)
		if (is_among(typed, v->typed))
			c = by_verb(l, v->meant);
	return c;
}

static bool is_slip(const char *typed, const char *verb, bool harmless, unsigned distance)
{
	if (harmless)
		return distance <= 2 && 3 * (size_t)distance <= strlen(verb);
	return distance == 1 && *typed == *verb && strlen(verb) >= 4;
}

/* The nearest command of the group, if there is one that is nearest. */
static const struct command *by_slip(const struct line *l, const char *typed)
{
	const struct command *found = NULL;
	unsigned least = UINT32_MAX;

	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		const char *verb = verb_in(l, c);
		unsigned d = verb ? format_distance(typed, verb) : 0;

		if (!verb || !is_slip(typed, verb, command_is_harmless(c), d) || d > least)
			continue;
		found = d < least ? c : NULL;
		least = d;
	}
	return found;
}

/* ---- rewriting */

static size_t words_before_options(const struct line *l, size_t from)
{
	size_t n = 0;

	while (from + n < l->n && *l->words[from + n] != '-')
		n++;
	return n;
}

/* "Get-VM -Name web1" names one too. */
static bool names_an_object(const struct line *l, size_t from)
{
	return from < l->n && (*l->words[from] != '-' ||
			       is_among(l->words[from], "-name|-vmname|--name|--domain"));
}

/* The command with the line's further words, or with its synopsis if they do not fit. */
static char *hint_of(const struct command *c, const struct line *l, size_t from)
{
	if (!c)
		return NULL;
	if (!names_an_object(l, from) && c == by_verb(l, "show") && by_verb(l, "list"))
		c = by_verb(l, "list"); /* "vm status", of no VM */
	return translate(c, l->words + from, from < l->n ? l->n - from : 0);
}

static char *resolve(const struct line *l);

/* Goes on with `start` in place of the first `count` words. */
static char *rewrite(const struct line *l, size_t count, const char *start)
{
	_cleanup_(line_done) struct line next = {.rewrites = l->rewrites + 1};

	line_init(&next, with_rest(start, l, count));
	return next.n && next.rewrites <= REWRITES_MAX ? resolve(&next) : NULL;
}

static char *by_phrase(const struct line *l, size_t more_than)
{
	_cleanup_(line_done) struct line hint = {0};
	const char *meant = "";
	size_t len = look_up(foreign_phrases, l->words, l->n, &meant);

	if (len <= more_than)
		return NULL;
	if (strpbrk(meant, CAPITALS) || text_starts(meant, "help "))
		return hv_xstrdup(meant);
	line_init(&hint, with_rest(meant, l, len));
	if (!hint.command)
		return hv_xstrdup(meant);
	return translate(hint.command, hint.words + hint.used, hint.n - hint.used);
}

static char *by_noun(const struct line *l)
{
	const char *meant = "";
	size_t len = look_up(foreign_nouns, l->words, l->n, &meant);

	if (len == 1 && strcmp(meant, l->words[0]) == 0)
		return NULL; /* the table has "vm" for "VM" */
	return len && len >= l->used ? rewrite(l, len, meant) : NULL;
}

/* "pool-list", "Start-VM", "vm.power", and with `at` 1 "vm add-disk" */
static char *by_halves(const struct line *l, size_t at)
{
	const char *word = l->words[at], *hyphen = strpbrk(word, "-.");
	_cleanup_free_ char *start = NULL;
	_cleanup_free_ char *first = hv_xstrndup(word, strcspn(word, "-."));

	if (!hyphen || (!is_noun(first) && (*hyphen == '.' || !is_noun(hyphen + 1))))
		return NULL;
	start = hv_xasprintf("%s %s", first, hyphen + 1);
	for (char *p = start; *p; p++)
		*p = (char)tolower((unsigned char)*p);
	return rewrite(l, at + 1, start);
}

/* "vm snapshot web1 good", "disks web1": the verb is left out. */
static char *without_verb(const struct line *l)
{
	size_t n = words_before_options(l, l->group);
	const struct command *list = by_verb(l, "list");

	if (list && (!n || (n == 1 && l->group == 1 && list->min_args == 1)))
		return hint_of(list, l, l->group);
	if (list && list->run == cmd_backups_jobs && n) /* "backup schedule web1" */
		return hv_xstrdup("help backups job add");
	if (!list || list->sends.request != HV__CONTROL_REQUEST__BODY_VM_SNAPSHOTS)
		return NULL;
	if (n == 1)
		return hv_xasprintf("vm snapshot list %s, or hvcluster vm snapshot create %s NAME",
				    l->words[l->group], l->words[l->group]);
	return n == 2 ? hint_of(by_verb(l, "create"), l, l->group) : NULL;
}

/* Is the hint about the line's group, or about a part of it? */
static bool stays_in_group(const struct line *l, const char *hint)
{
	_cleanup_(line_done) struct line meant = {0};
	const char *parts = "", *group;

	line_init(&meant, hv_xstrdup(hint));
	group = command_group(
	    meant.words[meant.n > 1 && meant.command && meant.command->run == cmd_help]);
	look_up(noun_parts, &l->noun, 1, &parts);
	return group && (strcmp(group, l->noun) == 0 || is_among(group, parts));
}

/* "vm disk list", "vm add-disk" */
static char *by_part(const struct line *l)
{
	_cleanup_free_ char *hint = is_noun(l->words[1]) ? rewrite(l, 1, "") : by_halves(l, 1);

	return hint && stays_in_group(l, hint) ? steal_ptr(hint) : NULL;
}

static char *in_group(const struct line *l)
{
	const char *typed = l->n > l->group ? l->words[l->group] : "";
	char *hint = hint_of(by_synonym(l, typed), l, l->group + 1);

	if (!hint && !l->command && l->group == 1 && *typed)
		hint = by_part(l);
	if (!hint)
		hint = hint_of(by_slip(l, typed), l, l->group + 1);
	return hint || (l->command && !l->rewrites) ? hint : without_verb(l);
}

/* "migrate web1": the group is left out. Slips do not count here. */
static char *with_group(const struct line *l, const char *group)
{
	_cleanup_(line_done) struct line whole = {0};
	char *hint;

	if (l->n > 1 && is_noun(l->words[1]))
		return NULL; /* "remove alert" is about no VM */
	line_init(&whole, with_rest(group, l, 0));
	hint = by_phrase(&whole, whole.used);
	return hint ? hint : hint_of(by_synonym(&whole, l->words[0]), &whole, 2);
}

/* "stroage list" */
static char *by_group_slip(const struct line *l)
{
	for (size_t i = 0; i < command_count(); i++) {
		const char *group = command_at(i)->group;

		if (strlen(group) >= 4 && format_distance(l->words[0], group) == 1)
			return rewrite(l, 1, group);
	}
	return format_distance(l->words[0], "node") == 1 ? rewrite(l, 1, "host") : NULL;
}

static char *without_group(const struct line *l)
{
	char *hint = hint_of(by_verb(l, l->words[0]), l, 1);

	if (!hint) /* before a slip, or "stop" would be taken for "top" */
		hint = with_group(l, "vm");
	if (!hint)
		hint = with_group(l, "host");
	if (!hint)
		hint = by_halves(l, 0);
	if (!hint)
		hint = hint_of(by_slip(l, l->words[0]), l, 1);
	return hint ? hint : by_group_slip(l);
}

/* "list hosts", "create vm web1" */
static char *by_swap(const struct line *l)
{
	_cleanup_free_ char *start = NULL;
	const char *const nouns[] = {l->words[1], l->words[2]};
	const char *meant;

	if (l->n < 2 || is_noun(l->words[0]) || !is_noun(l->words[1]))
		return NULL;
	if (l->command && !*l->command->group && l->command->max_args)
		return NULL; /* "init cluster" has a name */
	if (l->n > 2 && is_noun(nouns[1]) &&
	    (look_up(foreign_phrases, nouns, 2, &meant) == 2 ||
	     look_up(foreign_nouns, nouns, 2, &meant) == 2)) { /* "add firewall rule" */
		start = hv_xasprintf("%s %s %s", nouns[0], nouns[1], l->words[0]);
		return rewrite(l, 3, start);
	}
	start = hv_xasprintf("%s %s", l->words[1], l->words[0]);
	return rewrite(l, 2, start);
}

static char *resolve(const struct line *l)
{
	char *hint = by_phrase(l, l->used ? l->used : 1);

	if (!hint)
		hint = by_noun(l);
	if (!hint)
		hint = by_swap(l);
	if (!hint)
		hint = by_phrase(l, l->used);
	if (!hint && l->group && l->used <= l->group && !(l->command && l->used == 2))
		hint = in_group(l);
	if (hint || (l->command && !l->rewrites))
		return hint;
	if (l->command)
		return hint_of(l->command, l, l->used);
	return l->group ? NULL : without_group(l);
}

/* "backup web1 --full", "backup --all": `config save` has no such options. */
static char *as_vm_backup(const struct line *l)
{
	for (size_t i = 1; i < l->n && strcmp(l->words[0], "backup") == 0; i++)
		if (is_among(l->words[i],
			     "--wait|--target|--full|--storage|--mode|--all|--compress"))
			return rewrite(l, 1, "vm backup");
	return NULL;
}

/* A word of another tool may at least name the group. */
static char *help_of_noun(const struct line *l)
{
	const char *meant = "";

	if (l->command || !look_up(foreign_nouns, l->words, l->n, &meant))
		return NULL;
	if (*meant && strcmp(meant, "ha") != 0)
		return hv_xasprintf("help %s", meant);
	return is_among(l->words[0], "cluster|ha|ha-manager") ? hv_xstrdup("help cluster") : NULL;
}

/* A command alone, with an option or with a path has no second meaning. */
static bool is_unambiguous(const struct line *l)
{
	const char *word = l->used < l->n ? l->words[l->used] : "-";

	return l->command && (*word == '-' || strpbrk(word, "./:'") ||
			      (text_starts(l->command->words, "FILE") && !client_uses_token() &&
			       access(word, F_OK) == 0));
}

/* The name before a '=' stays outside the quotes, where the tables find it. */
static void put_quoted(struct buffer *b, const char *word)
{
	size_t plain = strspn(word, PLAIN_IN_A_SHELL), name = strcspn(word, "=");
	int bare = name < plain ? (int)name + 1 : 0;

	if (*word && !word[plain]) {
		buffer_printf(b, " %s", word);
		return;
	}
	buffer_printf(b, " %.*s'", bare, word);
	for (word += bare; *word; word++)
		buffer_printf(b, "%s%c", *word == '\'' ? "'\\'" : "",
			      *word == ' ' ? QUOTED_SPACE : *word);
	buffer_printf(b, "'");
}

/* A line stays empty if rewriting it could run out of room. */
static void line_init_typed(struct line *l, const char *const *words, size_t n)
{
	struct buffer text = {0};

	for (size_t i = 0; n <= CLI_EXEC_ARGS_MAX && i < n; i++)
		put_quoted(&text, words[i]);
	line_init(l, buffer_take(&text));
}

static char *whole_hint(char *hint)
{
	for (char *space; (space = strchr(hint, QUOTED_SPACE));)
		*space = ' ';
	return hv_xasprintf("hvcluster %s", hint);
}

char *command_suggest_options(const struct command *c, const char *const *words, size_t n)
{
	_cleanup_(line_done) struct line l = {0};
	_cleanup_free_ char *hint = NULL;

	line_init_typed(&l, words, n);
	if (!l.n)
		return NULL;
	hint = translate(c, l.words, l.n);
	return whole_hint(hint);
}

/* "export web1 web1.tar" has the words of `vm export`, and "export vm web1" lacks a plural. */
static char *as_export(const struct line *l)
{
	size_t count = words_before_options(l, 1);
	_cleanup_free_ char *plural = hv_xasprintf("%ss", l->words[1]);

	if (kind_find(plural))
		return hv_xasprintf("export %s%s%s", plural, count > 1 ? " " : "",
				    count > 1 ? l->words[2] : "");
	if (count > 1)
		return hv_xasprintf("vm export %s %s", l->words[1], l->words[2]);
	return hv_xasprintf("export vms %s", l->words[1]);
}

char *command_suggest(const char *const *words, size_t n)
{
	_cleanup_(line_done) struct line l = {0}, meant = {0};
	_cleanup_free_ char *hint = NULL;

	line_init_typed(&l, words, n);
	if (!l.n)
		return NULL;
	if (l.command && l.command->run == cmd_export && words_before_options(&l, 1)) {
		hint = kind_find(l.words[1]) ? NULL : as_export(&l);
		return hint ? whole_hint(hint) : NULL;
	}
	hint = is_unambiguous(&l) ? NULL : resolve(&l);
	if (!hint && words_before_options(&l, 1) <= 1)
		hint = as_vm_backup(&l);
	if (!hint)
		hint = help_of_noun(&l);
	if (!hint && !l.command && !l.group && glossary_has(l.words[0]))
		hint = hv_xasprintf("help %s", l.words[0]);
	if (!hint)
		return NULL;
	line_init(&meant, hv_xstrdup(hint));
	if (l.command && meant.command == l.command && meant.n - meant.used >= l.n - l.used)
		return NULL;
	return whole_hint(hint);
}
