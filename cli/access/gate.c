/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/access/gate.h"

#include "base/file.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/access/gate_grants.h"
#include "cli/image/lookup.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/access/permitted.h"
#include "cli/access/stand_in.h"
#include "cli/vm/ssh_key.h"

#include <inttypes.h>
#include <jansson.h>

#define NO_OPTION N_OPTIONS

/* A word, or a value of an option. */
struct value {
	const char **text;
	const char *form; /* NULL: a word beyond those of the row */
	enum option_id option;
};

bool gate_admits(const struct command *command)
{
	return command->sends.request || command->remote;
}

bool gate_changes(const struct request_kind *sends)
{
	return !request_kind_only_reads(sends) && !query_kind_has(sends->query, QUERY_STREAM);
}

const struct type *gate_file_type(const char *form)
{
	for (const struct type *t = NULL; form_next(&form, &t);)
		if (t && t->offers &&
		    (t->kind == TYPE_CONTENT || t->kind == TYPE_SECRET || t->kind == TYPE_XML ||
		     t->kind == TYPE_OUTPUT))
			return t;
	return NULL;
}

typedef enum hv_rc value_fn(struct cli *cli, const struct value *value, struct passage *passage);

static enum hv_rc each_value(struct cli *cli, value_fn *fn, struct passage *passage)
{
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++) {
		_cleanup_free_ char *form = command_word(cli->command, i);
		const char *fallback = cli->command->many.done ? "VM" : NULL;

		rc = fn(cli, &(struct value){&cli->args[i], form ? form : fallback, NO_OPTION},
			passage);
	}
	for (enum option_id id = 0; rc == HV_OK && id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];
		void *member = (char *)&cli->options + row->field;
		struct option_list *list = member;
		const char *number = "";

		if (!cli->options.given[id] || row->kind == FLAG)
			continue;
		if (row->kind != LIST)
			rc =
			    fn(cli,
			       &(struct value){row->kind == TEXT ? member : &number, row->form, id},
			       passage);
		for (size_t i = 0; rc == HV_OK && row->kind == LIST && i < list->count; i++)
			rc = fn(cli, &(struct value){&list->items[i], row->form, id}, passage);
	}
	return rc;
}

/* ---- roles */

static char *role_fault(const struct caller *caller, const char *what, enum role needed,
			bool for_guests)
{
	if (caller->role >= needed || (for_guests && caller->guest_admin))
		return NULL;
	if (caller->role == NO_ROLE || caller->granted != NO_ROLE)
		return hv_xasprintf("%s needs the role %s on the cluster, and yours is %s", what,
				    role_name(needed), role_name(caller->role));
	return hv_xasprintf("%s needs the role %s%s, and the token has the role %s", what,
			    role_name(needed), for_guests ? " or --guest-admin" : "",
			    role_name(caller->role));
}

static char *row_fault(const struct caller *caller, const char *what, bool by_grant,
		       const struct request_kind *sends)
{
	if (permitted_by_role(caller, sends) || (by_grant && gate_grants_reach(caller, sends)))
		return NULL;
	if (by_grant && role_granted(sends) != ADMIN &&
	    (caller->role == NO_ROLE || caller->granted != NO_ROLE))
		return hv_xasprintf("%s needs the role %s on the VM or its project", what,
				    role_name(role_granted(sends)));
	return role_fault(caller, what, role_needed(sends),
			  query_kind_has(sends->query, QUERY_GUEST_ADMINS));
}

char *gate_role_fault(const struct caller *caller, const char *what,
		      const struct request_kind *sends)
{
	return row_fault(caller, what, true, sends);
}

static bool needs_grant(const struct cli *cli)
{
	return !permitted_by_role(cli->caller, permitted_line_request(cli));
}

/* Unlike at a host's own terminal, --dry-run lowers no role. */
static enum hv_rc check_command(struct cli *cli)
{
	const struct request_kind *sends = permitted_line_request(cli);
	bool for_guests = query_kind_has(sends->query, QUERY_GUEST_ADMINS);
	_cleanup_free_ char *title = command_title(cli->command);
	_cleanup_free_ char *quoted = hv_xasprintf("'%s'", title);
	_cleanup_free_ char *fault = row_fault(cli->caller, quoted, cli->command->by_grant, sends);

	if (!gate_admits(cli->command))
		return cli_fail(cli, HV_NOT_PERMITTED, SAME_COMMAND " as root on the host",
				"%s works on one host's own files, so the API does not run it",
				quoted);
	if (fault)
		return cli_fail(cli, HV_NOT_PERMITTED, GATE_ROLE_HINT, "%s", fault);
	if (cli->caller->refuses_streams &&
	    (cli->options.follow || cli->command->run == cmd_backups_extract ||
	     (for_guests && query_kind_has(sends->query, QUERY_STREAM))))
		return cli_fail(cli, HV_USAGE, "the WebSocket /v1/run", "%s prints a stream",
				quoted);
	if (cli->command->run == cmd_vm_edit && cli->n_args < 2)
		return cli_fail(cli, HV_USAGE,
				CMD("hvcluster vm show VM --xml") ", then vm edit VM FILE.xml",
				"the API starts no editor");
	return needs_grant(cli) ? gate_grants_check(cli) : HV_OK;
}

static enum hv_rc check_type(struct cli *cli, const struct value *v, struct passage *passage)
{
	const char *form = v->form ? v->form : "at the end";
	_cleanup_free_ char *what =
	    v->option == NO_OPTION ? hv_xasprintf("the word %.*s", (int)strcspn(form, "]"), form)
				   : hv_xasprintf("--%s", option_rows[v->option].name);
	_cleanup_free_ char *fault =
	    role_fault(cli->caller, what, v->form ? form_role(v->form) : ADMIN, false);

	if (needs_grant(cli))
		return gate_grants_value(cli, what, v->form, *v->text);
	return fault ? cli_fail(cli, HV_NOT_PERMITTED, GATE_ROLE_HINT, "%s", fault) : HV_OK;
}

/* ---- paths and files */

static bool is_choice(const char *form, const char *text)
{
	json_auto_t *choices = form_choices(form);

	for (size_t i = 0; i < json_array_size(choices); i++)
		if (strcmp(json_string_value(json_array_get(choices, i)), text) == 0)
			return true;
	return false;
}

static bool has_kind(const char *form, enum type_kind kind)
{
	for (const struct type *t = NULL; form_next(&form, &t);)
		if (t && t->kind == kind)
			return true;
	return false;
}

/* The value behind the '=' of a form such as PARAMETER=SECRET_FILE, else all of it. */
static const char *last_part(const struct value *v)
{
	const char *equals = strchr(v->form, '=') ? strchr(*v->text, '=') : NULL;

	return equals ? equals + 1 : *v->text;
}

/* May a word without a '/' be something else than a file in the present folder? */
static bool may_be_name(const struct cli *cli, const struct value *v, const char *form)
{
	return strchr(form, '|') ||
	       (v->option == NO_OPTION && cli->command->run == cmd_storage_add);
}

/* The folder in which a worker runs means nothing to the caller, and is deleted afterwards. */
static enum hv_rc check_host_path(struct cli *cli, const struct value *v)
{
	const char *path = last_part(v), *form = v->form;
	size_t first = strcspn(path, "/:");
	struct key key;

	for (size_t i = 0;
	     v->option == NO_OPTION && form == v->form && key_at(cli->command->keys, i, &key);
	     i++) {
		const char *rest = text_after(*v->text, key.name);

		if (rest && *rest == '=') {
			form = key.form;
			path = rest + 1;
			first = strcspn(path, "/:");
		}
	}
	if (!has_kind(form, TYPE_HOST_PATH) || !*path || *path == '/' || path[first] == ':' ||
	    (*path != '.' && !path[first] && may_be_name(cli, v, form)))
		return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT, "a path that begins with '/'",
			SUBJECT_CUT(80) " is a path on the hosts, so it must be absolute", path);
}

static void replace(const struct value *v, const char *path, const char *name, int fd)
{
	int kept = (int)(last_part(v) - *v->text);
	_cleanup_free_ char *word = hv_xasprintf("%.*s%s", kept, *v->text, path);
	const char *typed = *v->text;

	*v->text = stand_in_add(path, name, fd);
	if (kept)
		*v->text = stand_in_add(word, typed, -1);
}

static enum hv_rc take_input(struct cli *cli, const struct value *v)
{
	const char *name = last_part(v);
	bool is_key = v->option == OPT_SSH_KEYS && ssh_key_is_inline(name);
	int fd = file_in_memory("caller", name, is_key ? strlen(name) : 0);
	_cleanup_free_ char *why = NULL, *path = hv_xasprintf("/proc/self/fd/%d", fd);

	if (fd < 0 || fchmod(fd, 0600) != 0)
		why = hv_xstrdup(strerror(errno));
	else if (!is_key)
		why = cli->caller->read_file(cli->caller->user, name, fd);
	replace(v, path, is_key ? "--ssh-key" : name, fd);
	return why ? cli_fail(cli, HV_BAD_INPUT, NULL, "%.200s cannot be read: %s", name, why)
		   : HV_OK;
}

static enum hv_rc stream_input(struct cli *cli, const struct value *v)
{
	const char *name = *v->text;
	struct options *o = &cli->options;
	uint64_t size = 0;
	_cleanup_free_ char *why = cli->caller->stream_file(cli->caller->user, name, &size);
	static char digits[sizeof("18446744073709551615")];

	if (why)
		return cli_fail(cli, HV_BAD_INPUT, NULL, "%.200s cannot be read: %s", name, why);
	snprintf(digits, sizeof(digits), "%" PRIu64, size);
	if (size && !o->image_size)
		o->image_size = digits;
	if (!o->name)
		o->name = path_base(name);
	*v->text = "-";
	return HV_OK;
}

static enum hv_rc take_output(struct cli *cli, const struct value *v)
{
	const struct caller *caller = cli->caller;
	const char *typed = *v->text;
	bool streams = cli->command->streams && !cli->options.json;
	_cleanup_free_ char *path = hv_xasprintf("caller-output-%zu", stand_in_count());
	_cleanup_free_ char *name =
	    cli->command->streams && (text_ends(typed, "/") || strcmp(typed, ".") == 0)
		? hv_xasprintf("%s%s", *typed == '.' && !typed[1] ? "" : typed,
			       path_base(cli->args[cli->n_args - 1]))
		: hv_xstrdup(typed);

	if (!caller->expect_file)
		return cli_fail(cli, HV_USAGE, NULL, "%.200s cannot be written from here", name);
	caller->expect_file(caller->user, streams ? "-" : path, name, cli->options.overwrite);
	if (streams) {
		out_init(&cli->out, cli->out.file, COLOUR_NEVER);
		*v->text = "-";
	} else {
		replace(v, path, name, -1);
	}
	return HV_OK;
}

static bool may_be_input(const struct cli *cli, const struct value *v, const struct type *file)
{
	if (file)
		return file->kind != TYPE_OUTPUT;
	return has_kind(v->form, TYPE_SECRET) || v->option == OPT_TYPED_TEXT ||
	       cli->command->run == cmd_vm_notes;
}

static enum hv_rc take_file(struct cli *cli, const struct value *v, struct passage *passage)
{
	const struct type *file = gate_file_type(v->form);

	if (!v->form)
		return HV_OK;
	if (strcmp(last_part(v), "-") == 0 && may_be_input(cli, v, file))
		passage->reads_input = passage->needs_input = true;
	if (passage->needs_input && !cli->caller->has_input)
		return cli_fail(cli, HV_BAD_INPUT, "the content itself",
				"'-' stands for the standard input, and this request has none");
	if (!file)
		return check_host_path(cli, v);
	if (strcmp(last_part(v), "-") == 0 || is_choice(v->form, *v->text) ||
	    (has_kind(v->form, TYPE_URL) && image_is_url(*v->text)))
		return HV_OK;
	if (file->kind == TYPE_OUTPUT)
		return take_output(cli, v);
	if (cli->command->streams && cli->caller->stream_file)
		return stream_input(cli, v);
	return take_input(cli, v);
}

enum hv_rc gate_check(struct cli *cli)
{
	const struct command *c = cli->command;
	struct passage passage = {.changes = gate_changes(permitted_line_request(cli)) &&
					     !cli->options.given[OPT_TRIAL],
				  .reads_input = c->reads_input || cli->options.more_paths ||
						 cli->options.secret_stdin.count};
	enum hv_rc rc = check_command(cli);

	if (rc == HV_OK)
		rc = each_value(cli, check_type, &passage);
	if (rc == HV_OK)
		rc = each_value(cli, take_file, &passage);
	if (rc == HV_OK && cli->caller->passed)
		cli->caller->passed(cli->caller->user, &passage);
	return rc;
}
