/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/parameters.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/access/gate.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"

#include <ctype.h>

static void set_name(struct parameter *p, const char *prefix, const char *name)
{
	snprintf(p->name, sizeof(p->name), "%s%s", prefix, name);
	for (char *at = p->name; *at; at++)
		*at = (char)(*at == '-' ? '_' : tolower((unsigned char)*at));
}

static const char *name_of_word(const struct command *c, const char *form)
{
	const struct type *type = form_type(form);

	if (islower((unsigned char)*form))
		return strchr(form, '=')	   ? "setting"
		       : text_starts(form, "add|") ? "action"
						   : "kind";
	if (c->streams && type->kind == TYPE_CONTENT) /* without it the file is the body */
		return "url";
	return strcmp(type->name, "N") == 0 ? "number" : type->name;
}

static const char *word_at(const struct command *c, size_t i)
{
	const char *word = c->words;

	for (; i && word; i--)
		word = strchr(word, ' ') ? strchr(word, ' ') + 1 : NULL;
	return word && *word ? word : NULL;
}

bool parameter_of_word(const struct command *command, size_t i, struct parameter *ret)
{
	const char *word = word_at(command, i);
	_cleanup_free_ char *form = word ? command_word(command, i) : NULL;
	const struct type *type = form_type(form), *file = gate_file_type(form);
	bool several = i == 0 && command->many.done;

	if (!form || (command->keys && type && type->kind == TYPE_KEY))
		return false;
	*ret = (struct parameter){.help = type ? type->help : "",
				  .place = PARAMETER_WORD,
				  .required = *word != '[',
				  .repeats = !several && !word_at(command, i + 1) &&
					     command->max_args > i + 1,
				  .joins = several || strchr(form, ',')};
	snprintf(ret->form, sizeof(ret->form), "%s", form);
	set_name(ret, "", name_of_word(command, form));
	if (file && file->kind == TYPE_OUTPUT)
		ret->shape = SHAPE_ANSWER;
	else if (file && !command->streams)
		ret->shape = SHAPE_BODY;
	else if (file)
		ret->required = false;
	return true;
}

static void append(struct parameters *all, const struct parameter *p)
{
	all->at = hv_xrealloc(all->at, all->count + 1, sizeof(*all->at));
	all->at[all->count++] = *p;
}

static bool has_word(const struct command *c, const char *name)
{
	struct parameter word;

	for (size_t i = 0; parameter_of_word(c, i, &word); i++)
		if (parameter_is_named(&word) && strcmp(word.name, name) == 0)
			return true;
	return false;
}

/* `vm start VM HOST` may also mean two VMs, which --on cannot. */
static bool is_host_with_option(const struct command *c, const struct parameter *word)
{
	for (enum option_id id = 0; strcmp(word->form, "HOST]") == 0 && id < N_OPTIONS; id++)
		if (options_show(c->options, id) && option_rows[id].form &&
		    strcmp(option_rows[id].form, "HOST") == 0)
			return true;
	return false;
}

static bool is_offered(const struct route *route, enum option_id id)
{
	const enum option_id *for_terminals =
	    OPTIONS(OPT_JSON, OPT_NO_WAIT, OPT_PROGRESS, OPT_SECRET_STDIN, OPT_MORE_PATHS,
		    OPT_OVERWRITE, OPT_EXIT_STATUS, OPT_ONCE, OPT_IMAGE_SIZE, OPT_OUTPUT);
	const enum option_id *selectors =
	    OPTIONS(OPT_EVERY_VM, OPT_WITH_TAGS, OPT_SWITCH_TAGS, OPT_REPLICA_TAG, OPT_RESTORE_ALL);
	const struct command *c = route->command;

	if (!options_show(c->options, id) || options_have(for_terminals, id) ||
	    (options_have(selectors, id) && route_has_word(route, "vm")))
		return false;
	if (strcmp(route->method, "GET") != 0)
		return true;
	/* A GET changes nothing. */
	return !gate_changes(c->variant.sends.request && c->variant.option == id ? &c->variant.sends
										 : &c->sends);
}

static void add_option(const struct route *route, enum option_id id, struct parameters *all)
{
	const struct option_row *row = &option_rows[id];
	const struct type *file = gate_file_type(row->form);
	struct parameter p = {.help = row->help,
			      .place = PARAMETER_OPTION,
			      .shape = row->kind == FLAG ? SHAPE_FLAG : SHAPE_TEXT,
			      .option = id,
			      .repeats = row->kind == LIST,
			      .joins = row->form && strchr(row->form, ',')};

	snprintf(p.form, sizeof(p.form), "%s", row->form ? row->form : "");
	set_name(&p, "", row->name);
	if (has_word(route->command, p.name) && strcmp(p.name, "host") != 0)
		set_name(&p, "with_", row->name);
	if (file && file->kind == TYPE_OUTPUT)
		p.shape = route->command->streams ? SHAPE_ANSWER : SHAPE_WANTS_FILE;
	else if (file)
		p.shape = SHAPE_FILE_TEXT;
	/* A random one would be in the answer only, which a client may not wait for. */
	p.required = id == OPT_PASSWORD_FILE && route->command->run == cmd_backups_target_password;
	append(all, &p);
}

void parameters_of(const struct route *route, struct parameters *ret)
{
	const struct command *c = route->command;
	bool only_reads = strcmp(route->method, "GET") == 0 && gate_changes(&c->sends);
	struct parameter p;
	struct key key;

	*ret = (struct parameters){0};
	for (enum option_id id = 0; id < N_OPTIONS; id++)
		if (is_offered(route, id))
			add_option(route, id, ret);
	for (size_t i = 0; parameter_of_word(c, i, &p); i++) {
		p.in_path = route_has_word(route, p.name);
		p.required = p.in_path || (p.required && !(i == 0 && c->many.done));
		if (p.in_path || !(only_reads || is_host_with_option(c, &p)))
			append(ret, &p);
	}
	for (size_t i = 0; key_at(c->keys, i, &key); i++) {
		p = (struct parameter){.help = key.help, .place = PARAMETER_KEY, .joins = true};
		snprintf(p.form, sizeof(p.form), "%s", key.form);
		set_name(&p, "", key.name);
		append(ret, &p);
	}
}

void parameters_done(struct parameters *all)
{
	free(steal_ptr(all->at));
}

bool parameter_is_named(const struct parameter *p)
{
	return p->shape != SHAPE_BODY && p->shape != SHAPE_ANSWER;
}

const struct parameter *parameter_find(const struct parameters *all, const char *name)
{
	for (size_t i = 0; i < all->count; i++)
		if (parameter_is_named(&all->at[i]) && strcmp(all->at[i].name, name) == 0)
			return &all->at[i];
	return NULL;
}

bool parameters_have(const struct parameters *all, enum parameter_shape shape)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->at[i].shape == shape)
			return true;
	return false;
}
