/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tags, notes and commands for several VMs: the program against clusterd's views and the brain. */
#include "tests/unit/world_server.h"

#include "cli/config_backup/backup.h"
#include "cli/config_backup/restore_plan.h"
#include "clusterd/requests/command.h"
#include "tests/unit/backup_world.h"
#include "tests/unit/trial_world.h"

#include <unistd.h>

static char sent[256]; /* the VMs of the commands, in their order */

/* command() writes a static actor into its message. */
static void apply(const Hv__Command *cmd)
{
	Hv__Command copy = *cmd;

	command(w, &copy);
}

static enum server_act answer(const Hv__ControlRequest *request, unsigned n,
			      Hv__ControlResponse *ret)
{
	static struct command_plan plan;
	_cleanup_message_ Hv__Command *cmd = NULL;
	ProtobufCBinaryData packed;

	if (request->body_case == HV__CONTROL_REQUEST__BODY_OP)
		return give_op(ret, 0, 1, HV_OK, "");
	if (request->body_case != HV__CONTROL_REQUEST__BODY_COMMAND)
		return answer_from_world(request, n, ret);
	packed = message_pack(&request->command->base);
	cmd = message_unpack(&hv__command__descriptor, packed);
	free(packed.data);
	command_plan_done(&plan);
	cr_assert_eq(command_prepare(w->c, cmd, &plan), HV_OK, "%s", plan.text);
	snprintf(sent + strlen(sent), sizeof(sent) - strlen(sent), "%s ", cmd->vm_start->name);
	ret->effects = told_effects(cmd);
	apply(cmd);
	ret->rc = w->rc;
	ret->text = w->text;
	if (w->rc == HV_OK)
		accept_op(ret, w->op);
	if (w->rc == HV_OK && plan.warning)
		ret->command->warning = plan.warning;
	return SERVER_ANSWER;
}

static struct run *hv(const char *words, int status)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", words);

	*sent = '\0';
	return runs(answer, line, status);
}

static void with_vms(void)
{
	w = serve(world_new(3));
	running_vm(w, "app", 1);
	running_vm(w, "db", 2);
	running_vm(w, "web", 3);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	vm_set(w, "app", "tags", "prod,shop");
	vm_set(w, "db", "tags", "prod");
}

TestSuite(cli_tags, .init = with_vms, .fini = free_world, .timeout = 60);

Test(cli_tags, several_vms_share_one_timeout)
{
	struct run *r = hv("vm stop app,db,web --grace 200 --wait --timeout 2", 6);

	must_have(r->err, "vm app: not stopped after 2 s");
	must_have(r->err, "vm db: not stopped after 2 s");
	must_have(r->err, "vm web: not stopped after 2 s");
}

Test(cli_tags, the_list_is_filtered)
{
	struct run *r = hv("vm list --tag PROD --tag shop", 0);

	must_have(r->out, "prod,shop");
	must_lack(r->out, "\ndb ");
	hv("vm stop db", 0);
	all_succeed(w);
	r = hv("vm list --state stopped,paused --json", 0);
	must_have(r->out, "\"name\": \"db\"");
	must_lack(r->out, "\"app\"");
	must_have(hv("vm list --tag other", 0)->out, "No VM matches");
	must_have(hv("vm list --state runing", 7)->err, "running");
	must_have(hv("vm list --tag a/b", 7)->err, "is not a tag");
	must_have(hv("vm list --tag web,a/b", 7)->err, "'a/b' is not a tag");
}

Test(cli_tags, several_vms_go_in_the_order_of_their_rules)
{
	rule_add(w, "order", HV__RULE_KIND__RULE_AFTER, "app db", "", true);
	hv("vm stop db app", 0);
	cr_assert_str_eq(sent, "app db ");
	all_succeed(w);
	must_have(hv("vm start --all", 0)->out, "1 VM skipped");
	cr_assert_str_eq(sent, "db app ");
	all_succeed(w);
	cr_assert_eq(cluster_vms_in_state(w->c, VM_RUNNING), 3);
}

Test(cli_tags, a_second_word_stays_a_node)
{
	hv("vm stop --tag prod", 0);
	all_succeed(w);
	hv("vm start app host3", 0);
	assert_vm(w, "app", VM_STARTING, 3);
	must_have(hv("vm start db host9", 3)->err, "no host 'host9'");
	hv("vm start db web", 0);
	cr_assert_str_eq(sent, "db web ");
}

Test(cli_tags, a_node_may_follow_several_vms)
{
	hv("vm migrate app,db host3", 0);
	cr_assert_str_eq(sent, "app db ");
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
	hv("vm migrate --tag shop host1", 0);
	all_succeed(w);
	assert_vm(w, "app", VM_RUNNING, 1);
	must_have(hv("vm migrate --all --to host9", 3)->err,
		  "no host 'host9'; nothing was changed");
	hv("vm migrate app,db host2 --to host1", 2);
	cr_assert_str_empty(sent);
}

Test(cli_tags, a_host_without_quorum_selects_nothing)
{
	served_log.quorate = false;
	world_free(w);
	served = w = world_new(3);
	must_lack(hv("vm list", 0)->out, "No VMs");
	hv("vm start --all", hv_rc_exit_status(HV_NO_QUORUM));
	hv("vm stop --tag later", hv_rc_exit_status(HV_NO_QUORUM));
}

Test(cli_tags, a_vm_that_is_taken_for_a_tag_is_named)
{
	must_have(hv("tag add app web prod", 0)->err, "'web' is taken as a tag");
	must_lack(hv("tag add db web", 0)->err, "is taken as a tag");
	must_have(hv("tag remove db prdo", 0)->err, "it has no tag prdo");
}

Test(cli_tags, a_slip_changes_nothing)
{
	must_have(hv("vm stop app dbb", 3)->err, "no VM 'dbb'; nothing was changed");
	must_have(hv("vm stop --tag prdo", 3)->err, "no VM has the tag prdo");
	hv("vm stop app --all", 2);
	hv("vm stop --all --tag prod", 2);
	hv("vm stop --tag none", 7);
	hv("vm stop --tag=", 7);
	hv("vm stop", 2);
	cr_assert(!vm(w, "app")->request);
}

Test(cli_tags, a_refusal_does_not_stop_the_others)
{
	json_auto_t *all = NULL;
	struct run *r;

	vm_lock(w, "app", "backup");
	r = hv("vm stop --tag prod --json", hv_rc_exit_status(HV_REFUSED));
	must_have(r->err, "1 of 2 VMs not stopped: app");
	all = json(r);
	cr_assert_eq(json_integer_value(json_object_get(all, "failed")), 1);
	cr_assert(json_object_get(json_array_get(json_object_get(all, "vms"), 0), "error"));
	cr_assert_eq(vm(w, "db")->intent, INTENT_STOPPED);
}

Test(cli_tags, a_tag_is_renamed)
{
	hv("tag add --tag prod live", 0);
	hv("tag remove --all prod", 0);
	cr_assert_str_eq(sent, "app db ");
	must_have(hv("tag remove --all prod", 0)->out, "Nothing to do");
	hv("tag add web,db x y", 0);
	cr_assert_str_eq(vm(w, "db")->tags, "live,x,y");
	cr_assert_str_eq(vm(w, "web")->tags, "x,y");
}

Test(cli_tags, untag_says_what_the_vm_loses)
{
	struct run *r;

	must_have(hv("backups job add nightly web --tag prod,dbs --schedule daily", 0)->err,
		  "no VM has the tag dbs");
	hv("rule add spread apart --tag prod", 0);
	must_have(hv("backups job list", 0)->out, "tag dbs, prod; web (3)");
	must_have(hv("tags", 0)->out, "app, db  nightly      spread");
	r = hv("tag remove db prod", 0);
	must_have(r->err, "VM db is no longer backed up by any job");
	must_have(r->err, "VM db leaves backup job nightly");
	must_have(r->err, "VM db leaves rule spread");
	must_have(hv("backups status db --json", 0)->out, "\"state\": \"none\"");
}

Test(cli_tags, notes_are_read_in_any_encoding)
{
	static const char utf16[] = "\xff\xfeG\0\xfc\0\r\0\n\0%\0s\0\r\0\n\0";
	char path[] = "/tmp/hvnotes.XXXXXX";
	int fd = mkstemp(path);
	_cleanup_free_ char *line = hv_xasprintf("vm notes web --file %s", path);

	cr_assert_eq(write(fd, utf16, sizeof(utf16) - 1), sizeof(utf16) - 1);
	close(fd);
	hv(line, 0);
	unlink(path);
	cr_assert_str_eq(hv("vm notes web", 0)->out, "G\xc3\xbc\n%s\n");
	must_have(hv("vm notes web a\033[2J", 7)->err, "control character");
	cr_assert_str_eq(vm(w, "web")->notes, "G\xc3\xbc\n%s");
}

Test(cli_tags, notes_keep_their_marks_of_direction)
{
	static const char hebrew[] = "\xd7\x90\xe2\x80\x8f!";
	json_auto_t *shown = NULL;
	struct run *r;

	vm_set(w, "web", "notes", hebrew);
	must_have(hv("vm notes web", 0)->out, hebrew);
	r = hv("vm notes web --json", 0);
	must_have(r->out, "\\u200f");
	shown = json(r);
	cr_assert_str_eq(json_string_value(json_object_get(shown, "notes")), hebrew);
}

Test(cli_tags, the_configuration_keeps_labels_and_what_selects_by_them)
{
	const struct restore_options options = {0};
	struct restore_plan plan = {0};
	Hv__Backup *saved;

	vm_set(w, "db", "notes", "two\nlines");
	hv("rule add empty nodes --tag later host1", 0);
	hv("rule add spread apart --tag prod", 0);
	hv("backups job add nightly --tag prod --schedule daily", 0);
	saved = backup_of(w->c, "lab", 1);
	world_free(w);
	w = world_new(3);
	restore_plan_init(&plan, saved, w->c, &options);
	for (size_t i = 0; i < plan.n_steps; i++)
		if (plan.steps[i].action == RESTORE_ADD)
			apply(plan.steps[i].command);
	cr_assert_str_eq(vm(w, "db")->notes, "two\nlines");
	cr_assert_str_eq(cluster_rule_by_name(w->c, "empty")->tags, "later");
	cr_assert_eq(cluster_rule_by_name(w->c, "spread")->n_vms, 2);
	cr_assert(backup_job_covers(cluster_backup_job(w->c, "nightly"), vm(w, "db")));
	cr_assert_eq(vm(w, "db")->backup.named, 0);
	restore_plan_done(&plan);
	backup_freep(&saved);
}

Test(cli_tags, the_words_after_the_vms_hold_for_each)
{
	must_have(hv("vm set --tag prod stop_timeout=2m failback=off", 0)->out, "vm db: set");
	cr_assert_str_eq(sent, "app db ");
	must_have(hv("vm show db --json", 0)->out, "\"120\"");
	hv("vm set web --tag prod failback=off", 2);
	hv("vm lock --tag prod", 2);
	hv("vm lock web backup --tag prod", 2);
	hv("vm lock app,web backup", 0);
	cr_assert_str_eq(sent, "app web ");
	hv("vm unlock --all", 0);
	cr_assert_str_eq(sent, "app db web ");
	must_have(hv("replica pause --all", 0)->out, "Nothing to do");
}

Test(cli_tags, a_script_needs_yes_to_remove_several_vms)
{
	must_have(hv("vm remove --tag prod --stop", 2)->err, "VM db is removed");
	cr_assert_str_empty(sent);
	hv("vm remove --tag= --stop --yes", 7);
	hv("vm remove --all --yes", 2);
	hv("vm remove app db --yes", 2);
	hv("vm snapshot remove --all --yes", 2);
}

Test(cli_tags, a_dry_run_of_the_shutdown_names_vms_and_hosts)
{
	struct run *r = hv("shutdown --dry-run", 0);

	must_have(r->out, "app, db, web");
	must_have(r->out, "host1, host2, host3");
	cr_assert_str_empty(sent);
}
