/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The dry runs that print a plan of their own, against the real trial. */
#include "base/text.h"
#include "tests/unit/cli_backup_hosts.h"

static struct world *w;

/* web starts after nas, which moves by a restart. */
static void begin(void)
{
	w = serve(world_new(3));
	running_vm(w, "nas", 1);
	running_vm(w, "web", 2);
	rule_add(w, "order", HV__RULE_KIND__RULE_AFTER, "web nas", "", true);
	vm_set(w, "nas", "live_migration", "off");
}

static void end(void)
{
	world_free(w);
}

TestSuite(cli_plans, .init = begin, .fini = end);

static const struct run *plans(const char *words, int status)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s --dry-run", words);

	return runs(answer_from_world, line, status);
}

static void must_end_with(const char *text, const char *last)
{
	cr_assert(text_ends(text, last), "%s", text);
}

Test(cli_plans, a_project_is_refused_as_the_real_command_refuses_it)
{
	const struct run *r = plans("project add p --network nosuch", 3);

	must_have(r->err, "nosuch");
	must_end_with(r->out, "the command would be refused; nothing was changed.\n");
	must_end_with(plans("project add p", 0)->out, "Dry run: nothing was changed.\n");
	must_have(plans("project set p --max-vms 1", 4)->err, "no project 'p'");
}

Test(cli_plans, a_plan_needs_no_quorum)
{
	served_log.quorate = false;
	must_have(plans("project set p --max-vms 1", 4)->err, "no project 'p'");
	must_have(plans("vm remove web", 4)->err, "not stopped");
	must_have(plans("shutdown", 0)->out, "nas, web");
}

Test(cli_plans, a_removal_has_its_effects_before_its_last_line_and_in_json)
{
	const struct run *r = plans("vm remove web --stop", 0);
	json_auto_t *answer = NULL;

	must_have(r->out, "VM web is removed");
	must_end_with(r->out, "Dry run: nothing was changed.\n");
	answer = json(plans("vm remove web --stop --json", 0));
	cr_assert(json_is_true(json_object_get(answer, "dry_run")));
	cr_assert_gt(json_array_size(json_object_get(answer, "effects")), 1);
}

Test(cli_plans, a_removal_that_only_the_brain_refuses_gives_its_status)
{
	vm_stop(w, "web", true);
	all_succeed(w);
	plans("vm remove web", 0);
	disarm(w, false);
	must_have(plans("vm remove nas --stop", 4)->err, "disarmed");
}

Test(cli_plans, a_job_for_a_vm_that_does_not_exist_is_refused)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	target.name = "far";
	target.location = "/srv/far";
	target.password = target.writer = "0123456789abcdef";
	add.target = &target;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	cmd.backup_target_add = &add;
	command(w, &cmd);
	must_have(plans("backups job add j web --schedule daily", 0)->out, "next runs");
	must_have(plans("backups job add j nosuch --schedule daily", 3)->err, "nosuch");
}

Test(cli_plans, a_plan_without_a_trial_says_so)
{
	served_tries = false;
	must_have(plans("vm remove web --stop", 0)->err, "not computed");
}

Test(cli_plans, a_drain_names_the_vm_on_another_host_that_restarts)
{
	const char *out = types("host drain host1 --dry-run", HV_OK)->out;

	must_have(out, "Beyond what was asked:");
	must_have(out, "VM web restarts on host2");
	must_end_with(out, "nas can move. Nothing was changed.\n");
}

Test(cli_plans, a_vm_that_is_leaving_already_does_not_hold_a_drain)
{
	vm_migrate(w, "web", "host3");
	must_have(types("host drain host2 --dry-run", HV_OK)->out, "web is on its way");
}

Test(cli_plans, nor_does_one_that_is_arriving)
{
	const char *out;

	vm_migrate(w, "web", "host3");
	rule_add(w, "away", HV__RULE_KIND__RULE_BAN, "web", "host2", true);
	out = types("host drain host3 --dry-run", HV_OK)->out;
	must_have(out, "host1  not checked");
	must_end_with(out, "web can move. Nothing was changed.\n");
}
