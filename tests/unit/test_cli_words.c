/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command line: what is understood, and what is refused with which words. No daemon is asked.
 */
#include "cli/parse/commands.h"
#include "tests/unit/cli_harness.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

TestSuite(cli_words, .timeout = 30);

/* A request would be a mistake: these must fail before one is sent. */
static enum server_act never(const Hv__ControlRequest *request, unsigned n,
			     Hv__ControlResponse *ret)
{
	return SERVER_GARBLE;
}

static void refused(const char *line, int status, const char *cause, const char *next)
{
	static const struct server server = {.answer = never};
	struct run *r = cli_run(&server, line);

	cr_assert_eq(r->status, status, "%s: exit status %d, not %d\n%s", line, r->status, status,
		     r->err);
	cr_assert_eq(r->requests, 0, "%s: clusterd was asked", line);
	must_have(r->err, "hvcluster: ");
	must_have(r->err, cause);
	must_have(r->err, "\n  try: ");
	must_have(r->err, next);
	cr_assert_str_empty(r->out);
}

Test(cli_words, an_unknown_command_says_which_was_probably_meant)
{
	refused("hvcluster statu", 2, "there is no command 'statu'", "try: hvcluster status");
	refused("hvcluster vm strat web1", 2, "there is no command 'vm strat'",
		"try: hvcluster vm start web1\n");
	refused("hvcluster frobnicate", 2, "there is no command 'frobnicate'",
		"try: hvcluster help\n");
	refused("hvcluster vm frobnicate", 2, "there is no command 'vm frobnicate'",
		"try: hvcluster help vm\n");
	refused("hvcluster user frobnicate", 2, "there is no command 'user frobnicate'",
		"try: hvcluster help access user\n");
	refused("hvcluster nod list", 2, "there is no command 'nod'", "try: hvcluster host list\n");
	refused("hvcluster relocate web1 host2", 2, "there is no command 'relocate'",
		"try: hvcluster vm migrate web1 host2\n");
}

Test(cli_words, words_of_other_tools_are_known)
{
	refused("hvcluster vm delete web1", 2, "there is no command 'vm delete'",
		"try: hvcluster vm remove web1\n");
	refused("hvcluster vms delete web1", 2, "there is no command 'vms delete'",
		"try: hvcluster vm remove web1\n");
	refused("hvcluster vm poweroff web1", 2, "'vm poweroff'", "try: hvcluster vm stop web1\n");
	refused("hvcluster host standby host1", 2, "'host standby'",
		"try: hvcluster host drain host1\n");
	refused("hvcluster vm state web1", 2, "'vm state'", "try: hvcluster vm show web1\n");
	refused("hvcluster vm state", 2, "'vm state'", "try: hvcluster vm list\n");
}

Test(cli_words, an_obvious_counterpart_is_offered)
{
	static const char *const pairs[][2] = {
	    {"vm snapshot web1 good", "vm snapshot create web1 good"},
	    {"vm checkpoints web1", "vm snapshot list web1"},
	    {"snap list web1", "vm snapshot list web1"},
	    {"vm snapshot destroy web1 old", "vm snapshot remove web1 old"},
	    {"vm config web1", "vm show web1"},
	    {"pveversion", "--version"},
	    {"constraints", "rule list"},
	    {"halt web1", "vm stop web1"},
	    {"tpo", "top"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(pairs); i++) {
		_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", pairs[i][0]);
		_cleanup_free_ char *next = hv_xasprintf("try: hvcluster %s\n", pairs[i][1]);

		refused(line, 2, "there is no command", next);
	}
}

Test(cli_words, a_guess_is_translated_or_gets_the_synopsis)
{
	static const char *const pairs[][2] = {
	    {"node list -f json", "host list --json\n"},
	    {"vm list --full", "vm list  # not needed here: --full\n"},
	    {"vm migrate a --target h --online 1", "vm migrate a h  # not needed here: --online\n"},
	    {"vm migrate a h --online 0", "vm migrate VM [HOST] [--json]"},
	    {"vm set a --memory 4096 --cores 2", "vm set a memory=4096M vcpus=2\n"},
	    {"vm set a --sockets 2 --cores 2", "vm set VM KEY=VALUE..."},
	    {"vm set a --onboot 1", "vm start VM;"},
	    {"Stop-VM -Name a -TurnOff", "vm stop a --force\n"},
	    {"storage add dir s --path /s", "storage add s /s  #"},
	    {"rule add r --type anti-affinity --vms a,b", "rule add r apart a,b\n"},
	    {"attach-interface a bridge b --model virtio", "nic add a b model=virtio  #"},
	    {"replication failover a --test", "replica test a\n"},
	    {"backup prune a --keep-last 3", "backups job set JOB --keep-last N applies from"},
	    {"backup recover a latest --storage s", "vm restore a --storage s  #"},
	    {"snap create a b --description x*", "vm snapshot create a b --description 'x*'\n"},
	    {"snap delete a/b", "vm snapshot remove VM [SNAPSHOT]\n"},
	    {"storage volume delete vms x", "storage show STORAGE"},
	    {"vm importdisk a f s", "disk move VM DISK STORAGE --keep-old"},
	    {"vm change-media a sda --eject", "media eject VM"},
	    {"constraint location a prefers h", "rule add NAME hosts VM HOST --soft\n"},
	    {"property set maintenance-mode=true", "disarm\n"},
	    {"backup list --storage s", "backups list --target s\n"},
	    {"backup a --storage s", "vm backup a --target s\n"},
	    {"vm backup --keep 3 --dry-run", "backups job set JOB --keep-last N  # for --keep"},
	    {"expected 1", "quorum force"},
	    {"firewall rule add a --proto tcp --port 22", "firewall add NAME --vm VM --allow"},
	    {"add firewall rule a", "firewall add NAME --vm VM --allow"},
	    {"token create alice", "access token add NAME"},
	    {"vm set a --pci 01:00.0", "device add NAME HOST=UNITS"},
	    {"vm create g1 --memory 64 --cores 1",
	     "vm create g1 --memory 64M --vcpus 1  # check the unit of memory\n"},
	    {"vm create a --ram 4 --disk 40",
	     "vm create a --memory 4G --disk 40G  # check the unit of memory and disk\n"},
	    {"vm create a --scsihw lsi --cores 2",
	     "vm create a --vcpus 2  # without --scsihw: see"},
	    {"vm create a --cores many --os linux",
	     "vm create a --os linux  # without --cores: see"},
	    {"vm stop --all --exclude db", "vm stop VM... [--json]"},
	    {"vm restore a --replace --frob", "vm restore VM [POINT] [OPTION...]  # not taken"},
	    {"vm set a memory=1G ip=dhcp --frob", "vm cloud-init set VM --ip"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(pairs); i++) {
		_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", pairs[i][0]);
		_cleanup_free_ char *next = hv_xasprintf("try: hvcluster %s", pairs[i][1]);

		refused(line, 2, "", next);
	}
	refused("hvcluster backup now a --full", 2, "another command", "vm backup a --full\n");
	refused("hvcluster export web1 /srv/a.tar", 2, "",
		"try: hvcluster vm export web1 /srv/a.tar\n");
	refused("hvcluster export vm web1", 2, "", "try: hvcluster export vms web1\n");
	refused("hvcluster export web1", 2, "", "try: hvcluster export vms web1\n");
	refused("hvcluster storage state", 7, "", "try: hvcluster storage list\n");
}

Test(cli_words, a_hint_repeats_no_secret)
{
	static const char *const lines[] = {
	    "hvcluster alert webhook https://example.org/sesame",
	    "hvcluster alert set chat https://example.org/sesame",
	    "hvcluster alert create webhook --url https://example.org/sesame",
	    "hvcluster alert add mail a@b --server s --username u --password sesame",
	    "hvcluster fence create host1 bmc -o password=sesame",
	    "hvcluster fence create host1 bmc -psesame",
	    "hvcluster site connect sesame",
	};

	for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
		must_lack(cli_run(&(struct server){.answer = never}, lines[i])->err, "sesame");
}

Test(cli_words, an_unknown_option_is_told_from_an_ambiguous_one)
{
	refused("hvcluster vm create x --max=2", 2,
		"'--max' is short for several options: --max-memory, --max-vcpus\n", "help");
	refused("hvcluster vm create x --frob=1", 2, "there is no option '--frob' here\n", "help");
	refused("hvcluster vm create x --vcpsu 2", 2, "but there is --vcpus\n", "help");
}

Test(cli_words, a_mistake_in_any_of_several_changes_is_found_before_the_first)
{
	refused("hvcluster settings set placement=count frob=1", 3, "no setting 'frob'",
		"settings");
	refused("hvcluster settings set placement=count survive=many", 7, "nothing was changed",
		"settings");
	refused("hvcluster vm set web1 memory=1G priority=high", 7, "priority: 'high'", "vm set");
}

/* Words that resemble a command that changes something, and do not mean it. */
Test(cli_words, a_vague_likeness_suggests_nothing_that_changes_something)
{
	static const char *const vague[] = {"remake", "shop", "reload", "block", "paste"};

	for (size_t i = 0; i < ARRAY_SIZE(vague); i++) {
		_cleanup_free_ char *line = hv_xasprintf("hvcluster vm %s web1", vague[i]);

		refused(line, 2, "there is no command", "try: hvcluster help vm\n");
	}
	refused("hvcluster shutdown web1", 2, "'shutdown' does not take 'web1'",
		"try: hvcluster vm stop VM"); /* not the whole site */
	refused("hvcluster finish", 2, "there is no command 'finish'", "try: hvcluster help\n");
}

Test(cli_words, missing_and_superfluous_words_are_named)
{
	refused("hvcluster vm start", 2, "'vm start' needs VM", "hvcluster help vm start");
	refused("hvcluster vm migrate web1 host2 --to host3", 2, "host2 or host3?", "one of them");
	refused("hvcluster host reboot", 2, "'host reboot' needs HOST",
		"hvcluster help host reboot");
	refused("hvcluster disarm now", 2, "'disarm' does not take 'now'", "hvcluster help disarm");
	refused("hvcluster fence host host1", 2, "host1 is switched off at once",
		"hvcluster fence host host1 --yes");
	refused("hvcluster fence add host1", 2, "the host is missing",
		"hvcluster fence add HOST DEVICE --agent AGENT");
	refused("hvcluster status now", 2, "'status' does not take 'now'", "hvcluster vm show VM");
	refused("hvcluster settings set a b c", 2, "'settings set' needs KEY VALUE",
		"hvcluster help settings set");
	refused("hvcluster settings set a", 2, "'settings set' needs KEY VALUE",
		"hvcluster help settings set");
	refused("hvcluster settings set a=b c", 2, "or KEY=VALUE for each",
		"hvcluster help settings set");
	refused("hvcluster check 1 2 3 4 5 6 7 8 9", 2, "'check' takes at most 8", "for the rest");
	refused("hvcluster fence set host1 ipmi", 2, "what to change", "hvcluster help fence set");
	refused("hvcluster vm set web1", 2, "'vm set' needs VM KEY=VALUE...",
		"hvcluster help vm set");
	refused("hvcluster vm lock web1", 2, "'vm lock' needs VM REASON", "hvcluster help vm lock");
}

Test(cli_words, an_attribute_is_a_key_and_a_value)
{
	refused("hvcluster vm set web1 failback", 7, "'vm set' takes KEY=VALUE, not 'failback'",
		"hvcluster help vm set");
	refused("hvcluster vm set web1 priority=1 =2", 7, "not '=2'", "hvcluster help vm set");
	refused("hvcluster vm set ../web1 priority=1", 7, "is not the name of a VM", "letters");
}

Test(cli_words, options_that_a_command_does_not_have_are_refused)
{
	refused("hvcluster vm list --wait", 2, "there is no option '--wait' here",
		"hvcluster help vm list");
	refused("hvcluster status -x", 2, "there is no option '-x' here", "hvcluster help status");
	refused("hvcluster vm start web1 --on", 2, "'--on' needs a value",
		"hvcluster help vm start");
	refused("hvcluster host drain host1 --wait=now", 2, "'--wait=now' takes no value",
		"hvcluster help host drain");
	refused("hvcluster --frob status", 2, "there is no option '--frob'", "hvcluster help");
	refused("hvcluster status --color blue", 2, "there is no --color 'blue'", "--color auto");
	refused("hvcluster host drain host1 --timeout 5", 2, "--timeout says how long to --wait",
		"hvcluster help host drain");
	refused("hvcluster vm stop web1 --force --timeout 5", 2, "--force does not wait",
		"hvcluster help vm stop");
}

Test(cli_words, numbers_must_be_whole_and_in_their_range)
{
	refused("hvcluster host drain host1 --wait --timeout 0", 7,
		"--timeout takes a duration from 1s", "help host drain");
	refused("hvcluster host drain host1 --wait --timeout ten", 7, "'ten' is not a duration",
		"help host drain");
	refused("hvcluster host drain host1 --wait --timeout 5x", 7, "'5x' is not a duration",
		"help host drain");
	refused("hvcluster host drain host1 --timeout 99999999999999999999", 7, "--timeout",
		"help host drain");
	refused("hvcluster fence add h d --agent fence_x --level 9", 7,
		"--level takes a whole number from 1 to 8", "help");
	refused("hvcluster events -n -1", 7, "--lines takes a whole number", "help events");
	refused("hvcluster report failover last", 7, "'last' is not the number of a failover",
		"report failover");
	refused("hvcluster op show x", 7, "'x' is not the number of an operation", "op list");
}

Test(cli_words, names_that_cannot_be_are_not_asked_for)
{
	refused("hvcluster vm start büro", 7, "is not the name of a VM", "a-z and A-Z");
	refused("hvcluster vm start a/b", 7, "'a/b' is not the name of a VM", "letters");
	refused("hvcluster host drain -- -host", 7, "'-host' is not the name of a host", "letters");
	refused("hvcluster vm start web1 --on ho:st", 7, "'ho:st' is not the name of a host",
		"letters");
	refused("hvcluster fence remove host1 i@pmi", 7,
		"'i@pmi' is not the name of a fence device", "letters");
	refused("hvcluster vm add /dev/null --name a=b", 7, "'a=b' is not the name of a VM",
		"letters");
}

/* ---------------------------------------------------------------- files */

static char path[64];

static const char *file(const char *text, size_t len)
{
	int fd;

	strcpy(path, "/tmp/hv-cli-XXXXXX");
	fd = mkstemp(path);
	cr_assert(fd >= 0);
	cr_assert_eq(write(fd, text, len), (ssize_t)len);
	close(fd);
	return path;
}

static void refused_file(const char *format, const char *with, int status, const char *cause,
			 const char *next)
{
	char line[256];

	snprintf(line, sizeof(line), "hvcluster %s%s", format, with);
	refused(line, status, cause, next);
}

Test(cli_words, an_xml_file_must_be_a_readable_file_of_bounded_size)
{
	char *large = calloc(1, HV_XML_MAX + 1);

	memset(large, ' ', HV_XML_MAX + 1);
	refused("hvcluster vm add /nowhere/web1.xml", 1,
		"/nowhere/web1.xml cannot be opened: No such file", "help vm add");
	refused("hvcluster vm add /tmp", 7, "/tmp is a directory, not a file", "help vm add");
	refused("hvcluster vm add /dev/zero", 7, "/dev/zero is a device", "help vm add");
	refused("hvcluster vm add -", 7, "empty", "help vm add");
	refused_file("vm add ", file("", 0), 7, "is empty: it has no domain XML", "help vm add");
	unlink(path);
	refused_file("vm add ", file("<domain/>\0\0", 11), 7, "zero bytes", "help vm add");
	unlink(path);
	refused_file("vm add ", file(large, HV_XML_MAX + 1), 7, "is larger than 65536 bytes",
		     "help vm add");
	unlink(path);
	free(large);
}

Test(cli_words, a_secret_is_one_line_and_never_on_the_command_line)
{
	refused("hvcluster fence add h d --agent fence_x -o password=hunter2", 7,
		"can be seen by every user", "--secret-file");
	refused("hvcluster fence add h d --agent fence_x -o snmp_priv_passwd=x", 7,
		"can be seen by every user", "--secret-file");
	refused("hvcluster fence add h d --agent fence_x --secret-file password", 7,
		"takes KEY=FILE", "--secret-file");
	refused("hvcluster fence add h d --agent fence_x --secret-file password=/nowhere", 1,
		"cannot be opened", "--secret-stdin");
	refused("hvcluster fence add h d --agent fence_x --secret-stdin password", 7, "empty",
		"--secret-file");
	refused("hvcluster fence add h d --agent fence_x --secret-stdin a --secret-stdin b", 2,
		"one secret only", "--secret-file");
	refused_file("fence add h d --agent fence_x --secret-file password=", file("one\ntwo\n", 8),
		     7, "more than one line", "try:");
	unlink(path);
}

Test(cli_words, a_fence_device_needs_an_agent_and_options_a_key)
{
	refused("hvcluster fence add host1 ipmi", 2, "--agent is missing", "fence_");
	refused("hvcluster fence add h d --agent fence_x -o ip", 7, "-o takes KEY=VALUE, not 'ip'",
		"-o ip=");
	refused("hvcluster fence add h d --agent fence_x -o =1", 7, "-o takes KEY=VALUE", "-o ip=");
	refused("hvcluster fence confirm host1", 2, "no terminal to ask on",
		"hvcluster fence confirm host1 --yes");
}

/* ---------------------------------------------------------------- help */

static struct run *told(const char *line, int status)
{
	static const struct server nobody = {};
	struct run *r = cli_run(&nobody, line);

	cr_assert_eq(r->status, status, "%s: %d\n%s%s", line, r->status, r->out, r->err);
	return r;
}

Test(cli_words, help_knows_every_command)
{
	struct run *r = told("hvcluster help all", 0);

	for (size_t i = 0; i < command_count(); i++) {
		_cleanup_free_ char *title = command_title(command_at(i));

		must_have(r->out, title);
		must_have(r->out, command_at(i)->summary);
	}
}

Test(cli_words, help_of_a_command_names_its_options)
{
	struct run *r = told("hvcluster help vm stop", 0);

	must_have(r->out, "usage: hvcluster vm stop VM");
	must_have(r->out, "--timeout TIME");
	must_have(r->out, "--force");
	must_lack(r->out, "--on");
	must_have(told("hvcluster vm stop --help", 0)->out, "usage: hvcluster vm stop VM");
	must_have(told("hvcluster vm --help", 0)->out, "vm explain VM");
}

Test(cli_words, without_a_command_there_is_help_and_a_failure)
{
	must_have(told("hvcluster", 2)->err, "usage: hvcluster");
	must_have(told("hvcluster vm", 2)->err, "vm explain VM");
	must_have(told("hvcluster host", 2)->err, "host drain HOST");
	must_have(told("hvcluster --version", 0)->out, "hvcluster ");
}

Test(cli_words, options_may_stand_anywhere_and_be_shortened)
{
	struct options o = {};
	char *argv[] = {(char *)"add",	     (char *)"-o",   (char *)"a=1",   (char *)"host1",
			(char *)"--agent=x", (char *)"ipmi", (char *)"-ob=2", (char *)"--lev",
			(char *)"3",	     (char *)"--",   (char *)"-z",    NULL};
	const char *args[12];
	char *why = NULL;
	size_t n;

	cr_assert_eq(options_parse(&o, "fence add", OPTIONS(OPT_OPTION, OPT_AGENT, OPT_LEVEL), 11,
				   argv, args, &n, &why),
		     HV_OK);
	cr_assert_eq(n, 3);
	cr_assert_str_eq(args[0], "host1");
	cr_assert_str_eq(args[2], "-z");
	cr_assert_eq(o.option.count, 2);
	cr_assert_str_eq(o.option.items[1], "b=2");
	cr_assert_str_eq(o.agent, "x");
	cr_assert_eq(o.level, 3);
}

Test(cli_words, whole_numbers_only)
{
	int64_t n;

	cr_assert(hv_parse_number("-5", -10, 10, &n) && n == -5);
	cr_assert(!hv_parse_number("", 0, 10, &n));
	cr_assert(!hv_parse_number(" 5", 0, 10, &n));
	cr_assert(!hv_parse_number("+5", 0, 10, &n));
	cr_assert(!hv_parse_number("0x5", 0, 10, &n));
	cr_assert(!hv_parse_number("11", 0, 10, &n));
	cr_assert(!hv_parse_number("9223372036854775808", 0, INT64_MAX, &n));
}
