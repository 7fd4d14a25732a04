/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Other ways to write a command's options, keys and words that run it (synonym.h). */
#include "base/text.h"
#include "cli/parse/abbreviation.h"
#include "cli/parse/commands.h"
#include "cli/parse/foreign_words.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/synonym.h"
#include "cli/parse/translate.h"
#include "cli/parse/types.h"

#include <string.h>

struct rewrite {
	const struct command *c;
	char *title;
	const char *const *typed;
	size_t n, next;
	const char *attached;	     /* the value of "--name=value", until it is taken */
	struct own_words line, keys; /* keys go behind the command's other words */
	size_t n_words;
	bool given[N_OPTIONS], changed;
};

void own_words_add(struct own_words *words, char *word)
{
	words->at = hv_xrealloc(words->at, words->n + 1, sizeof(*words->at));
	words->at[words->n++] = word;
}

void own_words_done(struct own_words *words)
{
	for (size_t i = 0; i < words->n; i++)
		free(words->at[i]);
	free(words->at);
}

static void rewrite_done(struct rewrite *r)
{
	free(r->title);
	own_words_done(&r->line);
	own_words_done(&r->keys);
}

/* `name` is a whole name, or "" for the option with that letter. */
static const struct option_row *option_of(const struct command *c, const char *name, char letter)
{
	for (int id = 0; id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];

		if ((letter ? row->letter == letter : strcmp(row->name, name) == 0) &&
		    (id == OPT_JSON || id == OPT_HELP || id == OPT_COLOR ||
		     options_have(c->options, id)))
			return row;
	}
	return NULL;
}

/* The option that the command itself reads in `flag`, such as "--mem" or "-y". */
static const struct option_row *own_option(const struct rewrite *r, const char *flag)
{
	const char *name = text_after(flag, "--");
	const struct option_row *row = name ? option_of(r->c, name, 0) : NULL;
	_cleanup_free_ char *whole = name && !row ? abbreviation_expand(r->title, name) : NULL;

	if (!name)
		return strlen(flag) == 2 ? option_of(r->c, "", flag[1]) : NULL;
	return whole ? option_of(r->c, whole, 0) : row;
}

static const char *peek_value(const struct rewrite *r)
{
	return r->attached ? r->attached : r->next < r->n ? r->typed[r->next] : NULL;
}

static const char *take_value(struct rewrite *r)
{
	const char *value = peek_value(r);

	r->next += value && !r->attached;
	r->attached = NULL;
	return value;
}

/* Other tools count a bare size in MiB or GiB, which only a hint may guess. */
static bool lacks_unit(const char *form, const char *value)
{
	const struct type *type = form_type(form);

	return type && (type->kind == TYPE_SIZE || type->kind == TYPE_RATE) &&
	       !value[strspn(value, "+0123456789")];
}

static bool is_certain(const char *form, const char *value)
{
	return value && *value != '-' && value_fits(form, value) && !lacks_unit(form, value);
}

/* Takes the option's value. False also for a second one, as in "--cpus 2 --cores 4". */
static bool take_option(struct rewrite *r, const struct option_row *row, const char **ret_value)
{
	const char *value = row->kind == FLAG ? r->attached : take_value(r);

	if ((r->given[row - option_rows] && row->kind != LIST) || !value != (row->kind == FLAG) ||
	    (value && lacks_unit(row->form, value)))
		return false;
	r->given[row - option_rows] = true;
	*ret_value = value;
	return true;
}

static bool put_option(struct rewrite *r, const struct option_row *row)
{
	const char *value;

	if (!take_option(r, row, &value))
		return false;
	own_words_add(&r->line,
		      hv_xasprintf("--%s%s%s", row->name, value ? "=" : "", value ? value : ""));
	return true;
}

static bool put_key(struct rewrite *r, const char *name, const char *value)
{
	_cleanup_free_ char *start = hv_xasprintf("%s=", name);

	for (size_t i = 0; i < r->keys.n; i++)
		if (text_starts(r->keys.at[i], start))
			return false;
	own_words_add(&r->keys, hv_xasprintf("%s%s", start, value));
	return true;
}

/* `host set` has its keys in the synopsis. */
static bool as_key(struct rewrite *r, const char *typed)
{
	_cleanup_free_ char *name = hv_xstrdup(typed), *first = hv_xasprintf(" %s=", typed),
			    *further = hv_xasprintf("|%s=", typed);
	struct key key = {.form = "TEXT"};

	for (char *dash; (dash = strchr(name, '-'));)
		*dash = '_';
	if (!strstr(r->c->words, first) && !strstr(r->c->words, further) &&
	    !key_find(r->c->keys, name, &key))
		return false;
	return is_certain(key.form, peek_value(r)) && put_key(r, name, take_value(r));
}

/* The value is the command's next word, if that has one of the types: "vm migrate a --host h". */
static bool as_word(struct rewrite *r, const char *types)
{
	_cleanup_free_ char *word = command_word(r->c, r->n_words);
	const char *form = word;

	for (const struct type *type = NULL; form_next(&form, &type);) {
		if (!type || (strcasecmp(type->name, types) != 0 && !is_one_of(type->name, types)))
			continue;
		if (!is_certain(type->name, peek_value(r)))
			return false;
		own_words_add(&r->line, hv_xstrdup(take_value(r)));
		r->n_words++;
		return true;
	}
	return false;
}

static bool by_row(struct rewrite *r, const struct foreign_option *f)
{
	const struct option_row *row = option_of(r->c, f->meant, 0);

	if (f->how == NEEDLESS)
		return !r->attached;
	if (f->how == AS_WORD)
		return as_word(r, f->meant);
	if (!row)
		return as_key(r, f->meant);
	return (row->kind == FLAG || is_certain(row->form, peek_value(r))) && put_option(r, row);
}

static bool applies(const struct rewrite *r, const struct foreign_option *f, const char *typed)
{
	return is_one_of(typed, f->typed) && (!*f->commands || is_one_of(r->title, f->commands));
}

static bool by_synonym(struct rewrite *r, const char *flag)
{
	_cleanup_free_ char *pair = hv_xasprintf("%s=%s", flag, peek_value(r) ? peek_value(r) : "");

	for (const struct foreign_option *f = synonym_options; f->typed; f++) {
		if (applies(r, f, pair))
			return take_value(r) && by_row(r, f);
		if (applies(r, f, flag) && by_row(r, f))
			return true;
	}
	return false;
}

static bool read_option(struct rewrite *r, const char *word)
{
	_cleanup_free_ char *flag = hv_xstrndup(word, strcspn(word, "="));
	const struct option_row *row = own_option(r, flag);
	const char *name = text_after(flag, "--");
	size_t at = r->next - 1;

	r->attached = word[strlen(flag)] ? word + strlen(flag) + 1 : NULL;
	if (row) { /* stays as it was typed: the parser alone knows what "--network" means */
		if (!take_option(r, row, &(const char *){0}))
			return false;
		for (; at < r->next; at++)
			own_words_add(&r->line, hv_xstrdup(r->typed[at]));
		return true;
	}
	r->changed = true;
	return by_synonym(r, flag) || (name && *name && (as_key(r, name) || as_word(r, name)));
}

/* A word too many may be an option: "vm create a memory=1G". A key may have a synonym: "cpus=2". */
static bool read_word(struct rewrite *r, const char *word)
{
	const char *equals = strchr(word, '=');
	_cleanup_free_ char *name = hv_xstrndup(word, strcspn(word, "="));
	_cleanup_free_ char *flag = hv_xasprintf("--%s", name),
			    *form = command_word(r->c, r->n_words);
	const struct option_row *row = option_of(r->c, name, 0);
	struct key key;

	r->attached = equals ? equals + 1 : NULL;
	if (equals && !r->c->keys && !r->c->many.done && r->n_words >= r->c->max_args) {
		r->changed = true;
		return row ? put_option(r, row) : by_synonym(r, flag);
	}
	if (equals && r->c->keys && form && strstr(form, "=VALUE")) {
		if (key_find(r->c->keys, name, &key) || !by_synonym(r, flag))
			return put_key(r, name, equals + 1);
		r->changed = true;
		return true;
	}
	own_words_add(&r->line, hv_xstrdup(word));
	r->n_words++;
	return true;
}

void synonym_words(const struct command *c, const char *const *words, size_t n,
		   struct own_words *ret)
{
	_cleanup_(rewrite_done) struct rewrite r = {
	    .c = c, .title = command_title(c), .typed = words, .n = n};

	while (r.next < n) {
		const char *word = words[r.next++];

		if (!(*word == '-' && word[1] ? read_option(&r, word) : read_word(&r, word)))
			return;
	}
	if (!r.changed)
		return;
	for (size_t i = 0; i < r.keys.n; i++)
		own_words_add(&r.line, steal_ptr(r.keys.at[i]));
	own_words_add(&r.line, NULL); /* so that an empty line differs from none */
	*ret = (struct own_words){r.line.at, r.line.n - 1};
	r.line = (struct own_words){0};
}
