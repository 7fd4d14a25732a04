/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Trials: their obstacles, and the effects on running VMs, protection, backups, rules and roles. */
#include "proto/move_obstacles.h"
#include "resource/state/rights.h"
#include "tests/unit/firewall_world.h"
#include "tests/unit/trial_world.h"

#define AFTER HV__RULE_KIND__RULE_AFTER

static void begin(void)
{
	with_projects();
	running_vm(w, "dns", 1);
	running_vm(w, "shop", 2);
}

static void end(void)
{
	message_freep(&tried);
	free_world();
}

TestSuite(effects, .init = begin, .fini = end);

#define expect_line(lines, line) cr_expect(strstr(lines, line), "'%s' lacks '%s'", lines, line)

static const char *try_stop(char *name)
{
	Hv__VmStop stop = HV__VM_STOP__INIT;

	stop.name = name;
	return TRIED(VM_STOP, &stop);
}

static Hv__VmSet *setting(char *name, char *key, char *value)
{
	static Hv__KeyValue pair = HV__KEY_VALUE__INIT, *list = &pair;
	static Hv__VmSet set = HV__VM_SET__INIT;

	pair.key = key;
	pair.value = value;
	set.name = name;
	set.attributes = &list;
	set.n_attributes = 1;
	return &set;
}

Test(effects, a_stop_names_the_vm_that_needs_it_and_changes_nothing)
{
	uint64_t digest;

	cr_expect_str_eq(try_stop("dns"), "VM dns stops\n");
	rule_add(w, "order", AFTER, "shop dns", "", true);
	digest = cluster_digest(w->c);

	expect_line(try_stop("dns"), "! VM shop stops: ");
	cr_expect_str_eq(try_stop("shop"), "VM shop stops\n");
	cr_expect_eq(cluster_digest(w->c), digest);
}

Test(effects, work_under_way_is_no_effect)
{
	vm_migrate(w, "shop", "host1");
	cr_expect_str_eq(try_stop("dns"), "VM dns stops\n");
}

Test(effects, a_drain_names_the_restart_of_a_dependent_vm_on_another_host)
{
	Hv__NodeDrain drain = HV__NODE_DRAIN__INIT;

	drain.node = "host1";
	rule_add(w, "order", AFTER, "shop dns", "", true);
	cr_expect_str_eq(TRIED(NODE_DRAIN, &drain), "VM dns moves to host2\n");
	vm_set(w, "dns", "live_migration", "off");
	cr_expect_str_eq(TRIED(NODE_DRAIN, &drain),
			 "! VM shop restarts on host2\n"
			 "! VM dns restarts on host2: live_migration is off\n");
}

Test(effects, all_obstacles_are_listed_and_the_first_is_the_real_answer)
{
	Hv__VmMigrate move = HV__VM_MIGRATE__INIT;

	move.name = "dns";
	move.node = "host2";
	vm_lock(w, "dns", "a job");
	disarm(w, false);

	cr_expect_str_empty(TRIED(VM_MIGRATE, &move));
	vm_migrate(w, "dns", "host2");
	cr_assert_eq(tried->n_obstacles, 2);
	cr_expect(tried->obstacles[0]->rc == w->rc && !strcmp(tried->obstacles[0]->text, w->text));
	expect_line(tried->obstacles[1]->text, "a job");
}

Test(effects, several_commands_are_compared_as_a_whole)
{
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__VmStop stop = HV__VM_STOP__INIT;
	const Hv__Command both[] = {command_of(HV__COMMAND__BODY_VM_STOP, &stop),
				    command_of(HV__COMMAND__BODY_VM_START, &start)};

	stop.name = start.name = "dns";
	start.node = "host1";
	cr_expect_str_eq(lines_of(try_all(both, 2, TOPIC(VMS))->effects),
			 "! VM dns restarts on host1\n");
}

/* Only its watchdog can fence the host. */
static void bind_to_witness(hv_node_id id, const char *name)
{
	Hv__NodeWatchdog dog = HV__NODE_WATCHDOG__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	fence_remove(w, name, "bmc");
	dog.node = id;
	dog.incarnation_seen = w->incarnation[id];
	dog.generation = cluster_watchdog_generation(w->c);
	dog.watchdog_ms = 5000;
	dog.lease_ms = 2000;
	dog.witness = 7;
	ev.body_case = HV__EVENT__BODY_NODE_WATCHDOG;
	ev.node_watchdog = &dog;
	step(w, &ev, id);
}

Test(effects, a_host_that_needs_the_disk_witness_loses_its_protection_with_it)
{
	static const char lost[] = "! VM dns is no longer protected: its host cannot be fenced\n";
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__SettingSet none = HV__SETTING_SET__INIT;
	char *host = "host1";

	add.name = "nas";
	add.kind = "folder";
	add.place = "/srv/nas";
	must(SENT(STORAGE_ADD, &add));
	set(w, "disk_witness", "nas");
	bind_to_witness(1, host);
	none.key = "disk_witness";
	cr_expect_str_eq(try_body(HV__COMMAND__BODY_SETTING_SET, &none, UINT32_MAX), lost);
	cr_expect_str_eq(try_body(HV__COMMAND__BODY_STORAGE_ADD, &add, UINT32_MAX), "");
	add.hosts = &host;
	add.n_hosts = 1;
	cr_expect_str_eq(try_body(HV__COMMAND__BODY_STORAGE_ADD, &add, UINT32_MAX), lost);
}

Test(effects, protection_that_goes_is_named_with_its_reason)
{
	Hv__Arm off = HV__ARM__INIT;
	Hv__VmStart start = HV__VM_START__INIT;

	off.disarm = true;
	cr_expect_str_eq(try_body(HV__COMMAND__BODY_ARM, &off, UINT32_MAX),
			 "! VMs dns, shop are no longer protected: the cluster is disarmed\n");
	vm_add(w, "big1", 5000, 0, true);
	vm_add(w, "big2", 5000, 0, false);
	all_succeed(w);
	start.name = "big2";
	expect_line(try_body(HV__COMMAND__BODY_VM_START, &start, UINT32_MAX),
		    "VM big2 is no longer protected");
}

Test(effects, backups_are_compared_by_what_happens_to_each_vm)
{
	Hv__BackupJobSet set = HV__BACKUP_JOB_SET__INIT;
	Hv__BackupJobRemove remove = HV__BACKUP_JOB_REMOVE__INIT;
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;
	Hv__BackupKeep keep = HV__BACKUP_KEEP__INIT;

	target_add("nas", "/srv/backup", PASSWORD, 0);
	job_add("all", NULL, "02:00", "UTC", 0);
	job_add("one", "dns", "03:00", "UTC", 0);
	remove.name = "all";
	cr_expect_str_eq(TRIED(BACKUP_JOB_REMOVE, &remove),
			 "! VM shop is no longer backed up by any job\n"
			 "VMs dns, shop leave backup job all\n");

	job.name = "one";
	job.keep = &keep;
	keep.daily = 3;
	set.job = &job;
	set.fields = (char *[]){"keep.daily"};
	set.n_fields = 1;
	expect_line(TRIED(BACKUP_JOB_SET, &set),
		    "! VM dns keeps fewer restore points on nas: daily 7 -> 3 in job one");
	keep.daily = 9;
	cr_expect_str_empty(TRIED(BACKUP_JOB_SET, &set));
}

Test(effects, the_points_of_a_removed_job_are_not_deleted_unsaid)
{
	Hv__BackupJobRemove remove = HV__BACKUP_JOB_REMOVE__INIT;
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;
	Hv__BackupKeep keep = HV__BACKUP_KEEP__INIT;

	target_add("nas", "/srv/backup", PASSWORD, 0);
	job_add("one", "dns", "03:00", "UTC", 0);
	remove.name = "one";
	remove.expires = true;
	expect_line(TRIED(BACKUP_JOB_REMOVE, &remove),
		    "for good: at once, the restore points of job one on nas");
	remove.expires = false;
	cr_expect(!strstr(TRIED(BACKUP_JOB_REMOVE, &remove), "for good"));
	SEND(BACKUP_JOB_REMOVE, backup_job_remove, remove);

	job.name = "one";
	job.all = true;
	job.schedule = "daily";
	job.keep = &keep;
	keep.daily = 1;
	expect_line(TRIED(BACKUP_JOB_ADD, &job), "fewer restore points on nas: daily 7 -> 1");
	keep.daily = 7;
	cr_expect_str_empty(TRIED(BACKUP_JOB_ADD, &job));
	job.name = "two";
	keep.daily = 1;
	cr_expect_str_empty(TRIED(BACKUP_JOB_ADD, &job));
}

Test(effects, an_obstacles_hint_has_its_marks_only_in_the_wording)
{
	_cleanup_message_ Hv__TryResponse *answer = MESSAGE_NEW(try_response);

	trial_add_obstacle(answer, HV_REFUSED, "it is in use", CMD("hvcluster nic list"), NULL);
	cr_expect_str_eq(answer->obstacles[0]->hint, "hvcluster nic list");
	cr_expect_not_null(answer->obstacles[0]->wording);
}

Test(effects, a_fence_is_not_meant_for_the_vms_of_other_hosts)
{
	Hv__NodeFence fence = HV__NODE_FENCE__INIT;
	const char *lines;

	fence.node = "host1";
	rule_add(w, "order", AFTER, "shop dns", "", true);
	lines = TRIED(NODE_FENCE, &fence);
	expect_line(lines, "! VM shop ");
	expect_line(lines, "\nVM dns ");
}

Test(effects, a_vm_that_changes_its_project_changes_hands)
{
	Hv__ProjectAssign move = HV__PROJECT_ASSIGN__INIT;

	move.vms = (char *[]){"dns"};
	move.n_vms = 1;
	move.project = "red";
	cr_expect_str_eq(TRIED(PROJECT_ASSIGN, &move),
			 "! token:ann gains a role: owner of VM dns\n");
	must(assign("dns", "red"));
	move.project = "blue";
	cr_expect_str_eq(TRIED(PROJECT_ASSIGN, &move), "! token:ann loses a role: owner of VM dns\n"
						       "VM dns leaves project red\n");
	grant_ann("owner", "blue", "");
	cr_expect_str_eq(TRIED(PROJECT_ASSIGN, &move), "VM dns leaves project red\n");
}

Test(effects, a_member_sees_only_the_own_vms)
{
	_cleanup_rights_ struct rights rights = {0};
	Hv__VmStop stop = HV__VM_STOP__INIT;
	const Hv__Command cmd = command_of(HV__COMMAND__BODY_VM_STOP, &stop);

	must(assign("dns", "red"));
	must(assign("shop", "blue"));
	rule_add(w, "order", AFTER, "shop dns", "", true);
	stop.name = "dns";
	rights_init(&rights, w->c, cluster_access_token(w->c, "ann"));

	effects_keep_visible(&(struct view){.c = w->c, .rights = &rights},
			     try_all(&cmd, 1, UINT32_MAX)->effects);
	cr_expect_str_eq(lines_of(tried->effects), "VM dns stops\n");
}

Test(effects, plain_commands_need_no_trial)
{
	Hv__VmStop stop = HV__VM_STOP__INIT;
	const Hv__Command of_stop = command_of(HV__COMMAND__BODY_VM_STOP, &stop),
			  of_tag =
			      command_of(HV__COMMAND__BODY_VM_SET, setting("dns", "tags+", "a"));

	stop.name = "dns";
	cr_expect_eq(effects_beyond(w->c, &of_stop), 0);
	cr_expect_eq(effects_beyond(w->c, &of_tag), 0);
	rule_add(w, "order", AFTER, "shop dns", "", true);
	cr_expect_eq(effects_beyond(w->c, &of_stop), TOPIC(VMS));
}

static void stop_with_consequences(void)
{
	Hv__VmStop stop = HV__VM_STOP__INIT;
	Hv__Command cmd = command_of(HV__COMMAND__BODY_VM_STOP, &stop);
	_cleanup_message_ Hv__Consequences *kept = NULL;

	stop.name = "dns";
	rule_add(w, "order", AFTER, "shop dns", "", true);
	try_all(&cmd, 1, TOPIC(VMS));
	cmd.actor = ""; /* as it comes from a client */
	cmd.consequences = kept = effects_for_log(tried->effects, &cmd);
	cr_assert(kept && kept->n_stopped == 1);
	cr_expect_str_eq(kept->command, "vm stop dns");
	expect_line(kept->text, "VM shop stops");
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK);
}

Test(effects, the_events_of_a_stopped_vm_name_the_command)
{
	stop_with_consequences();
	cr_expect(journal_has(w, "vm shop", "", "side effect"));
}

Test(effects, below_the_gate_no_event_is_added)
{
	world_free(w);
	w = world_of_level(2, 19);
	running_vm(w, "dns", 1);
	running_vm(w, "shop", 2);
	stop_with_consequences();
	cr_expect(!journal_has(w, "vm shop", "", "side effect"));
}

static const char *try_start_that_fails_on(const char *const *hosts)
{
	_cleanup_message_ Hv__HostFindings *found = MESSAGE_NEW(host_findings);
	Hv__VmStart start = HV__VM_START__INIT;
	const char *lines;

	found->starts = MESSAGE_NEW(move_obstacles);
	for (; *hosts; hosts++)
		move_obstacles_add(found->starts, "db", *hosts, "its disk is shut");
	start.name = "db";
	start.node = "host2";
	findings = found;
	lines = TRIED(VM_START, &start);
	findings = NULL;
	return lines;
}

Test(effects, a_start_fails_where_a_host_has_found_an_obstacle)
{
	vm_add(w, "db", 64, 0, false);
	cr_expect_str_eq(try_start_that_fails_on((const char *[]){"host1", NULL}),
			 "VM db starts on host2\n");
	expect_line(try_start_that_fails_on((const char *[]){"host2", NULL}),
		    ": its start fails on host2, where its disk is shut\n");
	expect_line(try_start_that_fails_on((const char *[]){"", NULL}), "! VM db cannot start: ");
}
