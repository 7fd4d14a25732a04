/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The gate: every row with every role, and what a caller's words may never reach. */
#include "base/file.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/access/gate.h"
#include "cli/parse/option_rows.h"
#include "cli/access/stand_in.h"

#include <criterion/criterion.h>
#include <jansson.h>

#define HOST_FILE "/etc/passwd"
#define CONTENT "the caller's own"
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

static struct cli cli;
static struct caller caller;
static struct passage passage;
static char asked[256], written[256], error[512];

static char *read_file(void *user, const char *name, int fd)
{
	snprintf(asked, sizeof(asked), "%s", name);
	cr_assert(fd_write_all(fd, CONTENT, strlen(CONTENT)));
	return NULL;
}

static void expect_file(void *user, const char *path, const char *name, bool overwrite)
{
	snprintf(written, sizeof(written), "%s>%s", path, name);
}

static char *stream_file(void *user, const char *name, uint64_t *ret_size)
{
	snprintf(asked, sizeof(asked), "%s", name);
	*ret_size = 5;
	return NULL;
}

static void passed(void *user, const struct passage *p)
{
	passage = *p;
}

static void failed(void *user, enum hv_rc rc, const char *text, const char *hint)
{
	snprintf(error, sizeof(error), "%s", text);
}

static void begin(void)
{
	caller = (struct caller){.role = ADMIN,
				 .has_input = true,
				 .read_file = read_file,
				 .expect_file = expect_file,
				 .passed = passed,
				 .failed = failed};
	cli.err.file = cli.out.file = fopen("/dev/null", "w");
}

static void end(void)
{
	json_decref(cli.document);
	stand_in_keep(0);
	fclose(cli.err.file);
}

TestSuite(gate, .init = begin, .fini = end, .timeout = 60);

static void prepare(const struct command *c)
{
	json_decref(cli.document);
	stand_in_keep(0);
	cli = (struct cli){.command = c, .caller = &caller, .out = cli.out, .err = cli.err};
	*asked = *written = *error = '\0';
}

/* Only the gate runs. */
static enum hv_rc judge(enum role role, const char *const *words)
{
	char *argv[32] = {"hvcluster"};
	_cleanup_free_ char *why = NULL;
	size_t n = 0, used = 0;

	while (words[n])
		n++;
	prepare(command_find(words, n, &used));
	memcpy((void *)(argv + 1), (const void *)(words + used), (n - used) * sizeof(*argv));
	cr_assert_eq(options_parse(&cli.options, "", cli.command->options, (int)(n - used) + 1,
				   argv, cli.args, &cli.n_args, &why),
		     HV_OK, "%s", why);
	caller.role = role;
	return gate_check(&cli);
}

static void assert_least(enum role least, const char *const *words)
{
	for (enum role role = VIEWER; role <= ADMIN; role++)
		cr_assert_eq(judge(role, words), role < least ? HV_NOT_PERMITTED : HV_OK,
			     "%s %s for %s: %s", words[0], words[1], role_name(role), error);
}

/* ---- roles */

/* Written out again, so that no row gets to a lower role by a slip. Viewers have only views. */
static const char operators[] = ",host drain,host resume,host release,vm start,vm stop,vm "
				"migrate,vm save,vm pause,vm resume,vm screenshot,"
				"vm reboot,vm restart,vm reset,vm backup,vm lock,vm unlock,backups "
				"screenshot,balance apply,fence test,op cancel,"
				"vm console,host power status,report acknowledge,";
static const char guest_admins[] = ",vm console,vm display,vm send-keys,vm screenshot,vm exec,";
static const char on_a_host[] = ",init,join,host replace,upgrade restart,pki init,pki issue,pki "
				"install,pki show,replay,debug bundle,";

static bool is_among(const char *titles, const struct command *c)
{
	_cleanup_free_ char *title = command_title(c), *word = hv_xasprintf(",%s,", title);

	return strstr(titles, word) != NULL;
}

static void give_words(const struct command *c)
{
	prepare(c);
	cli.n_args = c->run == cmd_vm_edit ? 2 : c->min_args;
	for (size_t i = 0; i < cli.n_args; i++)
		cli.args[i] = "/x";
}

static bool should_pass(const struct command *c)
{
	const struct request_kind *sends = c->bare.request ? &c->bare : &c->sends;

	if (is_among(on_a_host, c))
		return false;
	if (caller.role == ADMIN || (caller.guest_admin && is_among(guest_admins, c)))
		return true;
	if (is_among(operators, c))
		return caller.role == OPERATOR;
	return role_needed(sends) == VIEWER && !gate_changes(sends);
}

Test(gate, every_row_with_every_role)
{
	for (size_t i = 0; i < command_count(); i++) {
		for (unsigned k = 0; k < 6; k++) {
			const struct command *c = command_at(i);

			caller.role = k < 4 ? VIEWER + k / 2 : ADMIN;
			caller.guest_admin = k % 2;
			give_words(c);
			cr_assert_eq(gate_check(&cli), should_pass(c) ? HV_OK : HV_NOT_PERMITTED,
				     "%s %s for %s, %u: %s", c->group, c->name,
				     role_name(caller.role), k % 2, error);
		}
	}
}

/* Written out again, too: the changes that a grant allows. Its views are filtered. */
static const char vm_operators[] =
    ",vm start,vm stop,vm save,vm pause,vm resume,vm screenshot,vm reboot,"
    "vm restart,vm reset,vm backup,vm console,";
static const char vm_owners[] =
    ",vm create,vm clone,vm rename,vm remove,vm discard,vm display,vm send-keys,vm exec,vm set,"
    "vm snapshot create,vm snapshot revert,vm snapshot remove,vm snapshot merge,vm restore,tag add,"
    "network add,network set,network remove,firewall add,firewall set,firewall remove,"
    "tag remove,disk add,disk set,disk resize,disk remove,nic add,nic set,nic remove,media insert,"
    "media eject,backups files,backups extract,op cancel,apply,trash restore,trash empty,";

Test(gate, every_row_with_every_grant)
{
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		bool views =
		    c->by_grant && role_needed(c->bare.request ? &c->bare : &c->sends) == VIEWER;
		enum role least = is_among(vm_owners, c)      ? OWNER
				  : is_among(vm_operators, c) ? OPERATOR
				  : views		      ? NO_ROLE
							      : ADMIN;

		caller.role = NO_ROLE;
		for (caller.granted = NO_ROLE; caller.granted <= OWNER; caller.granted++) {
			give_words(c);
			cli.args[1] = strstr(c->words, "IMAGE") ? "vms:x.iso" : "x";
			cli.options.delete_disks = true;
			cr_assert_eq(gate_check(&cli),
				     caller.granted >= least ? HV_OK : HV_NOT_PERMITTED,
				     "%s %s for %s: %s", c->group, c->name,
				     role_name(caller.granted), error);
		}
	}
}

Test(gate, a_grant_allows_only_the_listed_options_keys_and_values)
{
	const char *const *const wrong[] = {
	    WORDS("vm", "create", "a", "--image", HOST_FILE),
	    WORDS("vm", "create", "a", "--cdrom", "vms:../x.iso"),
	    WORDS("vm", "create", "a", "--net", "network:default"),
	    WORDS("vm", "create", "a", "--folder", "/srv"),
	    WORDS("vm", "create", "a", "--mac", "52:54:00:00:00:01"),
	    WORDS("vm", "create", "a", "--priority", "9"),
	    WORDS("vm", "create", "a", "--origin", "x"),
	    WORDS("vm", "start", "a", "--force"),
	    WORDS("vm", "show", "a", "--xml"),
	    WORDS("vm", "set", "--all", "priority=9"),
	    WORDS("vm", "remove", "a"),
	    WORDS("disk", "add", "a", "1G", "file=/x"),
	    WORDS("media", "insert", "a", HOST_FILE),
	};

	caller.granted = OWNER;
	for (enum role role = NO_ROLE; role <= OPERATOR; role++) {
		for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
			cr_assert_eq(judge(role, wrong[i]), HV_NOT_PERMITTED, "%zu", i);
		cr_assert_eq(judge(role, WORDS("vm", "create", "a", "--image", "vms:os.qcow2",
					       "--net", "lan")),
			     HV_OK);
		cr_assert_eq(judge(role, WORDS("vm", "set", "a", "memory=1G", "heartbeat=1m")),
			     HV_OK);
	}
}

Test(gate, an_option_or_a_word_may_raise_the_role)
{
	assert_least(OPERATOR, WORDS("vm", "start", "a"));
	assert_least(ADMIN, WORDS("vm", "start", "a", "--force"));
	assert_least(ADMIN, WORDS("vm", "show", "a", "--xml"));
	assert_least(OPERATOR, WORDS("vm", "time", "a", "--sync"));
	assert_least(VIEWER, WORDS("vm", "notes", "a"));
	assert_least(ADMIN, WORDS("vm", "notes", "a", "text"));
	assert_least(ADMIN, WORDS("vm", "console", "a", "--force"));
}

Test(gate, a_dry_run_lowers_no_role)
{
	assert_least(ADMIN, WORDS("vm", "create", "a", "--dry-run"));
	assert_least(OPERATOR, WORDS("host", "drain", "a", "--dry-run"));
}

Test(gate, a_path_is_for_administrators_also_in_a_view)
{
	assert_least(VIEWER, WORDS("storage", "--json"));
	assert_least(ADMIN, WORDS("storage", "/srv"));
}

Test(gate, what_has_no_type_is_for_administrators)
{
	const char *const forms[] = {"UNHEARD", "FILE.xml", "URL", "FOLDER", ""};

	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		const struct command row = {.group = "",
					    .name = "new",
					    .words = forms[i],
					    .min_args = 1,
					    .sends = {SENDS_REQUEST(STATUS)}};

		give_words(&row);
		caller.role = OPERATOR;
		cr_assert_eq(gate_check(&cli), HV_NOT_PERMITTED, "%s", forms[i]);
	}
}

Test(gate, no_editor_is_started)
{
	cr_assert_eq(judge(ADMIN, WORDS("vm", "edit", "a")), HV_USAGE);
}

Test(gate, a_caller_without_streams_gets_none)
{
	caller.refuses_streams = true;
	cr_assert_eq(judge(ADMIN, WORDS("events", "--follow")), HV_USAGE);
	cr_assert_eq(judge(ADMIN, WORDS("vm", "display", "a")), HV_USAGE);
	cr_assert_eq(judge(ADMIN, WORDS("backups", "extract", "a", "/x", "--to=-")), HV_USAGE);
	cr_assert_eq(judge(ADMIN, WORDS("events")), HV_OK);
}

/* ---- files */

static void assert_stands_in(const char *path, const struct type *type)
{
	_cleanup_free_ char *content = file_load(path, 100, NULL), *shown = stand_in_names(path);

	cr_assert_null(strstr(path, HOST_FILE), "%s %s: %s", cli.command->group, cli.command->name,
		       path);
	if (strcmp(path, "-") == 0)
		return;
	cr_assert_str_eq(shown, HOST_FILE);
	if (type->kind == TYPE_OUTPUT)
		cr_assert(!strchr(path, '/') && text_ends(written, ">" HOST_FILE));
	else
		cr_assert(content && strcmp(content, CONTENT) == 0 &&
			  strcmp(asked, HOST_FILE) == 0);
}

static size_t try_option(const struct command *c, enum option_id id)
{
	const struct option_row *row = &option_rows[id];
	const struct type *type = gate_file_type(row->form);
	void *member = (char *)&cli.options + row->field;
	struct option_list *list = member;
	const char **value = row->kind == LIST ? list->items : member;
	bool keyed = type && strchr(row->form, '=');

	if (!type || !options_have(c->options, id))
		return 0;
	give_words(c);
	cli.options.given[id] = true;
	*value = keyed ? "password=" HOST_FILE : HOST_FILE;
	if (row->kind == LIST)
		list->count = 1;
	cr_assert_eq(gate_check(&cli), HV_OK, "%s", error);
	assert_stands_in(keyed ? text_after(*value, "password=") : *value, type);
	return 1;
}

static size_t try_word(const struct command *c, size_t i)
{
	_cleanup_free_ char *form = command_word(c, i);

	if (!gate_file_type(form))
		return 0;
	give_words(c);
	for (size_t k = cli.n_args; k < i; k++)
		cli.args[k] = "/x";
	cli.args[i] = HOST_FILE;
	cli.n_args = i + 1;
	cr_assert_eq(gate_check(&cli), HV_OK, "%s", error);
	assert_stands_in(cli.args[i], gate_file_type(form));
	return 1;
}

Test(gate, no_name_of_a_file_reaches_a_command)
{
	size_t tried = 0;

	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		for (enum option_id id = 0; gate_admits(c) && id < N_OPTIONS; id++)
			tried += try_option(c, id);
		for (size_t k = 0; gate_admits(c) && k < c->max_args; k++)
			tried += try_word(c, k);
	}
	cr_assert_gt(tried, 35);
}

Test(gate, every_type_that_the_shell_completes_is_a_file_or_a_path)
{
	const struct type *t;

	for (size_t i = 0; (t = type_at(i)); i++)
		if (t->offers && *t->offers == ':')
			cr_assert(gate_file_type(t->name) ||
				      (t->kind == TYPE_HOST_PATH && t->role == ADMIN),
				  "%s", t->name);
}

Test(gate, a_key_is_its_own_content)
{
	_cleanup_free_ char *content = NULL;

	cr_assert_eq(judge(ADMIN, WORDS("vm", "create", "a", "--ssh-key=ssh-ed25519 AAAA me")),
		     HV_OK);
	content = file_load(cli.options.ssh_keys.items[0], 100, NULL);
	cr_assert(content && strcmp(content, "ssh-ed25519 AAAA me") == 0 && !*asked);
}

Test(gate, an_image_travels_as_the_input)
{
	caller.stream_file = stream_file;
	cr_assert_eq(judge(ADMIN, WORDS("image", "add", "isos/debian.iso")), HV_OK);
	cr_assert_str_eq(cli.args[0], "-");
	cr_assert_str_eq(cli.options.name, "debian.iso");
	cr_assert_str_eq(cli.options.image_size, "5");
	cr_assert_eq(judge(ADMIN, WORDS("image", "add", "https://example.org/a.iso")), HV_OK);
	cr_assert_str_empty(asked);
}

Test(gate, a_path_on_the_hosts_is_absolute)
{
	cr_assert_eq(judge(ADMIN, WORDS("vm", "export", "a", "a.tar")), HV_BAD_INPUT);
	cr_assert_eq(judge(ADMIN, WORDS("vm", "create", "a", "--folder=vms")), HV_BAD_INPUT);
	cr_assert_eq(judge(ADMIN, WORDS("disk", "add", "a", "1G", "file=new.qcow2")), HV_BAD_INPUT);
	cr_assert_eq(judge(ADMIN, WORDS("disk", "move", "a", "vda", "./here")), HV_BAD_INPUT);
	cr_assert_eq(judge(ADMIN, WORDS("disk", "move", "a", "vda", "fast")), HV_OK);
	cr_assert_eq(judge(ADMIN, WORDS("vm", "create", "a", "--image=nas:a/b.img")), HV_OK);
	cr_assert_eq(judge(ADMIN, WORDS("storage", "add", "ceph", "rbd")), HV_OK);
	cr_assert_eq(judge(ADMIN, WORDS("vm", "overlay", "a", "latest")), HV_OK);
}

Test(gate, a_change_goes_on_without_its_caller_and_a_stream_does_not)
{
	judge(ADMIN, WORDS("vm", "start", "a"));
	cr_assert(passage.changes && !passage.reads_input);
	judge(ADMIN, WORDS("vm", "add", "-"));
	cr_assert(passage.changes && passage.reads_input && passage.needs_input);
	judge(ADMIN, WORDS("vm", "display", "a"));
	cr_assert(!passage.changes && passage.reads_input);
	judge(ADMIN, WORDS("events", "--follow"));
	cr_assert(!passage.changes);
}

Test(gate, an_input_that_the_caller_lacks_is_not_taken_for_an_empty_one)
{
	caller.has_input = false;
	cr_assert_eq(judge(ADMIN, WORDS("vm", "notes", "a", "-")), HV_BAD_INPUT);
	cr_assert_eq(judge(ADMIN, WORDS("vm", "exec", "a", "tee", "--input=-")), HV_BAD_INPUT);
	cr_assert_eq(judge(ADMIN, WORDS("vm", "exec", "a", "cat", "-")), HV_OK);
}

Test(gate, an_inner_command_passes_it_too)
{
	json_auto_t *document = NULL;

	prepare(NULL);
	cli.service = "/nonexistent";
	caller.role = OPERATOR;
	cr_assert_eq(
	    caller_run(&cli, &(struct inner_line){.words = WORDS("disarm", "--json")}, &document),
	    HV_NOT_PERMITTED);
	cr_assert_not_null(json_object_get(document, "error"));
}
