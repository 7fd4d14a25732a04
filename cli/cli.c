/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/document.h"
#include "cli/output/fault.h"
#include "cli/output/format.h"
#include "cli/access/gate.h"
#include "cli/parse/glossary.h"
#include "cli/parse/keys.h"
#include "cli/output/notice.h"
#include "cli/access/permitted.h"
#include "cli/access/stand_in.h"
#include "cli/parse/synonym.h"
#include "cli/parse/translate.h"
#include "cli/vm/bulk.h"
#include "cli/vm/cloud_settings.h"
#include "cli/parse/values.h"
#include "proto/message.h"

#include <errno.h>
#include <jansson.h>
#include <stdarg.h>
#include <string.h>

void response_freep(Hv__ControlResponse **response)
{
	if (*response)
		hv__control_response__free_unpacked(*response, NULL);
}

/* ---------------------------------------------------------------- saying what went wrong */

static void error_as_json(struct cli *cli, enum hv_rc rc, const char *plain, const char *text,
			  const char *hint)
{
	json_t *object = document_of_error(rc, plain, hint);

	fault_describe(cli, json_object_get(object, "error"), text, hint);
	if (cli->json_extra)
		json_object_update(object, cli->json_extra);
	document_put_as(cli, object, JSON_COMPACT | JSON_ENSURE_ASCII);
}

/* "storage status" is the command "storage" with a bad path, and was meant as another. */
static const char *best_hint(const struct cli *cli, enum hv_rc rc, const char *hint)
{
	if (cli->other_meaning &&
	    (rc == HV_USAGE || rc == HV_BAD_INPUT || rc == HV_NOT_FOUND || rc == HV_IO))
		return cli->other_meaning;
	return hint ? hint : "";
}

enum hv_rc cli_fail(struct cli *cli, enum hv_rc rc, const char *hint, const char *fmt, ...)
{
	_cleanup_free_ char *worded = NULL, *raw = NULL, *text = NULL;
	_cleanup_free_ char *ways = fault_trusted(cli, best_hint(cli, rc, hint));
	_cleanup_free_ char *raw_hint = wording_plain(ways),
			    *clean_hint = format_clean(raw_hint, false);
	va_list ap;

	va_start(ap, fmt);
	worded = wording_vformat(fmt, ap);
	va_end(ap);
	raw = wording_plain(worded);
	text = format_clean(raw, true);
	fflush(cli->out.file); /* so that the error stands behind the output */
	out_text(&cli->err, RED, "hvcluster:");
	fprintf(cli->err.file, " %s\n", text);
	if (*clean_hint)
		fprintf(cli->err.file, "  try: %s\n", clean_hint);
	if (cli->caller && cli->caller->failed)
		cli->caller->failed(cli->caller->user, rc, text, ways);
	if (cli->options.json)
		error_as_json(cli, rc, text, worded, ways);
	return rc;
}

enum hv_rc cli_check_name(struct cli *cli, const char *what, const char *name)
{
	if (hv_name_valid(name))
		return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT,
			"letters a-z and A-Z, digits, '.', '_' and '-', the first a letter or "
			"digit, 63 at most",
			SUBJECT_CUT(80) " is not the name of %s %s", name,
			strchr("aeio", *what) ? "an" : "a", what);
}

enum hv_rc cli_node(struct cli *cli, size_t i, const char *option, const char **ret)
{
	const char *word = i < cli->n_args ? cli->args[i] : NULL;
	const char *node = option ? option : word;

	if (option && word && strcmp(option, word) != 0)
		return cli_fail(cli, HV_USAGE, "one of them",
				"which host is meant, " TYPED("%s") " or %s?", word, option);
	*ret = node;
	return node ? cli_check_name(cli, "host", node) : HV_OK;
}

/* ---------------------------------------------------------------- the command line */

static enum hv_rc set_colours(struct cli *cli)
{
	static const char *const words[] = {"auto", "always", "never"};
	const char *given = cli->options.color;

	for (unsigned i = 0; given && i < ARRAY_SIZE(words); i++) {
		if (strcmp(given, words[i]) != 0)
			continue;
		out_init(&cli->out, cli->out.file, (enum colour_when)i);
		out_init(&cli->err, cli->err.file, (enum colour_when)i);
		return HV_OK;
	}
	return given ? cli_fail(cli, HV_USAGE,
				OPT("--color") " auto, " OPT("--color") " always or " OPT(
				    "--color") " never",
				"there is no " OPT("--color") " " SUBJECT, given)
		     : HV_OK;
}

static enum hv_rc unknown_command(struct cli *cli, const char *const *words, size_t n)
{
	size_t known = 0;
	_cleanup_free_ char *group = synonym_group(words, n, &known), *hint = NULL;

	if (n == command_group_length(words, n)) {
		help_group(&cli->err, words, n);
		return HV_USAGE;
	}
	hint = command_suggest(words, n);
	if (!hint)
		hint =
		    group ? hv_xasprintf("hvcluster help %s", group) : hv_xstrdup("hvcluster help");
	if (known >= 2 && n > 2)
		return cli_fail(cli, HV_USAGE, hint, "there is no command '%s %s %s'", words[0],
				words[1], words[2]);
	if (group && n > 1)
		return cli_fail(cli, HV_USAGE, hint, "there is no command '%s %s'", words[0],
				words[1]);
	return cli_fail(cli, HV_USAGE, hint, "there is no command " SUBJECT, words[0]);
}

/* The former title of `config save`, which is mostly typed with the backups of VMs in mind. */
static bool is_bare_backup(const struct cli *cli, const struct command *c)
{
	return c->run == cmd_backup && strcmp(cli->first_word, "backup") == 0;
}

/* Checks the number of words after the command's own. */
static enum hv_rc check_args(struct cli *cli, const struct command *c)
{
	_cleanup_free_ char *title = command_title(c);
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster help %s", title);

	if (cli->n_args < c->min_args)
		return cli_fail(cli, HV_USAGE, hint, SUBJECT " needs %s", title, c->words);
	if (cli->n_args > c->max_args && c->max_args >= CLI_ARGS_MAX - 1)
		return cli_fail(cli, HV_USAGE,
				c->too_many_hint ? c->too_many_hint
						 : SAME_COMMAND " again for the rest",
				SUBJECT " takes at most %u words at a time, and has got %zu", title,
				c->max_args, cli->n_args);
	if (cli->n_args > c->max_args && cli->other_meaning && is_bare_backup(cli, c))
		return cli_fail(cli, HV_USAGE, hint, "there is no command 'backup %s'",
				cli->args[0]);
	if (cli->n_args > c->max_args)
		return cli_fail(cli, HV_USAGE, hint, SUBJECT " does not take " SUBJECT, title,
				strstr(cli->args[c->max_args], "://") ? "URL"
								      : cli->args[c->max_args]);
	return HV_OK;
}

#ifndef HV_STATE_DIR
#define HV_STATE_DIR "/var/lib/hvcluster"
#endif

const char *cli_state_dir(void)
{
	const char *given = getenv("HVCLUSTER_STATE_DIR");

	return given && *given ? given : HV_STATE_DIR;
}

/* Scripts inherit the variable, so it counts only while a person reads the output. */
static bool waits_by_default(const struct cli *cli)
{
	const char *wish = getenv("HVCLUSTER_WAIT");
	const struct options *o = &cli->options;

	return wish && strcmp(wish, "1") == 0 && cli->out.terminal && !o->json && !o->dry_run &&
	       !o->no_wait && cli->command->sends.command &&
	       options_have(cli->command->options, OPT_WAIT);
}

/* `vm stop --timeout` is older than --grace, and means the same where it stands alone. */
static enum hv_rc take_timeout_as_grace(struct cli *cli)
{
	struct options *o = &cli->options;
	struct loss loss = {0};

	o->grace_s = o->timeout_s;
	o->timeout_s = 0;
	o->given[OPT_GRACE] = true;
	if (!o->wait || o->force)
		return HV_OK;
	cli_notice(cli, NOTICE_UNDERSTOOD,
		   "--timeout alone means --grace here: a guest that has not shut down "
		   "after %u s is switched off",
		   o->grace_s);
	loss_add(
	    &loss,
	    "The guest may lose data. With --grace beside it, --timeout only ends the waiting.");
	return confirm_ask(cli, &loss);
}

static enum hv_rc read_waiting(struct cli *cli, const char *hint)
{
	const struct command *c = cli->command;
	struct options *o = &cli->options;

	if (o->no_wait && (o->wait || c->waits))
		return cli_fail(cli, HV_USAGE, hint, OPT("--no-wait") " does not go with %s",
				c->waits ? "this command, which always waits" : "--wait");
	o->wait =
	    o->wait || c->waits || (c->waits_by_default && !o->no_wait) || waits_by_default(cli);
	if (o->given[OPT_GRACE_TIMEOUT] && !o->given[OPT_GRACE])
		return take_timeout_as_grace(cli);
	if ((o->given[OPT_TIMEOUT] || o->given[OPT_GRACE_TIMEOUT]) &&
	    options_have(c->options, OPT_WAIT) && !o->wait)
		return cli_fail(cli, HV_USAGE, hint,
				OPT("--timeout") " says how long to " OPT("--wait"));
	return HV_OK;
}

static enum hv_rc refuse_as_other(struct cli *cli, enum hv_rc rc, const struct command *c)
{
	_cleanup_free_ char *title = command_title(c);

	return cli_fail(cli, rc, NULL,
			"these words read as '%s%s%s', but seem to mean another command", title,
			*c->words ? " " : "", c->words);
}

/* `words` follow the command's title. `vm set --memory 1G` means the key. */
static enum hv_rc refuse_option(struct cli *cli, const struct command *c, const char *const *words,
				size_t n, const char *why)
{
	_cleanup_free_ char *hint = command_suggest_options(c, words, n);
	const char *word = cli->options.unknown;
	_cleanup_free_ char *typed = word ? hv_xstrndup(word, strcspn(word, "=")) : NULL;
	struct key key;

	if (cli->other_meaning)
		return refuse_as_other(cli, HV_USAGE, c);
	if (typed && strcmp(typed, "--dry-run") == 0 && command_lacks_dry_run(c))
		return cli_fail(cli, HV_USAGE, hint, "this command has no " OPT("--dry-run") ": %s",
				command_lacks_dry_run(c));
	if (typed && key_near(c->keys, typed + strspn(typed, "-"), &key))
		return cli_fail(cli, HV_USAGE, hint,
				"there is no option " SUBJECT_CUT(80) " here, but there is %s=%s",
				typed, key.name, key.form);
	return cli_fail(cli, HV_USAGE, hint, AS_WORDED, why);
}

static enum hv_rc run_row(struct cli *cli)
{
	enum hv_rc rc;

	if (cli->options.given[OPT_SWITCH_TAGS])
		return bulk_run_switch(cli);
	rc = confirm_loss(cli);
	return rc == HV_OK ? cli->command->run(cli) : rc;
}

static enum hv_rc check_and_run(struct cli *cli, const char *hint)
{
	_cleanup_(key_words_done) struct key_words words = {0};
	bool several = bulk_is_wanted(cli);
	enum hv_rc rc = several ? HV_OK : check_args(cli, cli->command);

	/* "storage status": a path never has another meaning. */
	if (rc == HV_OK && cli->other_meaning &&
	    cli->command->list.request == HV__CONTROL_REQUEST__BODY_STORAGE)
		return refuse_as_other(cli, HV_BAD_INPUT, cli->command);
	if (rc == HV_OK)
		rc = cli->caller ? gate_check(cli) : permitted_check(cli);
	if (cli->caller && cli->caller->only_judged)
		return rc;
	if (rc == HV_OK)
		rc = read_waiting(cli, hint);
	if (rc == HV_OK)
		rc = values_check(cli, several);
	if (rc == HV_OK)
		rc = keys_read(cli, &words);
	if (!cli->caller)
		cli_document_interrupts(cli->options.json ? fileno(cli->out.file) : -1);
	return rc == HV_OK ? dry_run_around(cli, several ? bulk_run : run_row) : rc;
}

static enum hv_rc run_command(struct cli *cli, const struct command *c, int argc, char **argv)
{
	const char **words = hv_xcalloc((size_t)argc + 1, sizeof(*words));
	_cleanup_free_ char *why = NULL, *title = command_title(c),
			    *hint = hv_xasprintf("hvcluster help %s", title);
	_cleanup_free_ const char **typed = hv_xcalloc((size_t)argc, sizeof(*typed));
	enum hv_rc rc;

	cli->command = c;
	for (int i = 1; i < argc; i++) /* getopt reorders argv */
		typed[i - 1] = argv[i];
	rc = options_parse(&cli->options, title, c->options, argc, argv, words, &cli->n_args, &why);
	for (size_t i = 0; i < cli->n_args && i < ARRAY_SIZE(cli->args); i++)
		cli->args[i] = words[i];
	free(words);
	if (rc != HV_OK && cli->options.no_such)
		return refuse_option(cli, c, typed, (size_t)argc - 1, why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, hint, AS_WORDED, why);
	rc = set_colours(cli);
	if (rc != HV_OK)
		return rc;
	if (cli->options.help) {
		help_command(&cli->out, c);
		return HV_OK;
	}
	if (cli->options.json && !options_have(c->options, OPT_JSON))
		cli->options.json = false;
	if (cli->options.overridden)
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "--%s is given more than once, and only its last value counts",
			   cli->options.overridden);
	rc = check_and_run(cli, hint);
	for (size_t i = 0; i < ARRAY_SIZE(cli->paths); i++)
		free(steal_ptr(cli->paths[i]));
	cli->command = NULL; /* its words are gone */
	return rc;
}

/* `words` follow the command's title. */
static enum hv_rc run_words(struct cli *cli, const struct command *c, const char *const *words,
			    size_t n)
{
	static const char *const cloud_init[] = {"vm", "cloud-init", "set"};
	_cleanup_(own_words_done) struct own_words own = {0};
	_cleanup_free_ char **argv = NULL;

	if (c->run == cmd_vm_set && cloud_keys_only(words, n)) {
		/* "vm set web1 ip=dhcp" is "vm cloud-init set web1 --ip=dhcp". */
		c = command_find(cloud_init, ARRAY_SIZE(cloud_init), &(size_t){0});
		for (size_t i = 0; i < n; i++)
			own_words_add(&own, cloud_key_as_option(words[i]));
	} else if (!cli->other_meaning && !is_bare_backup(cli, c)) {
		synonym_words(c, words, n, &own);
	}
	if (own.at) {
		words = (const char *const *)own.at;
		n = own.n;
	}
	argv = hv_xcalloc(n + 2, sizeof(*argv)); /* getopt reorders it, and skips its first word */
	argv[0] = (char *)c->name;
	memcpy((void *)(argv + 1), (const void *)words, n * sizeof(*argv));
	return run_command(cli, c, (int)n + 1, argv);
}

/*
 * In a script "backup WORD" is `config save WORD`, whatever the word. A person who types "backup
 * list" wants no file of that name. NULL: the words are no such view.
 */
static const struct command *view_of_backups(const struct cli *cli, const char *const *words,
					     size_t n)
{
	const struct command *c;
	size_t used = 0;

	if (n != 2 || strcmp(words[0], "backup") != 0 || !confirm_is_possible(cli))
		return NULL;
	c = command_meant((const char *const[]){"backups", words[1]}, 2, &used);
	return c && used == 2 && !c->min_args && command_is_harmless(c) ? c : NULL;
}

static enum hv_rc run_line(struct cli *cli, const char *const *words, size_t n)
{
	_cleanup_(own_words_done) struct own_words own = {0};
	const struct command *c = view_of_backups(cli, words, n);
	size_t used = 0;

	if (c)
		return run_words(cli, c, words + n, 0);
	synonym_line(words, n, &own);
	if (own.at) {
		words = (const char *const *)own.at;
		n = own.n;
	}
	c = command_meant(words, n, &used);
	cli->first_word = words[0];
	if (c && c->run != cmd_help && c == command_find(words, n, &(size_t){0}))
		cli->other_meaning = command_suggest(words, n);
	if (c)
		return run_words(cli, c, words + used, n - used);
	used = command_group_length(words, n);
	if (used && (cli->options.help || (n == used + 1 && (strcmp(words[used], "--help") == 0 ||
							     strcmp(words[used], "-h") == 0)))) {
		help_group(&cli->out, words, used);
		return HV_OK;
	}
	return unknown_command(cli, words, n);
}

static bool asks_version(int argc, char **argv)
{
	return argc == 2 && (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0 ||
			     strcmp(argv[1], "version") == 0);
}

static enum hv_rc run(struct cli *cli, int argc, char **argv)
{
	_cleanup_free_ const char **words = hv_xcalloc((size_t)argc + 1, sizeof(*words));
	_cleanup_free_ char *why = NULL;
	size_t n = 0;
	enum hv_rc rc;

	if (asks_version(argc, argv)) {
		fprintf(cli->out.file, "hvcluster %s\n", PACKAGE_VERSION);
		return HV_OK;
	}
	if (argc > 1 && strcmp(argv[1], "__complete") == 0)
		return complete(cli, argc - 2, argv + 2);
	rc = options_parse(&cli->options, NULL, NULL, argc, argv, words, &n, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster help", AS_WORDED, why);
	rc = set_colours(cli);
	if (rc != HV_OK)
		return rc;
	if (n == 0) {
		help_overview(cli->options.help ? &cli->out : &cli->err);
		return cli->options.help ? HV_OK : HV_USAGE;
	}
	return run_line(cli, words, n);
}

/* False: the words name no topic, group or command. */
static bool help_of_commands(const struct out *o, const char *const *words, size_t n,
			     const char *term)
{
	size_t used = 0, len = 0;
	const struct command *c = command_meant(words, n, &used);
	_cleanup_free_ char *group = synonym_group(words, n, &len);

	if (n == 1 && help_topic(o, words[0]))
		return true;
	if (group && len == n && (!c || *c->group)) {
		char *sub = group;
		const char *first = strsep(&sub, " ");

		help_group(o, (const char *const[]){first, sub}, sub ? 2 : 1);
		return true;
	}
	/* "restore point" is a term, and no command with a word. */
	if (!c || (used < n && (used <= command_group_length(words, n) || glossary_has(term))))
		return false;
	help_command(o, c);
	return true;
}

enum hv_rc cmd_help(struct cli *cli)
{
	_cleanup_buffer_ struct buffer term = {0};

	for (size_t i = 0; i < cli->n_args; i++)
		buffer_printf(&term, "%s%s", i ? " " : "", cli->args[i]);
	if (cli->options.json || cli->options.schemas)
		return help_json(cli);
	if (!cli->n_args)
		help_overview(&cli->out);
	else if (help_of_commands(&cli->out, cli->args, cli->n_args, term.data))
		glossary_append(&cli->out, term.data);
	else if (!glossary_explain(&cli->out, term.data))
		return unknown_command(cli, cli->args, cli->n_args);
	return HV_OK;
}

int cli_execute(struct cli *cli, int argc, char **argv, enum hv_rc *ret_rc)
{
	size_t stand_ins = stand_in_count();
	FILE *out = cli->out.file;
	enum hv_rc rc;

	for (int i = 1; i < argc; i++)
		cli->typed_marks = cli->typed_marks || wording_has_marks(argv[i]);
	client_init(&cli->client);
	out_init(&cli->out, out, COLOUR_AUTO);
	out_init(&cli->err, cli->err.file, COLOUR_AUTO);
	rc = run(cli, argc, argv);
	client_done(&cli->client);
	document_flush(cli);
	if (fflush(out) != 0 || ferror(out))
		rc = cli_fail(cli, HV_IO, NULL, "the output could not be written: %s",
			      strerror(errno));
	json_decref(cli->document);
	json_decref(cli->notices);
	message_freep(&cli->effects);
	free(cli->other_meaning);
	stand_in_keep(stand_ins);
	if (ret_rc)
		*ret_rc = rc;
	if (cli->exit_status)
		return cli->exit_status;
	/* As ssh does, so that a failure of ours is not taken for the program's status. */
	return rc != HV_OK && cli->options.exit_status ? 255 : hv_rc_exit_status(rc);
}

int cli_main(int argc, char **argv, const char *service, FILE *in, FILE *out, FILE *err)
{
	struct cli cli = {.service = service, .in = in, .out.file = out, .err.file = err};

	return cli_execute(&cli, argc, argv, NULL);
}
