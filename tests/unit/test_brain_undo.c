/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What returns with a VM from the trash, and the steps of a swap: BEFORE / EVENT / AFTER. */
#include "proto/trashkept.pb-c.h"
#include "resource/controller/vm/ties.h"
#include "resource/state/vm_ties.h"
#include "tests/unit/firewall_world.h"
#include "tests/unit/trial_world.h"

#define KIND(name) HV__RULE_KIND__RULE_##name
#define expect_rule(name, text) cr_expect_str_eq(members(name), text)
#define expect_lost(name, tie) cr_expect(journal_has(w, "vm " name, tie, TIE_LOST))

static char *const NAMES[] = {"a", "b", "c"};
static Hv__TrashReturn *back;
static Hv__VmFiles *files;
static Hv__VmTask task;

/* a, b and c are red's. */
static void begin(void)
{
	with_projects();
	set(w, "trash_days", "3");
	target_add("nas", "/srv/backup", "", 0);
	for (size_t i = 0; i < ARRAY_SIZE(NAMES); i++)
		add_vm(NAMES[i], "red", "");
}

static void forget_task(void)
{
	message_freep(&back);
	message_freep(&files);
	free(task.data.data);
}

static void end(void)
{
	forget_task();
	message_freep(&tried);
	free_world();
}

TestSuite(ties, .init = begin, .fini = end);
TestSuite(swap, .init = begin, .fini = end);

static void new_task(char *kind, char *name)
{
	forget_task();
	task = (Hv__VmTask)HV__VM_TASK__INIT;
	task.kind = kind;
	task.name = name;
	files = MESSAGE_NEW(vm_files);
	back = NULL;
}

static Hv__VmTask *packed(void)
{
	if (back)
		files->from_trash = message_pack(&back->base);
	task.data = message_pack(&files->base);
	return &task;
}

static void run(void)
{
	must(SENT(VM_TASK, packed()));
	for (size_t round = 0; round < 3; round++) {
		steps_succeed();
		all_succeed(w);
	}
}

static void trash(char *name)
{
	new_task("delete", name);
	files->stop_first = true;
	run();
	cr_assert_null(vm(w, name));
}

static void from_entry(char *kind, char *of)
{
	task.node = "host1";
	back = MESSAGE_NEW(trash_return);
	back->record = MESSAGE_NEW(trash_record);
	back->record->attributes = MESSAGE_NEW(backup_source);
	message_set(&back->id, "0123456789");
	message_set(&back->kind, kind);
	message_set(&back->uuid, uuid_of(of));
}

/* Under another name it has a new UUID. */
static void plan_return(char *of, char *as)
{
	new_task("untrash", as);
	from_entry("vm", of);
	task.create = described(as, by_ann ? "red" : "", "");
	task.new_uuid = strcmp(of, as) != 0;
	files->keeps_identity = !task.new_uuid;
}

static void untrash(char *name)
{
	plan_return(name, name);
	run();
}

static const char *members(const char *name)
{
	static char text[64];
	const struct rule *r = cluster_rule_by_name(w->c, name);
	size_t len = 0;

	strcpy(text, "gone");
	for (size_t i = 0; r && i < r->n_vms; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s", i ? " " : "",
					r->members[i]->name);
	return text;
}

static bool is_in_job(const char *name)
{
	_cleanup_message_ Hv__VmTies *ties = vm_ties_of(w->c, vm(w, name));

	return ties->n_jobs;
}

static bool has_grant(const char *name)
{
	const struct projects *all = &w->c->projects;

	for (size_t i = 0; i < all->n_grants; i++)
		if (strcmp(all->grants[i].uuid, uuid_of(name)) == 0)
			return true;
	return false;
}

static void add_token(char *name)
{
	_cleanup_free_ char *hash = access_token_hash(name);
	Hv__AccessTokenAdd token = HV__ACCESS_TOKEN_ADD__INIT;

	token.name = name;
	token.role = "none";
	token.hash = hash;
	must(SENT(ACCESS_TOKEN_ADD, &token));
}

/* ---- rules */

Test(ties, the_vms_of_rules_go_and_return_in_any_order)
{
	static const char *const orders[] = {"012", "021", "102", "120", "201", "210"};

	rule_add(w, "near", KIND(TOGETHER), "c a b", "", false);
	rule_add(w, "late", KIND(AFTER), "b a", "", false);
	rule_add(w, "home", KIND(NODES), "b c", "host1=2 host2", true);
	for (size_t n = 0; n < ARRAY_SIZE(orders) * ARRAY_SIZE(orders); n++) {
		for (const char *at = orders[n / ARRAY_SIZE(orders)]; *at; at++)
			trash(NAMES[*at - '0']);
		expect_rule("near", "gone");
		for (const char *at = orders[n % ARRAY_SIZE(orders)]; *at; at++)
			untrash(NAMES[*at - '0']);

		expect_rule("near", "c a b");
		expect_rule("late", "b a");
		expect_rule("home", "b c");
	}
	cr_expect(cluster_rule_by_name(w->c, "home")->hard);
	cr_expect_eq(cluster_rule_by_name(w->c, "home")->nodes[0].priority, 2);
	cr_expect(!w->c->former_ties.n_rules && !cluster_trashed_vm(w->c, uuid_of("a")));
}

Test(ties, a_rule_that_was_removed_or_has_lost_its_other_vm_is_named)
{
	rule_add(w, "near", KIND(TOGETHER), "a b c", "", false);
	rule_add(w, "late", KIND(AFTER), "a b", "", false);
	trash("a");
	rule_remove(w, "near");
	rule_add(w, "near", KIND(TOGETHER), "b c", "", false);
	add_vm("d", "", "");
	rule_add(w, "near", KIND(TOGETHER), "c d", "", false);
	vm_remove(w, "b", false);
	all_succeed(w);

	untrash("a");

	expect_rule("near", "c d");
	expect_rule("late", "gone");
	expect_lost("a", "rule near");
	expect_lost("a", "rule late");
}

static void leader_in_the_trash(void)
{
	running_vm(w, "leader", 1);
	running_vm(w, "follower", 1);
	rule_add(w, "with", KIND(FOLLOW), "follower leader", "", true);
	trash("leader");
	assert_vm(w, "follower", VM_RUNNING, 1);
}

Test(ties, a_rule_that_would_stop_another_vm_stays_away)
{
	leader_in_the_trash();

	untrash("leader");

	expect_rule("with", "gone");
	expect_lost("leader", "rule with");
	assert_vm(w, "follower", VM_RUNNING, 1);
}

Test(ties, but_returns_once_the_vm_has_started)
{
	leader_in_the_trash();

	plan_return("leader", "leader");
	files->start = true;
	run();

	expect_rule("with", "follower leader");
	assert_vm(w, "leader", VM_RUNNING, 1);
	assert_vm(w, "follower", VM_RUNNING, 1);
}

/* ---- jobs and grants */

Test(ties, they_follow_a_new_uuid)
{
	job_add("nightly", "a", "daily", "", 0);
	rule_add(w, "late", KIND(AFTER), "a b", "", false);
	grant_ann("operator", "", "a");
	trash("a");

	plan_return("a", "twin");
	run();

	expect_rule("late", "twin b");
	cr_expect(is_in_job("twin") && has_grant("twin"));
}

Test(ties, a_dry_run_names_each)
{
	Hv__BackupJobRemove removal = HV__BACKUP_JOB_REMOVE__INIT;
	const char *effects;

	job_add("nightly", "a", "daily", "", 0);
	job_add("weekly", "a", "weekly", "", 0);
	trash("a");
	removal.name = "weekly";
	must(SENT(BACKUP_JOB_REMOVE, &removal));

	plan_return("a", "a");
	effects = TRIED(VM_TASK, packed());

	cr_expect(strstr(effects, "a has backup job nightly again"), "%s", effects);
	cr_expect(strstr(effects, "a comes back without backup job weekly"), "%s", effects);
}

Test(ties, a_namesake_of_its_job_does_not_get_it)
{
	Hv__BackupJobRemove removal = HV__BACKUP_JOB_REMOVE__INIT;

	job_add("nightly", "a", "daily", "", 0);
	trash("a");
	removal.name = "nightly";
	must(SENT(BACKUP_JOB_REMOVE, &removal));
	job_add("nightly", "b", "daily", "", 0);

	untrash("a");

	cr_expect_not(is_in_job("a"));
	expect_lost("a", "backup job nightly");
}

Test(ties, a_grant_does_not_pass_to_a_namesake_of_its_holder)
{
	Hv__AccessTokenRemove removal = HV__ACCESS_TOKEN_REMOVE__INIT;

	grant_ann("operator", "", "a");
	trash("a");
	removal.name = "ann";
	must(SENT(ACCESS_TOKEN_REMOVE, &removal));
	add_token("ann");

	untrash("a");

	cr_expect_not(has_grant("a"));
	expect_lost("a", "the grant of token:ann");
}

Test(ties, an_owner_gets_jobs_but_no_grants_back)
{
	job_add("nightly", "a", "daily", "", 0);
	grant_ann("operator", "", "a");
	trash("a");

	must(AS_ANN(untrash("a")));

	cr_expect(is_in_job("a") && !has_grant("a"));
}

Test(ties, those_of_a_stored_entry_are_only_named)
{
	job_add("nightly", "b", "daily", "", 0);

	plan_return("forged", "forged");
	back->record->ties = MESSAGE_NEW(vm_ties);
	MESSAGE_APPEND(back->record->ties, jobs, hv_xstrdup("nightly"));
	run();

	cr_expect_not(is_in_job("forged"));
	expect_lost("forged", "backup job nightly");
}

Test(ties, a_returned_vm_has_its_points)
{
	backup("a");
	while (step_of("a"))
		step_succeeds("a");
	trash("a");
	cr_assert_eq(cluster_backups(w->c)->n_removed, 1);

	untrash("a");

	cr_expect(record_of("a") && record_of("a")->point);
	cr_expect_eq(cluster_backups(w->c)->n_removed, 0);
}

/* ---- a swap */

static void plan_swap(char *name)
{
	new_task("replace", name);
	from_entry("replaced", name);
	files->replacement = MESSAGE_NEW(replacement);
	message_set(&files->replacement->xml, "<domain><!-- former --></domain>");
	MESSAGE_APPEND(files->replacement, old_files, hv_xstrdup("/srv/vms/present.qcow2"));
}

static const char *step_name(void)
{
	return vm(w, "a")->task ? vm(w, "a")->task->step : "";
}

static void go_to(const char *name)
{
	plan_swap("a");
	must(SENT(VM_TASK, packed()));
	while (strcmp(step_name(), name) != 0)
		result_of(w, running(w, OP_TASK_STEP, 0), HV_OK, ABSENT, "");
}

Test(swap, it_is_refused_if_it_would_lose_something)
{
	running_vm(w, "busy", 1);
	plan_swap("busy");
	refused(SENT(VM_TASK, packed()), HV_REFUSED, "running");
	plan_swap("a");
	message_set(&back->uuid, uuid_of("b"));
	refused(SENT(VM_TASK, packed()), HV_BAD_INPUT, "malformed");
	set(w, "trash_days", "0");
	plan_swap("a");
	refused(SENT(VM_TASK, packed()), HV_REFUSED, "the trash is off");
}

Test(swap, a_failure_before_the_switch_puts_the_entry_back)
{
	static const char *const steps[] = {"trash-take", "trash-keep", "replace-switch"};

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		go_to(steps[i]);
		result_of(w, running(w, OP_TASK_STEP, 0), HV_IO, ABSENT, "broken");
		cr_expect_str_eq(step_name(), "trash-undo", "after %s", steps[i]);
		steps_succeed();
		cr_assert_null(vm(w, "a")->task);
	}
}
