/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A refusal of a bad value says which word, option or key has it (cli/output/fault.h). */
#include "tests/unit/world_server.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/types.h"
#include "clusterd/requests/command.h"

#define BAD "b@d/!" /* no name, number or address, and no file that could be made */
#define SHARES 4

TestSuite(cli_faults, .timeout = 600);

/* ---- clusterd's checks and the brain's. What they accept ends there, so nothing is ever done. */

static void judge(struct world *w, const Hv__Command *sent, Hv__ControlResponse *r)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	_cleanup_message_ Hv__Command *cmd = message_copy(&sent->base);
	const struct action *reply = NULL;
	Hv__Event ev = HV__EVENT__INIT;
	const char *why = NULL;
	Hv__Command stepped;
	enum hv_rc rc;

	vm_add(w, "web1", 512, 0, false);
	rc = command_prepare(w->c, cmd, &plan);
	if (rc != HV_OK) {
		r->rc = view_pass_on(r, rc, plan.hint, plan.text, plan.wording);
		return;
	}
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	ev.proposer = 1;
	if (!event_valid(&ev, &why)) {
		r->rc = view_fail(r, HV_BAD_INPUT, NULL, "%s", why ? why : "malformed");
		return;
	}
	stepped = *cmd; /* command() gives it an actor that is not on the heap */
	command(w, &stepped);
	for (size_t i = 0; i < w->out.count; i++)
		if (w->out.items[i].kind == ACTION_REPLY && w->out.items[i].rc != HV_OK)
			reply = &w->out.items[i];
	r->rc = reply ? view_pass_on(r, reply->rc, reply->hint, reply->text, reply->wording)
		      : HV_CANCELLED;
}

static enum server_act answer(const Hv__ControlRequest *request, unsigned n,
			      Hv__ControlResponse *ret)
{
	static Hv__ControlResponse *made;
	struct world *w;

	if (request->body_case == HV__CONTROL_REQUEST__BODY_QUERY || n > 20) {
		ret->rc = HV_CANCELLED;
		return SERVER_ANSWER;
	}
	if (request->body_case != HV__CONTROL_REQUEST__BODY_COMMAND)
		return answer_from_world(request, n, ret);
	message_freep(&made);
	made = MESSAGE_NEW(control_response);
	w = world_new(3);
	judge(w, request->command, made);
	world_free(w);
	*ret = *made;
	return SERVER_ANSWER;
}

/* ---- command lines */

/* Such a row does work on this machine, or may reach another one. */
static bool acts_by_itself(const struct command *c)
{
	const char *form = c->words;
	const struct type *type;

	while (form_next(&form, &type))
		if (type && (type->kind == TYPE_URL || type->kind == TYPE_SECRET ||
			     strcmp(type->name, "ADDRESS") == 0))
			return true;
	return !c->sends.request || c->run == cmd_vm_edit || c->run == cmd_vm_console ||
	       text_starts(c->name, "provider") || text_starts(c->name, "directory");
}

/* The caller frees. */
static char *good_value(const char *form)
{
	static const char *const values[][2] = {{"VM", "web1"},
						{"HOST", "host2"},
						{"DEVICE", "bmc"},
						{"DISK", "vda"},
						{"SIZE", "1G"},
						{"ID", "1"},
						{"PATH", "/nowhere/new"},
						{"KEY", "notes=new"},
						{"OUTPUT", "/nowhere/new"},
						{"FOLDER", "/nowhere/new"}};
	const struct type *type = form_type(form);
	json_auto_t *choices = form_choices(form);

	for (size_t i = 0; type && i < ARRAY_SIZE(values); i++)
		if (strcmp(type->name, values[i][0]) == 0)
			return hv_xstrdup(values[i][1]);
	return hv_xstrdup(json_array_size(choices) ? json_string_value(json_array_get(choices, 0))
						   : "new");
}

/* The error of the command with `count` good words, but a bad one at `bad`, and with `more`. */
static json_t *error_of(const struct command *c, size_t count, size_t bad, const char *more)
{
	_cleanup_free_ char *title = command_title(c);
	_cleanup_buffer_ struct buffer line = {0};
	json_auto_t *document = NULL;

	buffer_printf(&line, "hvcluster %s --json", title);
	if (options_have(c->options, OPT_YES))
		buffer_printf(&line, " --yes");
	for (size_t i = 0; i < count; i++) {
		_cleanup_free_ char *form = command_word(c, i), *good = good_value(form);

		buffer_printf(&line, " %s", i == bad ? BAD : good);
	}
	buffer_printf(&line, "%s", more);
	document = json_loads(cli_run(&(struct server){.answer = answer}, line.data)->out,
			      JSON_DISABLE_EOF_CHECK, NULL);
	return json_incref(json_object_get(document, "error"));
}

struct law {
	const struct command *command;
	json_t *usual; /* the error without a bad value; may be NULL */
	unsigned refused, wrong;
};

/* These refusals come as a finished sentence, and declare nothing. The list only shrinks. */
static bool is_gap(const char *title, const char *about)
{
	static const char *const gaps[][2] = {
	    {"vm overlay", "PATH"},
	    {"backups acknowledge", "--target"},
	    {"settings set", "KEY"},
	    {"settings set", "VALUE"},
	    {"access grant list", "WHO"},
	    {"api set", "--address"},
	    {"api set", "--name"},
	    {"api set", "--trusted-proxy"},
	    {"api enable", "--address"},
	    {"api enable", "--name"},
	    {"api enable", "--trusted-proxy"},
	    {"help", "COMMAND"},
	    {"project add", "--image"},
	    {"project add", "--tag"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(gaps); i++)
		if (strcmp(gaps[i][0], title) == 0 && strcmp(gaps[i][1], about) == 0)
			return true;
	return false;
}

static bool is_same(const json_t *error, const json_t *other)
{
	return other && json_equal(json_object_get(error, "text"), json_object_get(other, "text"));
}

/* Takes `error`. One that the command also has without the bad value is about something else. */
static void must_be_about(struct law *law, json_t *error, const char *about)
{
	_cleanup_free_ char *title = command_title(law->command);
	const char *code = error ? text_at(error, "code") : "";

	/* Most objects of these lines do not exist, and the brain repeats no name that is malformed. */
	if (strcmp(code, "BAD_INPUT") == 0 || strcmp(code, "USAGE") == 0 ||
	    (strcmp(code, "NOT_FOUND") == 0 && strstr(text_at(error, "text"), BAD))) {
		bool is_usual = is_same(error, law->usual);

		law->refused += !is_usual;
		if (!is_usual && strcmp(text_at(error, "about"), about) != 0 &&
		    !is_gap(title, about)) {
			law->wrong++;
			cr_log_error("%s: about '%s', not '%s': %s", title, text_at(error, "about"),
				     about, text_at(error, "text"));
		}
	}
	json_decref(error);
}

static void try_words(struct law *law)
{
	const struct command *c = law->command;

	for (size_t i = 0; i < c->max_args && i <= c->min_args; i++) {
		_cleanup_free_ char *form = command_word(c, i);
		_cleanup_free_ char *name = form ? command_word_name(form) : NULL;

		if (name)
			must_be_about(law,
				      error_of(c, i + 1 > c->min_args ? i + 1 : c->min_args, i, ""),
				      name);
	}
}

/* `only_read`: --help ends the command once its options are read. */
static void try_options(struct law *law, bool only_read)
{
	const struct command *c = law->command;

	for (const enum option_id *id = c->options; id && *id != N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[*id];
		_cleanup_free_ char *name = hv_xasprintf("--%s", row->name);
		_cleanup_free_ char *more =
		    hv_xasprintf(" %s=" BAD "%s", name, only_read ? " --help" : "");
		json_t *error = row->kind != FLAG && row->help
				    ? error_of(c, c->min_args, SIZE_MAX, more)
				    : NULL;

		/* The option may lead to another refusal, whatever its value is. */
		if (error && !only_read && strcmp(text_at(error, "about"), name) != 0) {
			_cleanup_free_ char *good = good_value(row->form);
			_cleanup_free_ char *fine = hv_xasprintf(" %s=%s", name, good);
			json_auto_t *other = error_of(c, c->min_args, SIZE_MAX, fine);

			if (is_same(error, other))
				json_decref(steal_ptr(error));
		}
		must_be_about(law, error, name);
	}
}

static void try_keys(struct law *law)
{
	const struct command *c = law->command;
	size_t count = 0;
	struct key key;

	for (; count < c->min_args; count++) {
		_cleanup_free_ char *form = command_word(c, count);

		if (form_type(form) && form_type(form)->kind == TYPE_KEY)
			break;
	}
	for (size_t i = 0; key_at(c->keys, i, &key); i++) {
		_cleanup_free_ char *name = hv_xasprintf("%s=", key.name);
		_cleanup_free_ char *more = hv_xasprintf(" %s" BAD, name);

		must_be_about(law, error_of(c, count, SIZE_MAX, more), name);
	}
}

/* Each test takes a share of the rows, and they run side by side. */
static void try_rows(size_t first)
{
	struct law law = {0};

	vm_add(serve(world_new(3)), "web1", 512, 0, false);
	for (size_t i = first; i < command_count(); i += SHARES) {
		const struct command *c = law.command = command_at(i);

		if (!options_have(c->options, OPT_JSON))
			continue;
		law.usual = acts_by_itself(c) ? NULL : error_of(c, c->min_args, SIZE_MAX, "");
		try_options(&law, acts_by_itself(c));
		if (!acts_by_itself(c)) {
			try_words(&law);
			try_keys(&law);
		}
		json_decref(law.usual);
	}
	cr_assert_eq(law.wrong, 0, "%u of %u refusals", law.wrong, law.refused);
	cr_assert_gt(law.refused, 50);
	world_free(served);
}

Test(cli_faults, a_bad_value_is_blamed_on_its_word_option_or_key_1)
{
	try_rows(0);
}

Test(cli_faults, a_bad_value_is_blamed_on_its_word_option_or_key_2)
{
	try_rows(1);
}

Test(cli_faults, a_bad_value_is_blamed_on_its_word_option_or_key_3)
{
	try_rows(2);
}

Test(cli_faults, a_bad_value_is_blamed_on_its_word_option_or_key_4)
{
	try_rows(3);
}
