/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The types of words, options and keys, and all that follows from them. */
#include "cli/parse/commands.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/access/permitted.h"
#include "cli/parse/types.h"
#include "tests/unit/cli_check.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

TestSuite(cli_types, .timeout = 60);

static void expect_types(const char *owner, const char *form)
{
	const char *rest = form;

	for (const struct type *type = NULL; form_next(&rest, &type);)
		cr_expect(type, "%s: a name in '%s' is not in cli/parse/types.c", owner, form);
}

/* The gate leaves a word without a type to administrators. */
Test(cli_types, the_last_word_that_a_grant_allows_has_one)
{
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		_cleanup_free_ char *word = c->max_args ? command_word(c, c->max_args - 1) : NULL;

		cr_expect(word || !c->max_args || !c->by_grant, "%s %s", c->group, c->name);
	}
}

Test(cli_types, each_word_option_and_key_has_one)
{
	struct key key;

	for (int id = 0; id < N_OPTIONS; id++) {
		cr_expect_eq(!option_rows[id].form, option_rows[id].kind == FLAG, "--%s",
			     option_rows[id].name);
		expect_types(option_rows[id].name, option_rows[id].form);
	}
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		expect_types(c->name, c->words);
		cr_expect(c->keys || !strstr(c->words, "VALUE"), "%s %s names no keys", c->group,
			  c->name);
		cr_expect(c->many.done || !options_have(c->options, OPT_EVERY_VM),
			  "%s lacks MANY()", c->name);
		for (size_t k = 0; key_at(c->keys, k, &key); k++) {
			cr_expect(*key.form, "%s has no type in cli/parse/keys.c", key.name);
			expect_types(key.name, key.form);
		}
	}
}

static const struct cli *parsed(const char *line)
{
	static char copy[200];
	static struct cli cli;
	_cleanup_free_ char *why = NULL, *title = NULL;
	char *argv[16] = {0};
	size_t n = 0, used = 0;

	snprintf(copy, sizeof(copy), "%s", line);
	for (char *rest = copy; rest;)
		argv[n++] = strsep(&rest, " ");
	cli = (struct cli){.command = command_find((const char *const *)argv, n, &used)};
	title = command_title(cli.command);
	hv_assert(options_parse(&cli.options, title, cli.command->options, (int)(n - used + 1),
				argv + used - 1, cli.args, &cli.n_args, &why) == HV_OK);
	return &cli;
}

static char setting[100];

static enum server_act accepts(const Hv__ControlRequest *request, unsigned n,
			       Hv__ControlResponse *ret)
{
	if (request->body_case != HV__CONTROL_REQUEST__BODY_COMMAND)
		return give_op(ret, 1, 1, HV_OK, "at its next start");
	if (request->command->body_case == HV__COMMAND__BODY_SETTING_SET)
		snprintf(setting, sizeof(setting), "%s=%s", request->command->setting_set->key,
			 request->command->setting_set->value);
	return accept_op(ret, 4096);
}

Test(cli_types, durations_are_sent_in_the_unit_of_their_option_or_key)
{
	static const char *const cases[][2] = {
	    {"hvcluster set startup_grace_ms=2m", "startup_grace_ms=120000"},
	    {"hvcluster set start_retry 500ms", "start_retry_ms=500"},
	    {"hvcluster set stop_timeout_s 60", "stop_timeout_s=60"},
	    {"hvcluster set stop_timeout=", "stop_timeout_s="},
	    {"hvcluster set snapshot_warn=48h", "snapshot_warn_days=2"},
	    {"hvcluster set operators=5m", "operators=5m"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		runs(accepts, cases[i][0], 0);
		cr_expect_str_eq(setting, cases[i][1]);
	}
	cr_assert_eq(parsed("vm stop a --grace 2h")->options.grace_s, 7200);
	cr_assert_eq(parsed("backups prune --removed 3")->options.removed_days, 3);
	cr_assert_eq(parsed("backups prune --removed 3d")->options.removed_days, 3);
}

Test(cli_types, a_wrong_unit_key_or_option_names_the_right_one)
{
	static const struct {
		const char *line;
		enum hv_rc rc;
		const char *text;
	} cases[] = {
	    {"vm stop a --grace 1500ms", HV_BAD_INPUT, "whole number of seconds"},
	    {"vm stop a --grace 2d", HV_BAD_INPUT, "from 1s to 86400s"},
	    {"set stop_timeout_s=2w", HV_BAD_INPUT, "ms, s, m, h or d"},
	    {"vm set a stop_timeout=60", HV_BAD_INPUT, "stop_timeout_s=60"},
	    {"vm set a sockets=1", HV_NOT_FOUND, "vcpus=N"},
	    {"vm set a desc=x", HV_NOT_FOUND, "notes=TEXT"},
	    {"vm set a --memory 1024", HV_USAGE, "memory=SIZE"},
	    {"nic add a br0 macaddr=x", HV_BAD_INPUT, "mac=MAC"},
	    {"vm create a --sockets 2", HV_USAGE, "--vcpus"},
	    {"vm create a --ram 2048", HV_USAGE, "--memory"},
	    {"vm create a --dvd x", HV_USAGE, "--cdrom"},
	    {"vm start a --node x", HV_USAGE, "--on"},
	    {"disk remove a vdb --no-wait", HV_USAGE, "always waits"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", cases[i].line);

		must_have(runs(NULL, line, hv_rc_exit_status(cases[i].rc))->err, cases[i].text);
	}
}

Test(cli_types, new_option_names_leave_the_old_ones_their_meaning)
{
	char file[] = "network-XXXXXX", line[100];

	cr_assert_str_eq(parsed("vm list --host h")->options.node, "h");
	cr_assert_str_eq(parsed("events --n h")->options.node, "h");
	cr_assert(parsed("vm list --h")->options.help);
	cr_assert(parsed("top --host")->options.hosts);
	cr_assert_str_eq(parsed("vm add f --no x")->options.notes, "x");
	must_lack(runs(NULL, "hvcluster help vm list", 0)->out, "--node");
	cr_assert_eq(parsed("vm create a --network br0 --network=br1")->options.nets.count, 2);
	cr_assert(parsed("vm create a --network -")->options.network_config);
	cr_assert(parsed("vm create a --network-config br0")->options.network_config);
	close(mkstemp(file));
	snprintf(line, sizeof(line), "vm create a --network %s", file);
	cr_expect(parsed(line)->options.network_config);
	unlink(file);
}

Test(cli_types, the_role_follows_from_the_whole_line)
{
	static const struct {
		const char *line;
		enum role role;
	} cases[] = {
	    {"site token", ADMIN},
	    {"vm start a h", OPERATOR},
	    {"vm start a --force", ADMIN},
	    {"vm notes a --json", VIEWER},
	    {"vm notes a x", ADMIN},
	    {"vm notes a --file f", ADMIN},
	    {"vm console a", OPERATOR},
	    {"vm console a --force", ADMIN},
	    {"vm show a --xml", ADMIN},
	    {"storage /srv", VIEWER},
	    {"storage drain s --dry-run", VIEWER},
	    {"replay f", NO_ROLE},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		cr_expect_eq(permitted_line_role(parsed(cases[i].line)), cases[i].role, "%s",
			     cases[i].line);
}

static const char *user_role, *user_line;

static enum server_act has_role_and_vm(const Hv__ControlRequest *request, unsigned n,
				       Hv__ControlResponse *ret)
{
	static Hv__StatusResponse status = HV__STATUS_RESPONSE__INIT;
	static Hv__SettingInfo group = HV__SETTING_INFO__INIT, *groups[] = {&group};
	static Hv__SettingsResponse settings = HV__SETTINGS_RESPONSE__INIT;
	static Hv__VmInfo vm = HV__VM_INFO__INIT, *vms[] = {&vm};
	static Hv__VmListResponse list = HV__VM_LIST_RESPONSE__INIT;

	status.role = S(user_role);
	group.value = S("hv-ops");
	vm.name = S("a");
	settings.settings = groups;
	list.vms = vms;
	settings.n_settings = list.n_vms = 1;
	ret->body_case = (Hv__ControlResponse__BodyCase)request->body_case;
	if (request->body_case == HV__CONTROL_REQUEST__BODY_STATUS)
		ret->status = &status;
	else if (request->body_case == HV__CONTROL_REQUEST__BODY_SETTINGS)
		ret->settings = &settings;
	else if (request->body_case == HV__CONTROL_REQUEST__BODY_VM_LIST)
		ret->vm_list = &list;
	else
		return accepts(request, n, ret);
	return SERVER_ANSWER;
}

static int checks_user(const char *service, FILE *out)
{
	struct cli cli = *parsed(user_line);
	enum hv_rc rc;

	cli.service = service;
	cli.out.file = cli.err.file = out;
	client_init(&cli.client);
	rc = permitted_check_user(&cli);
	client_done(&cli.client);
	fflush(out);
	return hv_rc_exit_status(rc);
}

static const struct run *as_user(const char *role, const char *line, int status)
{
	const struct run *r;

	user_role = role;
	user_line = line;
	r = run_in_child(&(struct server){.answer = has_role_and_vm}, checks_user);
	cr_assert_eq(r->status, status, "%s: %s", line, r->out);
	return r;
}

Test(cli_types, a_user_without_the_role_is_refused_before_any_work)
{
	cr_assert_eq(as_user("operator", "site token", 8)->requests, 0);
	cr_assert_eq(as_user("viewer", "vm list", 0)->requests, 0);
	as_user("operator", "vm stop a", 0);
	as_user("operator", "vm console a", 0);
	must_have(as_user("viewer", "vm stop a", 8)->out, "not in the group 'hv-ops'");
	must_have(as_user("operator", "vm exec a true", 8)->out, "guest_admins");
}

Test(cli_types, a_change_of_several_vms_says_when_it_takes_effect)
{
	must_have(runs(has_role_and_vm, "hvcluster vm set --all memory=1G failback=on", 0)->out,
		  "vm a: set: at its next start\n");
}

static char **typed;

/* The user answers a question with no. */
static int on_terminal(const char *service, FILE *out)
{
	int master = posix_openpt(O_RDWR | O_NOCTTY), argc = 0;
	FILE *in, *screen;

	if (master < 0 || unlockpt(master) != 0)
		return 99;
	in = fdopen(open(ptsname(master), O_RDONLY | O_NOCTTY), "r");
	screen = fdopen(open(ptsname(master), O_WRONLY | O_NOCTTY), "w");
	dprintf(master, "n\n");
	while (typed[argc])
		argc++;
	setenv("HVCLUSTER_WAIT", "1", 1);
	return cli_main(argc, typed, service, in, screen, screen);
}

static unsigned requests_of_stop(const char *option)
{
	static char *argv[] = {S("hvcluster"), S("vm"), S("stop"), S("a"), NULL, NULL};

	argv[4] = S(option);
	typed = argv;
	return run_in_child(&(struct server){.answer = accepts}, on_terminal)->requests;
}

Test(cli_types, waiting_by_default_is_for_terminals)
{
	cr_assert_eq(requests_of_stop(NULL), 2);
	cr_assert_eq(requests_of_stop("--no-wait"), 1);
	/* The one request is the question's list of VMs. */
	cr_assert_eq(requests_of_stop("--timeout=3"), 1, "the power is not cut unasked");
	setenv("HVCLUSTER_WAIT", "1", 1);
	cr_assert_eq(runs(accepts, "hvcluster vm stop a", 0)->requests, 1);
	cr_assert_eq(runs(accepts, "hvcluster disk remove a vdb --timeout 3m", 0)->requests, 2);
}

Test(cli_types, help_and_completion_have_the_choices_of_a_key)
{
	json_auto_t *help = json(runs(NULL, "hvcluster help --json disk set", 0));
	const char *role, *type, *choice;

	cr_assert_eq(json_unpack(help, "{s[{ss s[{s[s]}] s[{s[s]}]}!]}", "commands", "role", &role,
				 "words", "types", &type, "keys", "choices", &choice),
		     0);
	cr_assert_str_eq(role, "administrator");
	cr_assert_str_eq(type, "VM");
	cr_assert_str_eq(choice, "virtio");
	cr_assert_str_eq(runs(NULL, "hvcluster __complete nic set a 1 link = u", 0)->out,
			 "up\ndown\n");
}

Test(cli_types, a_wrong_size_rate_or_choice_is_refused_before_any_request)
{
	static const struct {
		const char *line, *said;
		enum hv_rc rc;
	} rows[] = {
	    {"vm create a --disk 1G --disk 20", "--disk: the size '20' has no unit", HV_BAD_INPUT},
	    {"vm clone a b --memory lots", "such as 512M, 4G or 1.5T", HV_BAD_INPUT},
	    {"disk add a 20", "write 20M for MiB or 20G for GiB", HV_BAD_INPUT},
	    {"disk resize a vda ++1G", "is not a size", HV_BAD_INPUT},
	    {"disk move a vda s --bandwidth 1Gbit", "is not a rate: write bytes a second",
	     HV_BAD_INPUT},
	    {"replica set a --bandwidth=", "or 0 for no limit", HV_BAD_INPUT},
	    {"vm create a --disk 1G --disk-bus ide", "takes virtio, sata or scsi, not 'ide'",
	     HV_BAD_INPUT},
	    {"vm create a --disk 1G --nic-model ne2k", "rtl8139 or vmxnet3, not 'ne2k'",
	     HV_BAD_INPUT},
	    {"roll --reboot Always", "--reboot takes needed, always, never or only", HV_BAD_INPUT},
	    {"drill h --by=", "--by takes device or watchdog, not ''", HV_BAD_INPUT},
	    {"rule add r near a,b", "takes hosts, ban, together, apart, follow or after", HV_USAGE},
	    {"what-if rule add r near a,b", "not 'near'", HV_USAGE},
	    {"alert add https://chat/secret", "takes mail or webhook, not 'URL'", HV_USAGE},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", rows[i].line);
		const struct run *r = runs(accepts, line, hv_rc_exit_status(rows[i].rc));

		cr_expect(strstr(r->err, rows[i].said), "%s: %s", line, r->err);
		cr_expect_eq(r->requests, 0, "%s", line);
	}
}

Test(cli_types, the_choices_that_0_17_took_pass)
{
	static const char *const lines[] = {
	    "hvcluster vm create a --disk 1G --os Windows --disk-bus SATA --nic-model E1000",
	    "hvcluster vm create a --disk 1G --os= --disk-bus= --nic-model=",
	    "hvcluster rule add r nodes a host1",
	    "hvcluster disk resize a vda +1G",
	    "hvcluster disk move a vda s --bandwidth 0",
	};

	for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
		cr_expect(cli_run(&(struct server){.answer = accepts}, lines[i])->requests, "%s",
			  lines[i]);
}
