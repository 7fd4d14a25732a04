/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/translate.h"

#include "base/size.h"
#include "base/text.h"
#include "cli/parse/abbreviation.h"
#include "cli/parse/commands.h"
#include "cli/parse/foreign_words.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/types.h"
#include "proto/redact.h"

#include <string.h>

#define OPTIONS_LISTED_MAX 10 /* in a synopsis; more are no help */

struct translation {
	const struct command *c;
	char *title;
	const char *const *typed;
	size_t n, next;
	const char *attached; /* the value of "--name=value", until it is taken */
	const char *words[TRANSLATE_WORDS_MAX];
	size_t n_words, n_keys;
	const char *placed[CLI_ARGS_MAX]; /* values of options that are words here */
	bool given[N_OPTIONS], selects;
	struct buffer keys, options, needless, unfit, guessed;
	const struct foreign_option *other; /* names another command */
	size_t other_at;
};

static void translation_done(struct translation *t)
{
	free(t->title);
	buffer_done(&t->keys);
	buffer_done(&t->options);
	buffer_done(&t->needless);
	buffer_done(&t->unfit);
	buffer_done(&t->guessed);
}

static void buffer_cut(struct buffer *b, size_t len)
{
	if (b->len > len)
		b->data[b->len = len] = '\0';
}

static bool is_listed(const char *list, const char *word)
{
	_cleanup_free_ char *all = hv_xasprintf("|%s|", list), *one = hv_xasprintf("|%s|", word);

	return strcasestr(all, one);
}

static const struct option_row *own_option(const struct command *c, const char *name)
{
	for (int id = 0; id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];

		if ((id == OPT_HELP || id == OPT_COLOR || options_have(c->options, id)) &&
		    (strcasecmp(row->name, name) == 0 ||
		     (strlen(name) == 1 && *name == row->letter)))
			return row;
	}
	return NULL;
}

/* The first free place of a word with one of the types, or -1. */
static int place_of(const struct translation *t, const char *types)
{
	for (int i = 0; i < CLI_ARGS_MAX; i++) {
		_cleanup_free_ char *word = command_word(t->c, (size_t)i);
		const char *form = word;

		for (const struct type *type = NULL; !t->placed[i] && form_next(&form, &type);)
			if (type && is_listed(types, type->name))
				return i;
	}
	return -1;
}

/* ---- values */

bool value_fits(const char *form, const char *value)
{
	const struct type *type = form_type(form);
	_cleanup_free_ char *why = NULL;
	uint64_t bytes;
	int64_t n;

	if (!type)
		return !form || is_listed(form, value);
	/* A hint repeats no secret. A webhook's URL is one. */
	if (type->kind == TYPE_SECRET || (strcmp(type->name, "EMAIL") == 0 && strstr(value, "://")))
		return false;
	if (strpbrk(form, "|,=:"))
		return true;
	if (type->kind == TYPE_CHOICE)
		return is_listed(type->offers, value);
	if (type->kind == TYPE_SIZE || type->kind == TYPE_RATE)
		return hv_parse_size(value + (*value == '+'), &bytes, &why);
	if (type->kind == TYPE_DURATION)
		return type_read_duration(value, type->unit_ms, &n, &why);
	if (type->kind == TYPE_NUMBER)
		return hv_parse_number(value, INT32_MIN, INT64_MAX, &n);
	return !is_listed("VM|HOST|STORAGE|SNAPSHOT|DISK", type->name) || !strpbrk(value, "/:='");
}

static const char *peek_value(const struct translation *t)
{
	const char *word = t->next < t->n ? t->typed[t->next] : NULL;

	if (t->attached)
		return t->attached;
	return word && (*word != '-' || strchr("0123456789", word[1])) ? word : NULL;
}

static const char *take_value(struct translation *t)
{
	const char *value = peek_value(t);

	t->next += value && !t->attached;
	t->attached = NULL;
	return value;
}

/* Proxmox VE writes "--online 1". False: the flag is switched off. */
static bool take_flag(struct translation *t)
{
	const char *value = peek_value(t);

	if (!value || (!t->attached && !is_listed("0|1|true|false", value)))
		return true;
	return is_listed("1|true|yes|on", take_value(t));
}

/* qm and virt-install count memory in MiB, and disks in GiB. "": the value needs no unit. */
static const char *unit_for(struct translation *t, const char *name, const char *form,
			    const char *typed)
{
	const struct type *type = form_type(form);
	bool memory = text_ends(name, "memory");
	int64_t n;

	if (memory && hv_parse_number(typed, 128, 262144, &n))
		return "M";
	if (!(memory || (strcmp(name, "disk") == 0 && type && type->kind == TYPE_SIZE)) ||
	    !hv_parse_number(typed, 1, memory ? 127 : 65536, &n))
		return "";
	buffer_join(&t->guessed, " and ", "%s", name);
	return memory && n >= 32 ? "M" : "G";
}

static bool put_value(struct translation *t, struct buffer *b, const char *name, const char *form)
{
	const char *typed = take_value(t);
	_cleanup_free_ char *value = NULL,
			    *key = typed ? hv_xstrndup(typed, strcspn(typed, "=")) : NULL;

	if (!typed || (strchr(typed, '=') && name_suggests_secret(key)))
		return false;
	value = hv_xasprintf("%s%s", typed, unit_for(t, name, form, typed));
	buffer_printf(b, "%s", value);
	return value_fits(form, value);
}

/* ---- options */

static bool put_option(struct translation *t, const struct option_row *row)
{
	if (t->given[row - option_rows] && row->kind != LIST)
		return false; /* "--sockets 2 --cores 4" */
	t->given[row - option_rows] = true;
	t->selects |= t->c->many.done && is_listed("all|tag", row->name);
	buffer_printf(&t->options, " --%s%s", row->name, row->kind == FLAG ? "" : " ");
	return row->kind == FLAG ? take_flag(t) : put_value(t, &t->options, row->name, row->form);
}

static bool put_key(struct translation *t, const char *name)
{
	_cleanup_free_ char *start = NULL;
	struct key key;

	if (!key_near(t->c->keys, name, &key))
		return false;
	start = hv_xasprintf(" %s=", key.name);
	if (t->keys.len && strstr(t->keys.data, start))
		return false;
	t->n_keys++;
	buffer_printf(&t->keys, "%s", start);
	return put_value(t, &t->keys, key.name, key.form);
}

static const struct foreign_option *entry_for(const struct translation *t, const char *name,
					      bool word)
{
	for (const struct foreign_option *f = foreign_options; f->typed; f++) {
		if (word != (f->how == NEEDLESS_WORD || f->how == OTHER_WORD) ||
		    !is_listed(f->typed, name))
			continue;
		if (*f->commands && !is_listed(f->commands, t->title))
			continue;
		if (f->how == AS_OPTION ? own_option(t->c, f->meant) != NULL
					: f->how != AS_WORD || place_of(t, f->meant) >= 0)
			return f;
	}
	return NULL;
}

/* `at` is the place of the option among the typed words. */
static bool follow(struct translation *t, const struct foreign_option *f, size_t at)
{
	int place = f->how == AS_WORD ? place_of(t, f->meant) : -1;

	if (place >= 0) {
		t->placed[place] = take_value(t);
		return t->placed[place];
	}
	if (f->how == AS_OPTION)
		return put_option(t, own_option(t->c, f->meant));
	if (f->how == AS_KEY)
		return put_key(t, f->meant);
	if (f->how == NEEDLESS) {
		buffer_join(&t->needless, " ", "%s", t->typed[at]);
		return take_flag(t);
	}
	if (f->how == AS_COMMAND && !take_flag(t))
		return false;
	t->other = f;
	t->other_at = at;
	return true;
}

static bool read_option(struct translation *t, size_t at)
{
	const char *word = t->typed[at] + strspn(t->typed[at], "-"), *equals = strchr(word, '=');
	_cleanup_free_ char *name = hv_xstrndup(word, strcspn(word, "=")), *pair = NULL,
			    *whole = NULL;
	const struct option_row *row = own_option(t->c, name);
	const struct foreign_option *f;
	struct key key;

	t->attached = equals ? equals + 1 : NULL;
	if (row)
		return put_option(t, row);
	pair = hv_xasprintf("%s=%s", name, peek_value(t) ? peek_value(t) : "");
	f = entry_for(t, pair, false);
	if (f)
		take_value(t);
	else
		f = entry_for(t, name, false);
	if (f)
		return follow(t, f, at);
	if (key_near(t->c->keys, name, &key))
		return put_key(t, name);
	for (int id = 0; id < N_OPTIONS; id++)
		if (options_show(t->c->options, id) && key_is_synonym(name, option_rows[id].name))
			return put_option(t, &option_rows[id]);
	whole =
	    *name && text_starts(t->typed[at], "--") ? abbreviation_expand(t->title, name) : NULL;
	row = whole ? own_option(t->c, whole) : NULL;
	return row && put_option(t, row);
}

/* ---- words */

static bool read_word(struct translation *t, const char *word)
{
	const struct foreign_option *f = entry_for(t, word, true);
	_cleanup_free_ char *name = hv_xstrndup(word, strcspn(word, "="));
	const char *after = peek_value(t);

	if (t->c->keys && word[strlen(name)] && !strpbrk(name, "/+")) {
		t->attached = word + strlen(name) + 1;
		f = entry_for(t, name, false);
		return f ? follow(t, f, t->next - 1) : put_key(t, name);
	}
	if (f && f->how == NEEDLESS_WORD &&
	    (after ? !strpbrk(after, "/=") : t->n_words >= t->c->min_args))
		buffer_join(&t->needless, " ", "%s", word);
	else
		t->words[t->n_words++] = text_starts(word, "vm:") ? word + strlen("vm:") : word;
	return true;
}

/*
 * Takes back what an unfit word has begun to write. The word after an unknown option is its value,
 * unless the command still lacks a word.
 */
static void leave_out(struct translation *t, size_t at, size_t keys_len, size_t options_len)
{
	const char *word = t->typed[at];

	buffer_join(&t->unfit, " ", "%.*s", text_starts(word, "-p") ? 2 : (int)strcspn(word, "="),
		    word); /* "-pPASSWORD" */
	buffer_cut(&t->keys, keys_len);
	buffer_cut(&t->options, options_len);
	if (*word == '-' && t->next == at + 1 && !strchr(word, '=') && t->n_words >= t->c->min_args)
		take_value(t);
}

static void read_all(struct translation *t)
{
	while (t->next < t->n) {
		size_t at = t->next++, keys_len = t->keys.len, options_len = t->options.len;
		const char *word = t->typed[at];

		t->attached = NULL;
		if (strcmp(word, "--") == 0)
			break;
		if (!(*word == '-' && word[1] ? read_option(t, at) : read_word(t, word)))
			leave_out(t, at, keys_len, options_len);
	}
	if (t->given[OPT_TIMEOUT] && !t->given[OPT_WAIT] && !t->c->waits &&
	    !t->c->waits_by_default && options_have(t->c->options, OPT_WAIT))
		buffer_printf(&t->options, " --wait");
}

/* False: their number or a type is wrong. */
static bool put_words(const struct translation *t, struct buffer *line)
{
	size_t i = t->selects, taken = 0;

	for (;; i++) {
		const char *word = i < CLI_ARGS_MAX ? t->placed[i] : NULL;
		_cleanup_free_ char *form = command_word(t->c, i);
		const struct foreign_option *f;

		if (!word && taken == t->n_words)
			break;
		word = word ? word : t->words[taken++];
		f = value_fits(form, word) ? NULL : entry_for(t, word, true);
		word = f && f->how == OTHER_WORD ? f->meant : word;
		if (!value_fits(form, word) ||
		    (form && strstr(form, "=VALUE") && !strchr(word, '=')))
			return false;
		buffer_printf(line, " %s", word);
	}
	for (size_t k = 0; k < CLI_ARGS_MAX; k++)
		if (t->placed[k] && (k >= i || (!k && t->selects)))
			return false;
	i += t->n_keys + t->n - t->next;
	return i >= t->c->min_args && i <= t->c->max_args;
}

/* Nearly every change has these two, so they do not help to find the option that was meant. */
static bool is_offered(const struct translation *t, enum option_id id)
{
	return options_show(t->c->options, id) && id != OPT_TRIAL && id != OPT_YES;
}

static char *synopsis(const struct translation *t)
{
	struct buffer b = {0};
	size_t count = 0;

	buffer_printf(&b, "%s%s%s", t->title, *t->c->words ? " " : "", t->c->words);
	if (!t->unfit.len && !t->options.len)
		return buffer_take(&b);
	for (int id = 0; id < N_OPTIONS; id++)
		count += is_offered(t, id);
	for (int id = 0; count <= OPTIONS_LISTED_MAX && id < N_OPTIONS; id++)
		if (is_offered(t, id))
			buffer_printf(&b, " [--%s]", option_rows[id].name);
	if (count > OPTIONS_LISTED_MAX)
		buffer_printf(&b, " [OPTION...]");
	if (t->unfit.len)
		buffer_printf(&b, "  # not taken as typed: %s; see hvcluster help %s",
			      t->unfit.data, t->title);
	return buffer_take(&b);
}

static char *as_other_command(const struct translation *t)
{
	_cleanup_free_ char *meant = hv_xstrdup(t->other->meant);
	const char *words[TRANSLATE_WORDS_MAX] = {0};
	const struct command *c;
	size_t n = 0, used = 0;

	if (t->other->how == AS_HINT && (t->options.len || t->keys.len || t->unfit.len))
		return hv_xasprintf("%s  # for %s alone, without the other options", meant,
				    t->typed[t->other_at]);
	if (t->other->how == AS_HINT)
		return steal_ptr(meant);
	for (char *rest = meant; rest;)
		words[n++] = strsep(&rest, " ");
	c = command_find(words, n, &used);
	hv_assert(c);
	for (size_t i = 0; i < t->n && n < ARRAY_SIZE(words); i++)
		if (i != t->other_at)
			words[n++] = t->typed[i];
	return translate(c, words + used, n - used);
}

/* An unknown option may have been meant to spare something, which matters unless nothing is harmed. */
static bool may_leave_out(const struct translation *t)
{
	return command_is_harmless(t->c) || is_listed("vm create|vm clone", t->title);
}

static void put_remarks(const struct translation *t, struct buffer *line)
{
	_cleanup_buffer_ struct buffer remarks = {0};

	if (t->needless.len)
		buffer_join(&remarks, "; ", "not needed here: %s", t->needless.data);
	if (t->guessed.len)
		buffer_join(&remarks, "; ", "check the unit of %s", t->guessed.data);
	if (t->unfit.len)
		buffer_join(&remarks, "; ", "without %s: see hvcluster help %s", t->unfit.data,
			    t->title);
	if (remarks.len)
		buffer_printf(line, "  # %s", remarks.data);
}

char *translate(const struct command *c, const char *const *words, size_t n)
{
	_cleanup_(translation_done) struct translation t = {
	    .c = c, .title = command_title(c), .typed = words, .n = n};
	_cleanup_buffer_ struct buffer line = {0};

	hv_assert(n <= TRANSLATE_WORDS_MAX);
	read_all(&t);
	if (t.other)
		return as_other_command(&t);
	buffer_printf(&line, "%s", t.title);
	if ((t.unfit.len && !may_leave_out(&t)) || !put_words(&t, &line))
		return synopsis(&t);
	buffer_printf(&line, "%s%s%s", t.keys.len ? t.keys.data : "",
		      t.options.len ? t.options.data : "", t.next < n ? " --" : "");
	for (size_t i = t.next; i < n; i++)
		buffer_printf(&line, " %s", words[i]);
	put_remarks(&t, &line);
	return buffer_take(&line);
}
