/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Backup files, and restores into the real brain. */
#include "cli/config_backup/backup_file.h"
#include "cli/config_backup/restore_plan.h"
#include "clusterd/requests/backup_readers.h"
#include "proto/message.h"
#include "resource/placement/backup_host.h"
#include "resource/state/login_user.h"
#include "resource/state/proxy.h"
#include "resource/state/firewall.h"
#include "resource/state/level.h"
#include "resource/state/network.h"
#include "tests/unit/brain_world.h"
#include "tests/unit/cli_harness.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static char path[] = "/tmp/hvtest-backup-XXXXXX";
static struct world *old, *fresh;
static const struct restore_options everything = {.start = true, .same_fencing = true};

static void add_pdu(struct world *w)
{
	Hv__KeyValue plug = HV__KEY_VALUE__INIT, password = HV__KEY_VALUE__INIT;
	Hv__FenceAdd pdu = fence_device("pdu", 2);

	plug.key = "host2";
	plug.value = "4";
	password.key = "password";
	password.value = "sesame";
	pdu.map = (Hv__KeyValue *[]){&plug};
	pdu.secrets = (Hv__KeyValue *[]){&password};
	pdu.n_map = pdu.n_secrets = 1;
	pdu.delay_s = 5;
	fence_add_with(w, "", pdu);
}

/* Frees `b`. */
static void save(Hv__Backup *b)
{
	char *why = NULL;

	cr_assert_eq(backup_file_write(path, b, &why), HV_OK, "%s", why);
	backup_freep(&b);
}

/* The cluster of tests/compat/format1.backup. */
static void begin(void)
{
	old = world_new(3);
	fresh = world_new(3);
	running_vm(old, "web1", 1);
	running_vm(old, "web2", 2);
	running_vm(old, "web3", 3);
	vm_add(old, "spare", 100, 0, false);
	vm_set(old, "web2", "priority", "7");
	vm_set(old, "spare", "managed", "off");
	rule_add(old, "spread", HV__RULE_KIND__RULE_APART, "web1 web2 web3", "", false);
	rule_add(old, "home", HV__RULE_KIND__RULE_NODES, "web3", "host3=2", true);
	set(old, "start_parallel", "8");
	fence_level(old, "host2", 2, true);
	add_pdu(old);
	close(mkstemp(path));
	save(backup_of(old->c, "demo", 1700000000000));
}

static void end(void)
{
	unlink(path);
	world_free(old);
	world_free(fresh);
}

TestSuite(backup, .init = begin, .fini = end);

static Hv__Backup *load(const char *file)
{
	Hv__Backup *b = NULL;
	char *why = NULL;

	cr_assert_eq(backup_file_read(file, &b, &why), HV_OK, "%s", why);
	return b;
}

/* Sends at most `most` commands of the plan, and returns how many. */
static size_t restore(struct world *w, const char *file, struct restore_options options,
		      size_t most)
{
	_cleanup_backup_ Hv__Backup *b = load(file);
	struct restore_plan plan = {0};
	size_t sent = 0;

	restore_plan_init(&plan, b, w->c, &options);
	for (size_t i = 0; i < plan.n_steps && sent < most; i++) {
		Hv__Command cmd = *plan.steps[i].command;

		if (plan.steps[i].action < RESTORE_ADD)
			continue;
		command(w, &cmd);
		cr_assert_eq(w->rc, HV_OK, "%s: %s", plan.steps[i].object, w->text);
		sent++;
	}
	restore_plan_done(&plan);
	return sent;
}

static void assert_whole(struct world *w)
{
	const struct fence_device *pdu = node(w, 2)->devices[1];

	all_succeed(w);
	assert_vm(w, "web3", VM_RUNNING, 3);
	assert_vm(w, "spare", VM_STOPPED, 0);
	cr_assert_eq(cluster_vms_in_state(w->c, VM_RUNNING), 3);
	cr_assert(vm(w, "web2")->priority == 7 && !vm(w, "spare")->managed &&
		  !vm(w, "web2")->restored);
	cr_assert_eq(cluster_rule_by_name(w->c, "spread")->n_vms, 3);
	cr_assert_eq(cluster_rule_by_name(w->c, "home")->nodes[0].priority, 2);
	cr_assert_eq(cluster_start_parallel(w->c), 8);
	cr_assert(pdu->shared && pdu->delay_s == 5 && cluster_must_see(w->c, node(w, 2), 2));
	cr_assert_str_eq(pdu->secrets[0].value, "sesame");
}

/* ---- restoring */

Test(backup, a_file_of_format_1_is_restored_whole)
{
	restore(fresh, SAMPLES "format1.backup", everything, SIZE_MAX);
	assert_whole(fresh);
}

static void send_freed(struct world *w, Hv__Command *cmd)
{
	Hv__Command copy = *cmd;

	command(w, &copy);
	message_freep(&cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

/* Into a new project, whose quotas are all 0. */
static void assign_spare(char *project)
{
	Hv__ProjectAssign assign = HV__PROJECT_ASSIGN__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	send_freed(old, backup_project(old->c, &(struct project){project, .description = ""}));
	assign.project = project;
	assign.vms = (char *[]){"spare"};
	assign.n_vms = 1;
	cmd.body_case = HV__COMMAND__BODY_PROJECT_ASSIGN;
	cmd.project_assign = &assign;
	command(old, &cmd);
}

static void save_with_rights(void)
{
	assign_spare("shop");
	send_freed(old, backup_grant(&(struct grant){"group:web", "shop", "", .role = OWNER}));
	send_freed(old, backup_grant(
			    &(struct grant){"user:al", "", vm(old, "web1")->uuid, .role = VIEWER}));
	save(backup_of(old->c, "demo", 1700000000000));
}

Test(backup, a_project_above_its_quota_comes_back_step_by_step_with_its_grants)
{
	save_with_rights();
	for (int i = 0; restore(fresh, path, everything, 1); i++)
		cr_assert_lt(i, 100);
	assert_whole(fresh);
	cr_assert_str_eq(vm(fresh, "spare")->project, "shop");
	cr_assert_eq(cluster_project(fresh->c, "shop")->quota.vms, 0);
	cr_assert_eq(cluster_projects(fresh->c)->n_grants, 2);
	cr_assert_str_eq(cluster_projects(fresh->c)->grants[1].uuid, uuid_of("web1"));
}

Test(backup, a_vm_that_has_changed_its_project_keeps_it)
{
	save_with_rights();
	assign_spare("lab");
	cr_assert_eq(restore(old, path, everything, SIZE_MAX), 0);
	cr_assert_str_eq(vm(old, "spare")->project, "lab");
}

/* The disk of web1 in the old cluster fills from a point on the target "nas". */
static void save_with_fill(void)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Fill fill = HV__FILL__INIT;

	source.target = target.name = "nas";
	target.location = "/srv/backup";
	target.password = "the-target's-password";
	target.writer = "abc";
	add.target = &target;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	cmd.backup_target_add = &add;
	command(old, &cmd);
	source.uuid = (char *)uuid_of("web1");
	source.point = "0123abcd";
	fill.source = &source;
	fill.folder = "/new";
	fill.disks = (char *[]){"vda"};
	fill.n_disks = 1;
	files.fill = &fill;
	task.name = "web1";
	task.kind = "fill";
	task.data = message_pack(&files.base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(old, &cmd);
	free(task.data.data);
	cr_assert_eq(old->rc, HV_OK, "%s", old->text);
	save(backup_of(old->c, "demo", 1700000000000));
}

Test(backup, a_fill_goes_on_in_the_new_cluster)
{
	_cleanup_message_ Hv__Fill *fill = NULL;

	save_with_fill();
	restore(fresh, path, everything, SIZE_MAX);
	fill = backup_fill_of(vm(fresh, "web1"));
	cr_assert(fill && fill->n_disks == 1 && backup_filler(fresh->c, "nas", NULL));
	cr_assert_str_eq(fill->source->point, "0123abcd");
	cr_assert_eq(restore(fresh, path, everything, SIZE_MAX), 0);
}

Test(backup, a_file_of_level_10_is_restored_whole)
{
	_cleanup_message_ Hv__Fill *fill = NULL;
	const struct backup_job *job;

	restore(fresh, SAMPLES "level10.backup", everything, SIZE_MAX);
	fill = backup_fill_of(vm(fresh, "web1"));
	cr_assert(fill && fill->n_disks == 1 && strcmp(fill->source->point, "0123abcd") == 0);
	cr_assert(strcmp(fill->folder, "/new") == 0 && strcmp(fill->disks[0], "vda") == 0);
	job = cluster_backup_job(fresh->c, "nightly");
	cr_assert(backup_job_copies_to(job, "far") && job->test_days == 7 &&
		  job->test_timeout_s == 600);
	cr_assert(vm(fresh, "web2")->never_frozen);
}

Test(backup, a_vm_that_fills_is_not_restored_without_its_target)
{
	save_with_fill();
	restore(fresh, path, (struct restore_options){.vms = (const char *[]){"web1"}, .n_vms = 1},
		SIZE_MAX);
	cr_assert_null(cluster_vm_by_name(fresh->c, "web1"));
}

/* ---- the firewall */

static void add_group(struct world *w, const char *name, const char *tag, const char *project)
{
	struct firewall_group g = {(char *)name,
				   "",
				   .allow = (char *[]){"tcp/22,from=10.0.5.0/24"},
				   .tags = (char *[]){(char *)tag},
				   .projects = (char *[]){(char *)project},
				   .n_allow = 1,
				   .n_tags = tag != NULL,
				   .n_projects = project != NULL};
	_cleanup_message_ Hv__Command *cmd = backup_firewall_group(&g);
	Hv__Command sent = *cmd;

	command(w, &sent);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

/* The cluster of tests/compat/level19.backup. */
static void save_with_groups(void)
{
	Hv__ProjectSet team = HV__PROJECT_SET__INIT;
	Hv__ProjectAssign assign = HV__PROJECT_ASSIGN__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	team.name = assign.project = "team";
	team.adds = true;
	cmd.body_case = HV__COMMAND__BODY_PROJECT_SET;
	cmd.project_set = &team;
	command(old, &cmd);
	assign.vms = (char *[]){"web2"};
	assign.n_vms = 1;
	cmd.body_case = HV__COMMAND__BODY_PROJECT_ASSIGN;
	cmd.project_assign = &assign;
	command(old, &cmd);
	add_group(old, "front", "web", NULL);
	add_group(old, "base", NULL, "team");
	add_group(old, "team:own", NULL, NULL);
	vm_set(old, "web1", "tags", "web");
	vm_set(old, "web1", "nic_guards", "52:54:00:00:00:01 guard=on addresses=10.0.7.4");
	vm_set(old, "web2", "firewall", "team:own");
	vm_set(old, "web2", "guard", "off");
	save(backup_of(old->c, "demo", 1700000000000));
}

static void assert_groups(const char *name, const char *groups, const char *lacking)
{
	_cleanup_free_ char *has = firewall_carried(fresh->c, vm(fresh, name));
	_cleanup_free_ char *lacks = firewall_first_lacking(fresh->c, vm(fresh, name));

	cr_assert_str_eq(has ? has : "", groups);
	cr_assert_str_eq(lacks ? lacks : "", lacking);
}

Test(backup, a_file_with_firewall_groups_is_restored)
{
	restore(fresh, SAMPLES "level19.backup", everything, SIZE_MAX);
	assert_groups("web1", "front", "");
	assert_groups("web2", "base,team:own", "");
	assert_groups("web3", "", "");
	cr_assert(!vm(fresh, "web1")->firewall.groups && !vm(fresh, "web2")->firewall.guard);
	cr_assert(strstr(vm(fresh, "web1")->firewall.nics, "addresses=10.0.7.4"));
	cr_assert_str_eq(cluster_firewall_group(fresh->c, "base")->allow[0],
			 "tcp/22,from=10.0.5.0/24");
}

/* The cluster of tests/compat/level20.backup. */
static void save_with_subnets(void)
{
	Hv__Subnets subnets = HV__SUBNETS__INIT;
	Hv__NetworkAdd add = HV__NETWORK_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	struct firewall_group g = {"no-lan",
				   "",
				   .block = (char *[]){"any,to=10.0.0.0/8"},
				   .except = (char *[]){"https,to=vm:web2@lan"},
				   .networks = (char *[]){"lan"},
				   .n_block = 1,
				   .n_except = 1,
				   .n_networks = 1,
				   .incoming = DEFAULT_ALLOW};
	_cleanup_message_ Hv__Command *group = backup_firewall_group(&g);

	subnets.subnets = (char *[]){"10.0.7.0/24"};
	subnets.gateways = (char *[]){"10.0.7.1"};
	subnets.n_subnets = subnets.n_gateways = 1;
	subnets.dhcp = "on";
	add.name = "lan";
	add.bridge = "br0";
	add.subnets = &subnets;
	cmd.body_case = HV__COMMAND__BODY_NETWORK_ADD;
	cmd.network_add = &add;
	command(old, &cmd);
	cr_assert_eq(old->rc, HV_OK, "%s", old->text);
	cmd = *group;
	command(old, &cmd);
	cr_assert_eq(old->rc, HV_OK, "%s", old->text);
	vm_set(old, "web1", "nic_addresses", "52:54:00:00:00:01 on=lan ip=10.0.7.4");
	save(backup_of(old->c, "demo", 1700000000000));
}

static void assert_subnets(const char *file)
{
	const struct firewall_group *g;
	const struct subnet *subnet;

	restore(fresh, file, everything, SIZE_MAX);
	g = cluster_firewall_group(fresh->c, "no-lan");
	subnet = cluster_network_on(fresh->c, "br0")->subnets.of;
	cr_assert(g->n_block == 1 && g->n_networks == 1 && g->incoming == DEFAULT_ALLOW);
	cr_assert_str_eq(g->except[0], "https,to=vm:web2@lan");
	cr_assert_str_eq(subnet->gateway, "10.0.7.1");
	cr_assert_str_eq(subnet->server, "10.0.7.254");
	cr_assert_str_eq(vm(fresh, "web1")->nic_addresses, "52:54:00:00:00:01 on=lan ip=10.0.7.4");
}

Test(backup, subnets_and_addresses_are_saved)
{
	save_with_subnets();
	assert_subnets(path);
}

Test(backup, a_file_with_subnets_is_restored)
{
	assert_subnets(SAMPLES "level20.backup");
}

#define ENTRY_ID "0b0a0d0c-0102-4304-8506-0708090a0b0c"
#define TOTP_SECRET "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"

/* The cluster of tests/compat/level20-access.backup. */
static void save_with_proxy_and_factor(void)
{
	_cleanup_free_ char *hashes = hv_xasprintf("%0*d", RECOVERY_CODES * ACCESS_HASH_LEN, 7);
	const struct login_user entry = {.name = ENTRY_ID,
					 .note = "alice",
					 .password_hash = "",
					 .second_factor = true,
					 .totp_secret = TOTP_SECRET,
					 .recovery_hashes = hashes,
					 .recovery_used = 2,
					 .by_setup_code = true};
	_cleanup_message_ Hv__Command *factor = backup_factor(&entry);
	Hv__Proxy proxy = HV__PROXY__INIT;
	Hv__ProxySet set = HV__PROXY_SET__INIT;
	Hv__Command cmd = *factor;

	command(old, &cmd);
	cr_assert_eq(old->rc, HV_OK, "%s", old->text);
	proxy.url = "http://proxy.example.org:3128";
	proxy.exceptions = (char *[]){"10.0.0.0/8"};
	proxy.n_exceptions = 1;
	proxy.user = "hv";
	proxy.password = "sesame";
	set.proxy = &proxy;
	cmd = (Hv__Command)HV__COMMAND__INIT;
	cmd.body_case = HV__COMMAND__BODY_PROXY_SET;
	cmd.proxy_set = &set;
	command(old, &cmd);
	cr_assert_eq(old->rc, HV_OK, "%s", old->text);
	save(backup_of(old->c, "demo", 1700000000000));
}

static void assert_proxy_and_factor(const char *file)
{
	_cleanup_message_ Hv__Proxy *proxy = NULL;
	const struct login_user *entry;

	restore(fresh, file, everything, SIZE_MAX);
	proxy = cluster_proxy(fresh->c);
	entry = login_entry_find(cluster_api(fresh->c), ENTRY_ID);
	cr_assert(proxy && proxy->n_exceptions == 1 && entry && entry->by_setup_code);
	cr_assert_str_eq(proxy->url, "http://proxy.example.org:3128");
	cr_assert_str_eq(proxy->password, "sesame");
	cr_assert_str_eq(entry->note, "alice");
	cr_assert_str_eq(entry->totp_secret, TOTP_SECRET);
	cr_assert_eq(login_user_recovery_codes(entry), RECOVERY_CODES - 1);
}

Test(backup, the_proxy_and_the_directorys_second_factors_are_saved)
{
	save_with_proxy_and_factor();
	assert_proxy_and_factor(path);
}

Test(backup, a_file_with_a_proxy_and_second_factors_is_restored)
{
	assert_proxy_and_factor(SAMPLES "level20-access.backup");
}

Test(backup, a_restore_that_is_interrupted_leaves_no_vm_open)
{
	save_with_groups();
	while (restore(fresh, path, (struct restore_options){0}, 1)) {
		if (cluster_vm_by_name(fresh->c, "web1"))
			assert_groups("web1", "front", "");
		if (cluster_vm_by_name(fresh->c, "web2") && vm(fresh, "web2")->project)
			assert_groups("web2", "base,team:own", "");
	}
	assert_groups("web2", "base,team:own", "");
}

Test(backup, a_vm_names_the_groups_that_no_longer_select_it)
{
	save_with_groups();
	add_group(fresh, "front", "other", NULL);
	restore(fresh, path,
		(struct restore_options){.vms = (const char *[]){"web1", "web2"}, .n_vms = 2},
		SIZE_MAX);
	assert_groups("web1", "front", "");
	assert_groups("web2", "base,team:own", "base");
}

/* The setting would refuse rules and VMs that the cluster had accepted before it was set. */
Test(backup, survive_is_restored_last)
{
	_cleanup_backup_ Hv__Backup *b = load(path);
	struct restore_plan plan = {0};
	Hv__SettingSet *first = NULL;

	for (size_t i = 0; !first; i++)
		if (b->commands[i]->body_case == HV__COMMAND__BODY_SETTING_SET)
			first = b->commands[i]->setting_set;
	free(first->key);
	first->key = hv_xstrdup("survive");
	restore_plan_init(&plan, b, fresh->c, &everything);
	cr_assert_str_eq(plan.steps[plan.n_steps - 1].object, "setting survive");
	restore_plan_done(&plan);
}

Test(backup, a_restore_may_be_interrupted_after_every_command)
{
	for (int i = 0; i < 12; i++)
		cr_assert_eq(restore(fresh, path, everything, 1), 1);
	cr_assert_eq(restore(fresh, path, everything, 1), 0);
	assert_whole(fresh);
}

Test(backup, a_removed_vm_returns_to_its_rules_and_later_changes_stay)
{
	vm_remove(old, "web3", true);
	vm_stop(old, "web1", false);
	all_succeed(old);
	vm_set(old, "web2", "priority", "1");
	set(old, "start_parallel", "2");
	fence_remove(old, "host2", "pdu");
	cr_assert_eq(restore(old, path,
			     (struct restore_options){.vms = (const char *[]){"web3"}, .n_vms = 1},
			     SIZE_MAX),
		     3);
	assert_vm(old, "web3", VM_STOPPED, 0);
	cr_assert_eq(vm(old, "web3")->n_rules, 2);
	cr_assert_eq(restore(old, path, everything, SIZE_MAX), 2, "the PDU, and the start of web3");
	assert_vm(old, "web1", VM_STOPPED, 0);
	cr_assert(vm(old, "web2")->priority == 1 && cluster_start_parallel(old->c) == 2);
}

Test(backup, no_vm_starts_before_every_host_has_answered)
{
	fresh->silent = true;
	restore(fresh, path, everything, SIZE_MAX);
	absent_on(fresh, 1, "web1");
	absent_on(fresh, 3, "web1");
	cr_assert_eq(running_count(fresh, OP_VM_START), 0);
	observed(fresh, 2, "web1", RUNNING, 0);
	assert_vm(fresh, "web1", VM_RUNNING, 2);
}

Test(backup, other_and_fewer_machines_get_only_what_is_safe)
{
	struct world *w = world_new(2);

	restore(w, path, (struct restore_options){.start = true}, SIZE_MAX);
	cr_assert_eq(node(w, 2)->n_devices, 1);
	cr_assert_eq(vm(w, "web1")->intent, INTENT_STARTED);
	cr_assert_eq(vm(w, "web3")->intent, INTENT_STOPPED, "its rule names host3");
	world_free(w);
}

#define BUCKET "s3:https://s3.example.org/lab"

static uint64_t as_of_s; /* of the targets that are added */

static void add_target_with(struct world *w, const char *name, char *location, char *writer)
{
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	target.name = (char *)name;
	target.location = location;
	target.password = "sesame";
	target.writer = writer;
	target.as_of_s = as_of_s;
	add.target = &target;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	cmd.backup_target_add = &add;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void add_target(struct world *w, const char *name)
{
	add_target_with(w, name, BUCKET, "0123");
}

static void save_with_job(void)
{
	Hv__BackupJobAdd add = HV__BACKUP_JOB_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add_target(old, "nas");
	add_target_with(old, "far", "/srv/far", "4567");
	add.name = "nightly";
	add.target = "nas";
	add.copy_to = "far";
	add.schedule = "02:30";
	add.vms = (char *[]){"web1", "spare"};
	add.n_vms = 2;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_JOB_ADD;
	cmd.backup_job_add = &add;
	command(old, &cmd);
	cr_assert_eq(old->rc, HV_OK, "%s", old->text);
	save(backup_of(old->c, "demo", 1700000000000));
}

static bool job_covers(const struct world *w, const char *name)
{
	return backup_job_covers(cluster_backup_job(w->c, "nightly"), vm(w, name));
}

Test(backup, targets_come_back_with_their_secrets_and_jobs_with_their_vms)
{
	save_with_job();
	restore(fresh, path, everything, SIZE_MAX);
	cr_assert_str_eq(cluster_backup_target(fresh->c, "nas")->password, "sesame");
	cr_assert_str_eq(cluster_backup_target(fresh->c, "nas")->writer, "0123");
	cr_assert(job_covers(fresh, "web1") && !job_covers(fresh, "web2"));
	cr_assert_eq(restore(fresh, path, everything, SIZE_MAX), 0);
}

Test(backup, a_job_keeps_its_exclusions_retentions_summary_and_pause)
{
	Hv__BackupKeep keep = HV__BACKUP_KEEP__INIT, copies = HV__BACKUP_KEEP__INIT;
	Hv__BackupJobAdd add = HV__BACKUP_JOB_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	const struct backup_job *job;

	save_with_job();
	keep.hourly = 24;
	copies.yearly = 5;
	add.name = "nightly";
	add.target = "nas";
	add.copy_to = "far";
	add.schedule = "hourly";
	add.all = add.paused = true;
	add.excluded_vms = (char *[]){"spare"};
	add.n_excluded_vms = 1;
	add.excluded_tags = "scratch";
	add.keep = &keep;
	add.copy_keep = &copies;
	add.summary = HV__BACKUP_JOB_ADD__SUMMARY__ALWAYS;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_JOB_ADD;
	cmd.backup_job_add = &add;
	command(old, &cmd);
	save(backup_of(old->c, "demo", 1700000000000));
	restore(fresh, path, everything, SIZE_MAX);
	job = cluster_backup_job(fresh->c, "nightly");
	cr_assert(job_covers(fresh, "web2") && !job_covers(fresh, "spare"));
	cr_assert(job->hourly == 24 && job->copy_keep.yearly == 5 && job->paused && job->summary);
	cr_assert_str_eq(job->excluded_tags, "scratch");
	cr_assert_eq(restore(fresh, path, everything, SIZE_MAX), 0);
}

Test(backup, a_job_finds_its_target_under_a_new_name)
{
	save_with_job();
	add_target(fresh, "found");
	restore(fresh, path, everything, SIZE_MAX);
	cr_assert_eq(cluster_backup_target_count(fresh->c), 2);
	cr_assert_str_eq(cluster_backup_job(fresh->c, "nightly")->target, "found");
}

Test(backup, a_target_that_was_added_for_the_recovery_gets_its_former_id)
{
	save_with_job();
	add_target_with(fresh, "found", "/srv/far", "89ab");
	restore(fresh, path, everything, SIZE_MAX);
	cr_assert_str_eq(cluster_backup_target(fresh->c, "found")->writer, "4567");
	cr_assert_str_eq(cluster_backup_job(fresh->c, "nightly")->copy_to, "found");
	cr_assert_eq(restore(fresh, path, everything, SIZE_MAX), 0);
}

Test(backup, a_target_is_not_taken_for_a_view_of_its_bucket)
{
	save_with_job();
	as_of_s = 1700000000;
	add_target(fresh, "before");
	restore(fresh, path, everything, SIZE_MAX);
	cr_assert_eq(cluster_backup_target(fresh->c, "before")->as_of_s, as_of_s);
	cr_assert_str_eq(cluster_backup_job(fresh->c, "nightly")->target, "nas");
}

Test(backup, a_view_with_the_name_of_a_target_keeps_only_its_jobs_away)
{
	save_with_job();
	as_of_s = 1700000000;
	add_target(fresh, "nas");
	restore(fresh, path, everything, SIZE_MAX);
	cr_assert(cluster_vm_by_name(fresh->c, "web1") && !cluster_backup_job(fresh->c, "nightly"));
}

Test(backup, a_removed_vm_returns_to_its_backup_job)
{
	const struct restore_options spare = {.vms = (const char *[]){"spare"}, .n_vms = 1};

	save_with_job();
	vm_remove(old, "spare", false);
	all_succeed(old);
	cr_assert_eq(restore(old, path, spare, SIZE_MAX), 2);
	cr_assert(job_covers(old, "spare") && job_covers(old, "web1"));
}

/* ---- files */

static void assert_refused(const char *words)
{
	_cleanup_free_ char *why = NULL;
	Hv__Backup *b = NULL;

	cr_assert_neq(backup_file_read(path, &b, &why), HV_OK);
	must_have(why, words);
}

Test(backup, every_changed_byte_and_every_cut_is_noticed)
{
	int fd = open(path, O_RDWR);
	struct stat st;
	uint8_t byte;

	cr_assert(fstat(fd, &st) == 0 && (st.st_mode & 0777) == 0600);
	for (off_t at = 0; at < st.st_size; at++) {
		cr_assert(pread(fd, &byte, 1, at) == 1 &&
			  pwrite(fd, &(uint8_t){byte ^ 0x80}, 1, at) == 1);
		assert_refused(at < 17 ? "is not a backup" : "is damaged");
		cr_assert_eq(pwrite(fd, &byte, 1, at), 1);
	}
	for (off_t len = st.st_size - 1; len >= 0; len--) {
		cr_assert_eq(ftruncate(fd, len), 0);
		assert_refused(len >= 17 ? "is truncated" : len ? "is not a backup" : "is empty");
	}
	dprintf(fd, "hvcluster-backup 2 of another kind\n");
	assert_refused("later release");
	close(fd);
}

Test(backup, a_later_level_and_other_commands_are_refused)
{
	Hv__Backup *later = load(path), *forced = load(path);

	later->level = HV_LEVEL + 1;
	save(later);
	assert_refused("later release");
	forced->commands[forced->n_commands - 1]->vm_start->force = true;
	save(forced);
	assert_refused("does not belong");
}

/* ---- the commands, against `fresh` */

static bool stale, changing;
static unsigned commands, tries;

static enum server_act serve(const Hv__ControlRequest *request, unsigned n,
			     Hv__ControlResponse *ret)
{
	static Hv__CommandResponse accepted = HV__COMMAND_RESPONSE__INIT;
	static Hv__SnapshotResponse *piece;
	static struct backup_readers backup_readers;
	const struct view v = {.c = fresh->c, .cluster_name = "other"};

	if (request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND) {
		Hv__Command cmd = *request->command;

		command(fresh, &cmd);
		commands++;
		ret->rc = fresh->rc;
		ret->body_case = HV__CONTROL_RESPONSE__BODY_COMMAND;
		ret->command = &accepted;
		return SERVER_ANSWER;
	}
	if (request->body_case == HV__CONTROL_REQUEST__BODY_TRY_COMMAND) {
		static Hv__TryResponse tried = HV__TRY_RESPONSE__INIT;

		tries++;
		ret->body_case = HV__CONTROL_RESPONSE__BODY_TRY_COMMAND;
		ret->try_command = &tried;
		return SERVER_ANSWER;
	}
	if (request->body_case != HV__CONTROL_REQUEST__BODY_SNAPSHOT) { /* the inventory's */
		ret->rc = HV_NOT_PERMITTED;
		return SERVER_ANSWER;
	}
	hv__snapshot_response__free_unpacked(piece, NULL);
	cr_assert_eq(backup_readers_read(&backup_readers, 1, &v, request->snapshot, ret), HV_OK);
	piece = ret->snapshot;
	ret->stale = stale;
	if (changing && cluster_vm_count(fresh->c)) {
		_cleanup_free_ char *name = hv_xstrdup(cluster_vm_at(fresh->c, 0)->name);

		vm_remove(fresh, name, false);
	}
	return SERVER_ANSWER;
}

static struct run *typed(const char *verb, const char *options, int status)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s %s %s", verb, path, options);
	struct run *r = cli_run(&(struct server){.answer = serve}, line);

	cr_assert_eq(r->status, status, "%s: %d\n%s%s", line, r->status, r->out, r->err);
	return r;
}

#define ACCEPTED "--from-cluster demo --off host1,host2,host3 "

Test(backup, restore_changes_nothing_before_all_is_confirmed)
{
	must_have(typed("restore", "--yes", 4)->err, "of cluster 'demo', not of 'other'");
	must_have(typed("restore", "--yes --from-cluster demo --off host1,host22", 4)->err,
		  "its VMs: host2,host3; it has hosts of these names, but");
	must_have(typed("restore", "web9", 3)->err, "no VM 'web9'");
	must_have(typed("restore", ACCEPTED, 2)->err, "--yes");
	must_lack(typed("restore", ACCEPTED "--dry-run --json", 0)->out, "sesame");
	cr_assert_eq(commands, 0);
	must_have(typed("restore", ACCEPTED "--yes", 4)->out, "--same-fencing");
	cr_assert(tries && tries == commands, "%u tried, %u sent", tries, commands);
	typed("restore", ACCEPTED "--yes --same-fencing --start", 0);
	assert_whole(fresh);
}

Test(backup, after_a_refused_step_the_rest_is_restored_and_nothing_starts)
{
	Hv__Backup *b = load(path);

	for (size_t i = 0; b->commands[i]->body_case == HV__COMMAND__BODY_SETTING_SET; i++)
		b->commands[i]->setting_set->value[0] = 'x';
	save(b);
	must_have(typed("restore", ACCEPTED "--yes --start", 1)->err,
		  "'restore setting start_parallel' has failed");
	cr_assert_eq(cluster_vms_in_state(fresh->c, VM_STOPPED), 4);
}

Test(backup, firewall_groups_are_refused_before_the_upgrade_is_finished)
{
	save_with_groups();
	world_free(fresh);
	fresh = world_of_level(3, gate_level(GATE_FIREWALL) - 1);
	must_have(typed("restore", ACCEPTED "--yes", 4)->err, "finish its upgrade first");
	cr_assert_eq(commands, 0);
}

/* Makes the state's record larger than one answer. */
static void add_large_devices(struct world *w)
{
	static char value[HV_OPTION_MAX], keys[HV_MAX_DEVICE_OPTIONS][8];
	Hv__KeyValue pairs[HV_MAX_DEVICE_OPTIONS], *list[HV_MAX_DEVICE_OPTIONS];

	memset(value, 'x', sizeof(value) - 1);
	for (int i = 0; i < HV_MAX_DEVICE_OPTIONS; i++) {
		snprintf(keys[i], sizeof(keys[i]), "k%d", i);
		hv__key_value__init(list[i] = &pairs[i]);
		pairs[i].key = keys[i];
		pairs[i].value = value;
	}
	for (int i = 0; i < 5; i++) {
		Hv__FenceAdd add = fence_device(keys[i], 2);

		add.options = list;
		add.n_options = ARRAY_SIZE(list);
		fence_add_with(w, "host1", add);
	}
}

Test(backup, a_backup_shows_one_moment_of_a_cluster_that_changes)
{
	_cleanup_backup_ Hv__Backup *b = NULL;

	restore(fresh, path, (struct restore_options){0}, SIZE_MAX);
	add_large_devices(fresh);
	must_have(typed("backup", "", 4)->err, "--overwrite");
	stale = true;
	must_have(typed("backup", "--overwrite", 5)->err, "--stale");
	changing = true;
	cr_assert_eq(typed("backup", "--overwrite --stale", 0)->requests, 2 + 4);
	cr_assert_eq(cluster_vm_count(fresh->c), 0);
	b = load(path);
	cr_assert_str_eq(b->cluster, "other");
	cr_assert_eq(backup_count(b, HV__COMMAND__BODY_VM_ADD), 4);
	cr_assert_eq(backup_count(b, HV__COMMAND__BODY_RULE_ADD), 2);
}
