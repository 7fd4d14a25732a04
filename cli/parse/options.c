/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/options.h"

#include "base/text.h"
#include "cli/parse/abbreviation.h"
#include "cli/output/format.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/types.h"
#include "proto/wording.h"

#include <getopt.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

static bool read_number(const struct option_row *row, const char *value, int64_t *ret,
			char **ret_why)
{
	const struct type *type = form_type(row->form);
	bool is_duration = type && type->kind == TYPE_DURATION;
	const char *unit = !is_duration ? "" : type->unit_ms == 1000 ? "s" : "d";
	_cleanup_free_ char *why = NULL;

	if (is_duration && !type_read_duration(value, type->unit_ms, ret, &why)) {
		*ret_why = wording_format(LEAD_OPT("--%s") "%s", row->name, why);
		return false;
	}
	if (is_duration ? *ret >= row->min && *ret <= row->max
			: hv_parse_number(value, row->min, row->max, ret))
		return true;
	*ret_why = wording_format(
	    OPT("--%s") " takes a %s from %" PRId64 "%s to %" PRId64 "%s, not " SUBJECT, row->name,
	    is_duration ? "duration" : "whole number", row->min, unit, row->max, unit, value);
	return false;
}

static enum hv_rc store(struct options *o, const struct option_row *row, const char *value,
			char **ret_why)
{
	void *field = (char *)o + row->field;
	struct option_list *list = field;
	int64_t n = 0;

	switch (row->kind) {
	case FLAG:
		*(bool *)field = true;
		return HV_OK;
	case TEXT:
		*(const char **)field = value;
		return HV_OK;
	case U32:
	case I32:
		if (!read_number(row, value, &n, ret_why))
			return HV_BAD_INPUT;
		if (row->kind == U32)
			*(uint32_t *)field = (uint32_t)n;
		else
			*(int32_t *)field = (int32_t)n;
		return HV_OK;
	case LIST:
		if (list->count == (row->max ? ARRAY_SIZE(list->items) : HV_MAX_DEVICE_OPTIONS)) {
			*ret_why = wording_format(OPT("--%s") " may be given %zu times at most",
						  row->name, list->count);
			return HV_BAD_INPUT;
		}
		list->items[list->count++] = value;
		return HV_OK;
	}
	return HV_INTERNAL;
}

bool options_have(const enum option_id *list, enum option_id id)
{
	for (; list && *list != N_OPTIONS; list++)
		if (*list == id || (id == OPT_NO_WAIT && *list == OPT_WAIT))
			return true;
	return false;
}

bool options_show(const enum option_id *list, enum option_id id)
{
	return options_have(list, id) && option_rows[id].help;
}

static bool is_accepted(const enum option_id *list, enum option_id id)
{
	return id == OPT_JSON || id == OPT_COLOR || id == OPT_HELP || options_have(list, id);
}

/* The two tables of getopt(3). */
struct getopt_tables {
	struct option longs[N_OPTIONS + 1];
	char letters[3 * N_OPTIONS + 3];
};

static void make_tables(struct getopt_tables *t, const enum option_id *allowed, bool stop_at_word)
{
	size_t n = 0, m = 0;

	memset(t, 0, sizeof(*t));
	if (stop_at_word)
		t->letters[m++] = '+';
	/* Makes getopt tell a missing value from an unknown option, and print nothing. */
	t->letters[m++] = ':';
	for (int id = 0; id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];

		if (!is_accepted(allowed, id))
			continue;
		t->longs[n].name = row->name;
		t->longs[n].has_arg = row->kind == FLAG ? no_argument : required_argument;
		t->longs[n++].val = 256 + id;
		if (!row->letter)
			continue;
		t->letters[m++] = row->letter;
		if (row->kind != FLAG)
			t->letters[m++] = ':';
	}
}

static int id_of(int c, const enum option_id *allowed)
{
	if (c >= 256)
		return c - 256;
	for (int id = 0; id < N_OPTIONS; id++) {
		if (is_accepted(allowed, id) && option_rows[id].letter == c)
			return id;
	}
	return -1;
}

/* getopt does not tell an unknown option from a beginning that several have. */
static char *option_unknown(const struct getopt_tables *t, const char *word, bool *ret_no_such)
{
	_cleanup_free_ char *typed = hv_xstrndup(word, strcspn(word, "=")), *list = NULL;
	const char *name = typed + strspn(typed, "-"), *near = NULL;

	for (const struct option *l = t->longs; l->name; l++) {
		_cleanup_free_ char *before = NULL;

		if (key_is_synonym(name, l->name) ||
		    (!near && strlen(name) > 3 && format_distance(name, l->name) == 1))
			near = l->name;
		if (strncmp(l->name, name, strlen(name)) != 0)
			continue;
		before = list;
		list = hv_xasprintf("%s%s--%s", before ? before : "", before ? ", " : "", l->name);
	}
	*ret_no_such = !list;
	if (list)
		return wording_format("'%s' is short for several options: %s", typed, list);
	return near ? wording_format("there is no option '%.80s' here, but there is " OPT("--%s"),
				     typed, near)
		    : wording_format("there is no option '%.80s' here", typed);
}

/* The next option, as getopt_long(3) returns it; an abbreviation of several is the oldest of them. */
static int next_option(const struct getopt_tables *t, const char *command, int argc, char **argv)
{
	int c = getopt_long(argc, argv, t->letters, t->longs, NULL);
	_cleanup_free_ char *typed = NULL, *name = NULL;

	if (c != '?' || optopt)
		return c;
	typed = hv_xstrndup(argv[optind - 1], strcspn(argv[optind - 1], "="));
	name = abbreviation_expand(command ? command : "", typed + strlen("--"));
	for (const struct option *l = t->longs; name && l->name; l++) {
		if (strcmp(l->name, name) != 0)
			continue;
		optind--; /* the same word again, with this option alone */
		return getopt_long(argc, argv, t->letters, (const struct option[]){*l, {0}}, NULL);
	}
	return c;
}

/* The word of the option that getopt has just returned. */
static const char *option_word(char *const *argv)
{
	return argv[optind - (optarg == argv[optind - 1] ? 2 : 1)];
}

static bool needs_whole_name(const char *command, enum option_id id, const char *word)
{
	const char *name = option_rows[id].name;
	_cleanup_free_ char *listed = NULL;

	/* --no-wait comes with --wait, and has no place of its own in the table. */
	if (id == OPT_NO_WAIT || strcspn(word, "=") == strlen("--") + strlen(name))
		return false;
	listed = abbreviation_expand(command ? command : "", name);
	return !listed || strcmp(listed, name) != 0;
}

/* --network is short for --network-config in older scripts, whose value then names a file. */
static bool means_net(char *const *argv)
{
	const char *word = option_word(argv);
	struct stat st;

	if (strcmp(word, "--network") != 0 && !text_starts(word, "--network="))
		return false;
	return strcmp(optarg, "-") != 0 && !strchr(optarg, '/') &&
	       (stat(optarg, &st) != 0 || S_ISDIR(st.st_mode));
}

enum hv_rc options_parse(struct options *o, const char *command, const enum option_id *allowed,
			 int argc, char **argv, const char **args, size_t *ret_n, char **ret_why)
{
	const char *values[N_OPTIONS] = {0};
	struct getopt_tables tables;
	size_t n = 0;
	int c;

	make_tables(&tables, allowed, !command);
	optind = 0; /* glibc: starts from the beginning, whatever was read before */
	opterr = 0;
	while ((c = next_option(&tables, command, argc, argv)) != -1) {
		const char *word = optind > 0 ? argv[optind - 1] : "";
		int id = id_of(c, allowed);
		enum hv_rc rc;

		if (id < 0) {
			o->no_such = c != ':' && optopt && optopt < 256;
			if (c == ':')
				*ret_why = wording_format("the option '%s' needs a value", word);
			else if (o->no_such)
				*ret_why = hv_xasprintf("there is no option '-%c' here", optopt);
			else if (optopt)
				*ret_why = wording_format("the option '%s' takes no value", word);
			else
				*ret_why = option_unknown(&tables, word, &o->no_such);
			o->unknown = optopt ? NULL : word;
			return HV_USAGE;
		}
		if (c >= 256 && needs_whole_name(command, id, option_word(argv))) {
			*ret_why =
			    hv_xasprintf("write the option '--%s' in full", option_rows[id].name);
			return HV_USAGE;
		}
		if (id == OPT_NETWORK_CONFIG && means_net(argv))
			id = OPT_NETS;
		if (option_rows[id].kind != LIST && values[id] && strcmp(values[id], optarg) != 0)
			o->overridden = option_rows[id].name;
		values[id] = option_rows[id].kind == FLAG ? NULL : optarg;
		rc = store(o, &option_rows[id], optarg, ret_why);
		if (rc != HV_OK)
			return rc;
		o->given[id] = true;
	}
	for (int i = optind; i < argc; i++)
		args[n++] = argv[i];
	*ret_n = n;
	return HV_OK;
}

const char *options_text(const struct options *o, const char *name)
{
	for (int id = 0; id < N_OPTIONS; id++)
		if (option_rows[id].kind == TEXT && strcmp(option_rows[id].name, name) == 0)
			return *(const char *const *)((const char *)o + option_rows[id].field);
	return NULL;
}

const char *options_value(const enum option_id *list, const char *word)
{
	for (int id = 0; id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];

		if (!is_accepted(list, id))
			continue;
		if (row->kind != FLAG && (strncmp(word, "--", 2) == 0
					      ? strcmp(word + 2, row->name) == 0
					      : row->letter && word[1] == row->letter && !word[2]))
			return row->form;
	}
	return NULL;
}

void options_names(const enum option_id *list, const struct out *o)
{
	for (int id = 0; id < N_OPTIONS; id++)
		if (is_accepted(list, id) && option_rows[id].help)
			fprintf(o->file, "--%s\n", option_rows[id].name);
	if (!list)
		fprintf(o->file, "--version\n");
}

void options_describe(const enum option_id *list, const struct out *o)
{
	for (int id = 0; id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];
		char letter[8] = "    ", name[64];

		if (!options_show(list, id))
			continue;
		if (row->letter)
			snprintf(letter, sizeof(letter), "-%c, ", row->letter);
		snprintf(name, sizeof(name), "--%s%s%s", row->name, row->form ? " " : "",
			 row->form ? row->form : "");
		fprintf(o->file, "  %s%s", letter, name);
		out_beside(o, (unsigned)(6 + strlen(name)), 31, row->help);
	}
}
