/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Protection and what-if, from the brain's state to the command's output; the keeper and the alarm. */
#include "clusterd/requests/command.h"
#include "base/clock.h"
#include "clusterd/background/protection_alarm.h"
#include "clusterd/background/protection_keeper.h"
#include "clusterd/views/view_protection.h"
#include "proto/nfs.h"
#include "tests/unit/brain_rules.h"
#include "tests/unit/forecast_child.h"
#include "tests/unit/site_world.h"
#include "tests/unit/world_server.h"

static struct world *w;

/* a, b and c run on host1, host2 and host3. */
static void setup(void)
{
	w = serve(world_new(3));
	running_vm(w, "a", 1);
	running_vm(w, "b", 2);
	running_vm(w, "c", 3);
	hosts_check_vms(w, 0);
}

static void teardown(void)
{
	world_free(w);
}

static void spread(void)
{
	rule_add(w, "spread", APART, "a b c", "", true);
}

static void expect_verdict(const char *name, const char *verdict, const char *reason)
{
	json_auto_t *list = json(ask("vm list --json"));
	json_t *item;
	size_t i;

	json_array_foreach(json_object_get(list, "vms"), i, item)
	{
		if (strcmp(text_at(item, "name"), name) != 0)
			continue;
		cr_assert_str_eq(text_at(item, "protection"), verdict);
		must_have(text_at(item, "protection_reason"), reason);
		return;
	}
	cr_assert_fail("no VM %s", name);
}

static const char *refused(const char *line, int status)
{
	return runs(answer_from_world, line, status)->err;
}

TestSuite(view_protection, .init = setup, .fini = teardown);

Test(view_protection, a_drain_of_a_disarmed_cluster_is_said_to_need_arm)
{
	disarm(w, false);
	must_have(ask("what-if drain host2")->out, "arm it");
}

Test(view_protection, a_hard_rule_takes_protection_away_everywhere)
{
	must_have(ask("status")->out, "VMs are protected");
	must_have(ask("vm show a")->out, "protected: when its host fails");
	spread();
	expect_verdict("a", "unprotected", "spread");
	must_lack(ask("status")->out, "VMs are protected");
	must_have(ask("status")->out, "3 of 3 running VMs are NOT PROTECTED");
	must_have(ask("status --json")->out, "if host1 fails, the other hosts have no place for 1");
	must_lack(ask("status")->out, "the other hosts have no place");
	must_have(ask("status")->out, "host2 has b (rule spread)");
	must_have(ask("vm list")->out, "remedy for a and 2 more: loosen or remove rule spread");
	must_have(ask("vm show a")->out, "remedy: loosen or remove rule spread");
	must_have(ask("metrics")->out, "hvcluster_vm_unprotected{cluster=\"lab\",vm=\"b\"} 1");
	must_have(ask("metrics")->out, "hvcluster_protected{cluster=\"lab\"} 0");
	vm_stop(w, "c", true);
	all_succeed(w);
	expect_verdict("a", "protected", "");
	expect_verdict("c", "", "");
}

Test(view_protection, each_vm_has_its_own_reason)
{
	vm_set(w, "a", "managed", "off");
	vm_pause(w, "c");
	all_succeed(w);
	must_have(ask("status")->out, "1 of 3 running VMs is NOT PROTECTED");
	must_have(ask("status")->out, "1 VM is not protected");
	fence_remove(w, "host2", "bmc");
	expect_verdict("b", "unprotected", "cannot be fenced");
	expect_verdict("c", "protected", "");
	disarm(w, false);
	expect_verdict("c", "unprotected", "disarmed");
}

static void runs_from(char *name, char *place, const char *host)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = name;
	add.uuid = (char *)uuid_of(name);
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	add.storage = &place;
	add.n_storage = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	vm_start(w, name, host);
	all_succeed(w);
	hosts_check_vms(w, 0);
}

Test(view_protection, a_fence_of_the_luns_protects_only_vms_on_luns)
{
	Hv__FenceAdd scsi = fence_device("san", 1);

	runs_from("file", "/srv/vms", "host1");
	runs_from("lun", "/dev/mapper/lun", "host1");
	scsi.agent = "fence_scsi";
	fence_add_with(w, "host1", scsi);
	expect_verdict("file", "protected", "");
	fence_remove(w, "host1", "bmc");
	expect_verdict("file", "unprotected", "may run twice");
	expect_verdict("lun", "protected", "");
}

static void host2_mounts(char *server)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__StorageShown body = HV__STORAGE_SHOWN__INIT;
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list[] = {&sight};
	_cleanup_free_ char *boot = hv_xstrdup(node(w, 2)->boot_id);

	sight.place = "/srv/vms";
	sight.marker = 42;
	sight.remote = true;
	sight.nfs_state = NFS_READY;
	sight.nfs_server = server;
	sight.nfs_client = "two";
	body.boot_id = boot;
	body.sights = list;
	body.n_sights = 1;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &body;
	step(w, &ev, 2);
}

Test(view_protection, a_vm_on_nfs_that_a_host_serves_is_not_protected)
{
	runs_from("file", "/srv/vms", "host1");
	text_set(&((struct node *)node(w, 3))->setup.addresses, "10.0.0.3 fd00::3");
	((struct node *)node(w, 3))->configured = true;
	host2_mounts("10.0.0.30:2049/4.2");
	expect_verdict("file", "protected", "");
	host2_mounts("10.0.0.3:2049/4.2");
	expect_verdict("file", "unprotected", "one of the hosts serves");
	host2_mounts("[fd00::3]:2049/4.1");
	expect_verdict("file", "unprotected", "one of the hosts serves");
	expect_verdict("a", "protected", "");
}

static bool warns_of_server(Hv__Command *cmd)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};

	cr_assert_eq(command_prepare(w->c, cmd, &plan), HV_OK);
	return plan.warning && strstr(plan.warning, "host3 serves /srv/vms");
}

Test(view_protection, taking_down_the_host_that_serves_nfs_is_a_warning)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeShutdown down = HV__NODE_SHUTDOWN__INIT;
	Hv__Roll roll = HV__ROLL__INIT;

	runs_from("file", "/srv/vms", "host1");
	text_set(&((struct node *)node(w, 3))->setup.addresses, "10.0.0.3");
	((struct node *)node(w, 3))->configured = true;
	host2_mounts("10.0.0.3:2049/4.2");
	cmd.body_case = HV__COMMAND__BODY_NODE_SHUTDOWN;
	cmd.node_shutdown = &down;
	down.node = "host2";
	cr_expect_not(warns_of_server(&cmd));
	down.node = "host3";
	cr_expect(warns_of_server(&cmd));
	cmd.body_case = HV__COMMAND__BODY_ROLL;
	cmd.roll = &roll;
	cr_expect(warns_of_server(&cmd));
	roll.reboot = HV__ROLL_REBOOT__REBOOT_NEVER;
	cr_expect_not(warns_of_server(&cmd));
}

Test(view_protection, status_warns_while_the_quorum_is_ignored)
{
	must_lack(ask("status")->out, "run twice");
	set(w, "quorum_loss", "ignore");
	must_have(ask("status")->out, "quorum_loss=ignore");
}

Test(view_protection, no_vm_is_called_protected_before_that_is_known)
{
	served_outdated = true;
	expect_verdict("a", "unknown", "worked out");
	must_have(ask("status --json")->out, "\"vms_protected\": false");
	must_have(ask("status --json")->out, "\"code\": \"ok\"");
	served_outdated = false;
	running_vm(w, "d", 1);
	expect_verdict("a", "protected", "");
	expect_verdict("d", "unknown", "checked");
	must_have(ask("status")->out, "Protection is not known yet");
}

/* ---- what-if */

TestSuite(what_if_command, .init = setup, .fini = teardown);

Test(what_if_command, lose_says_where_the_vm_then_runs)
{
	uint64_t digest = cluster_digest(w->c);
	json_auto_t *answer = json(ask("what-if lose host1 --json"));
	json_t *a = json_array_get(json_object_get(answer, "vms"), 0);

	must_have(ask("what-if lose host1")->out, "host1 is fenced by bmc");
	cr_assert_eq(cluster_digest(w->c), digest);
	lose(w, 1, "23");
	all_succeed(w);
	cr_assert_str_eq(text_at(a, "change"), "started");
	cr_assert_str_eq(text_at(a, "to"), node(w, vm(w, "a")->node)->name);
}

Test(what_if_command, lose_takes_the_quorum_from_corosync)
{
	must_have(ask("what-if lose host1 host2")->out, "QUORUM IS LOST");
	must_have(ask("what-if lose host1 host2 host3")->out, "No host is left");
	must_have(ask("what-if lose host1 host2")->out, "2 VMs would stay down");
	must_have(ask("what-if lose host1 host2 host3")->out, "3 VMs would stay down");
	served_votes.device_votes = true;
	served_votes.device_has = 2;
	served_votes.quorum = 3;
	must_lack(ask("what-if lose host1 host2")->out, "QUORUM IS LOST");
	served_votes.device_votes = false;
	must_have(ask("what-if lose host1")->out, "1 VM would stay down");
}

Test(what_if_command, a_host_that_is_apart_keeps_the_lease_for_the_rest)
{
	watchdog(w, 2, true);
	watchdog(w, 3, true);
	w->heard = "3";
	view(w, "12", "", false);
	served_votes.quorum = 3;
	must_have(ask("what-if lose host1")->out, "host2 and host3 keep their VMs");
	must_lack(ask("what-if lose host1")->out, "3 VMs would stay down");
	must_have(ask("what-if lose host1 host2")->out, "3 VMs would stay down");
}

Test(what_if_command, hosts_that_reset_themselves_without_quorum_lose_their_vms_too)
{
	watchdog(w, 3, true);
	must_have(ask("what-if lose host1 host2")->out, "host3 resets itself");
	must_have(ask("what-if lose host1 host2")->out, "3 VMs would stay down");
	watchdog(w, 3, false);
	set(w, "quorum_loss", "stop");
	must_have(ask("what-if lose host1 host2")->out, "3 VMs would stay down");
	set(w, "quorum_loss", "ignore");
	must_lack(ask("what-if lose host1 host2")->out, "stay down");
}

Test(what_if_command, a_command_names_the_vms_that_would_lose_their_protection)
{
	must_have(ask("what-if rule add spread apart a,b,c")->out,
		  "3 more VMs would not be protected");
	must_lack(ask("what-if rule add spread apart a,b,c --soft")->out, "not be protected");
	must_have(ask("what-if rule add pair together a,b")->out, "migrated");
	cr_assert_eq(cluster_rule_count(w->c), 0);
	vm_add(w, "huge", 8000, 0, false);
	must_have(ask("what-if start huge")->out, "not enough memory");
}

Test(what_if_command, drain_names_what_holds_a_vm)
{
	spread();
	must_have(ask("what-if drain host1")->out, "1 VM could not leave");
	must_have(ask("what-if drain host1")->out, "rule spread");
}

Test(what_if_command, a_disarmed_cluster_says_so)
{
	disarm(w, false);
	must_have(ask("what-if lose host1")->out, "1 VM would stay down");
	must_have(ask("what-if lose host1")->out, "disarmed");
	must_have(ask("what-if drain host1")->out, "disarmed");
}

Test(what_if_command, bad_input_is_refused)
{
	must_have(refused("hvcluster what-if lose host9", 3), "there is no host 'host9'");
	must_have(refused("hvcluster what-if lose host1 host1", 7), "twice");
	must_have(refused("hvcluster what-if drain host9", 3), "host9");
	must_have(refused("hvcluster what-if start nobody", 3), "nobody");
	must_have(refused("hvcluster what-if storage-loss nas", 3), "there is no storage 'nas'");
	must_have(refused("hvcluster what-if rule list all", 2), "takes add or remove");
	served_log.quorate = false;
	must_have(refused("hvcluster what-if lose host1", 5), "present state");
}

/* ---- the keeper */

TestSuite(protection_keeper, .init = setup, .fini = teardown, .timeout = 60);

static void stop_loop(void *loop)
{
	qb_loop_stop(loop);
}

Test(protection_keeper, runs_again_only_after_a_change_that_matters)
{
	qb_loop_t *loop = qb_loop_create();
	struct forecaster *f = forecaster_new(loop);
	struct protection_keeper *k = protection_keeper_new(f, stop_loop, loop);
	struct view v = served_view();
	uint64_t ticket = 0;

	cr_assert_eq(protection_keeper_look(k, w->c, mono_us()), 0);
	qb_loop_run(loop);
	tick(w, 1000);
	fence_test(w, "host2", "bmc");
	all_succeed(w);
	cr_assert(protection_keeper_ask(k, &v, &ticket) && v.protection_fresh);
	spread();
	protection_keeper_show(k, &v);
	cr_assert(!v.protection_fresh && !v.protection->n_vms);
	cr_assert(protection_keeper_look(k, w->c, 1), "the keeper pauses");
	cr_assert(!protection_keeper_ask(k, &v, &ticket), "a request ends the pause, and waits");
	qb_loop_run(loop);
	cr_assert(protection_keeper_ask(k, &v, &ticket) && v.protection_fresh);
	cr_assert_eq(v.protection->n_vms, 3);
	cr_assert_eq(protection_keeper_runs(k), 2);
	protection_keeper_free(k);
	forecaster_free(f);
	qb_loop_destroy(loop);
}

static void report_load(const char *name)
{
	Hv__VmLoad load = HV__VM_LOAD__INIT, *list[] = {&load};
	Hv__LoadReport report = HV__LOAD_REPORT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	load.uuid = (char *)uuid_of(name);
	load.cpu_permille = load.mem_mib = report.other_mib = 300;
	report.vms = list;
	report.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_LOAD_REPORT;
	ev.load_report = &report;
	step(w, &ev, vm(w, name)->node);
}

/* As in a large cluster, where no request waits for a run. */
static uint32_t unknown_at_once(struct protection_keeper *k)
{
	struct view v = served_view();
	struct protection_summary s;

	protection_keeper_show(k, &v);
	view_protection_summary(&v, &s);
	cr_assert(!v.protection_fresh && !s.text == !s.unknown);
	free(s.text);
	return s.unknown;
}

Test(protection_keeper, an_outdated_forecast_holds_for_vms_that_have_not_changed)
{
	qb_loop_t *loop = qb_loop_create();
	struct forecaster *f = forecaster_new(loop);
	struct protection_keeper *k = protection_keeper_new(f, stop_loop, loop);

	set(w, "placement", "load");
	protection_keeper_look(k, w->c, mono_us());
	qb_loop_run(loop);
	report_load("a");
	cr_assert_eq(unknown_at_once(k), 0);
	vm_migrate(w, "b", "host1");
	all_succeed(w);
	cr_assert_eq(unknown_at_once(k), 1);
	rule_add(w, "pin", NODES, "c", "host3", true);
	cr_assert_eq(unknown_at_once(k), 3);
	protection_keeper_free(k);
	forecaster_free(f);
	qb_loop_destroy(loop);
}

/* Lets the pause pass, and a run end. Returns the seconds of the next pause, rounded up. */
static uint64_t run_keeper(struct protection_keeper *k, qb_loop_t *loop, const char *fault)
{
	forecasts_meet(fault);
	cr_assert_eq(protection_keeper_look(k, w->c, UINT64_MAX), 0);
	qb_loop_run(loop);
	return (protection_keeper_look(k, w->c, 0) - mono_us()) / HV_US_PER_S + 1;
}

Test(protection_keeper, after_a_crash_no_vm_is_protected_and_the_pauses_grow)
{
	qb_loop_t *loop = qb_loop_create();
	struct forecaster *f = forecaster_new(loop);
	struct protection_keeper *k = protection_keeper_new(f, stop_loop, loop);
	struct view v = served_view();
	struct protection_summary s;
	uint64_t ticket = 0, pause_s;

	run_keeper(k, loop, "");
	vm_migrate(w, "b", "host1");
	all_succeed(w);
	pause_s = run_keeper(k, loop, "segv");
	cr_assert(pause_s > 5 && pause_s <= 10);
	cr_assert(protection_keeper_ask(k, &v, &ticket), "a request does not wait");
	cr_assert(protection_keeper_look(k, w->c, mono_us()), "and begins no run");
	view_protection_summary(&v, &s);
	cr_assert(s.protected == 0 && s.unknown == 3);
	must_have(s.text, "the forecast has failed. See 'journalctl -u clusterd'");
	free(s.text);
	cr_assert_gt(run_keeper(k, loop, "segv"), 10);
	run_keeper(k, loop, "");
	protection_keeper_show(k, &v);
	view_protection_summary(&v, &s);
	cr_assert(s.protected == 3 && !s.text);
	protection_keeper_free(k);
	forecaster_free(f);
	qb_loop_destroy(loop);
}

/* ---- the alarm */

TestSuite(protection_alarm, .init = setup, .fini = teardown);

static struct protection_alarm alarm_state;
static unsigned proposals;

static uint64_t commit(void *user, const Hv__Event *ev)
{
	Hv__Event copy = *ev;

	step(w, &copy, 1);
	return ++proposals;
}

static void pass(unsigned seconds)
{
	static uint64_t now_us;
	struct view v = served_view();

	served_forecast(&v);
	while (seconds--)
		protection_alarm_look(&alarm_state, &v, 0, now_us += HV_US_PER_S, commit, NULL);
}

static enum severity last_severity(void)
{
	return cluster_journal(w->c, cluster_journal_next(w->c) - 1)->severity;
}

Test(protection_alarm, is_raised_once_and_cleared_once)
{
	pass(100);
	spread();
	pass(10);
	rule_remove(w, "spread");
	pass(100);
	cr_assert_eq(proposals, 0, "a moment without protection is no alert");
	spread();
	pass(100);
	cr_assert(proposals == 1 && journal_has(w, "cluster", "protected", "unprotected"));
	cr_assert_eq(last_severity(), SEV_WARNING);
	alarm_state = (struct protection_alarm){0}; /* another coordinator */
	pass(100);
	rule_remove(w, "spread");
	served_outdated = true;
	pass(100);
	cr_assert_eq(proposals, 1, "an outdated forecast clears nothing");
	served_outdated = false;
	pass(100);
	cr_assert(proposals == 2 && journal_has(w, "cluster", "unprotected", "protected"));
}

Test(protection_alarm, is_not_cleared_by_a_shutdown_of_the_site)
{
	spread();
	pass(100);
	site_shutdown(w, true);
	all_succeed(w);
	pass(100);
	cr_assert_eq(proposals, 1);
}

Test(protection_alarm, only_further_vms_raise_it_again)
{
	vm_set(w, "a", "managed", "off");
	pass(20);
	vm_set(w, "b", "managed", "off");
	pass(20);
	cr_assert(proposals == 2 && last_severity() == SEV_WARNING);
	vm_set(w, "a", "managed", "on");
	pass(20);
	cr_assert(proposals == 3 && last_severity() == SEV_NOTICE);
}

Test(protection_alarm, is_silent_while_a_host_is_fenced_and_before_the_upgrade_has_ended)
{
	spread();
	view(w, "12", "", false);
	pass(100);
	world_free(w);
	served = w = world_of_level(3, 6);
	running_vm(w, "a", 1);
	disarm(w, false);
	pass(100);
	cr_assert_eq(proposals, 0);
}

Test(view_protection, a_starting_vm_shows_why_it_is_not_protected)
{
	vm_add(w, "db", 512, 0, false);
	rule_add(w, "pin", HV__RULE_KIND__RULE_NODES, "db", "host1", true);
	vm_start(w, "db", "host1");
	assert_vm(w, "db", VM_STARTING, 1);
	must_have(ask("vm list --json")->out, "unprotected");
	must_have(ask("vm list")->out, "if host1 fails");
}

Test(view_protection, a_vm_of_a_held_site_waits_for_the_startup)
{
	site_shutdown(w, true);
	all_succeed(w);
	for (hv_node_id id = 1; id <= 3; id++)
		rebooted(w, id);
	view(w, "123", "", false);
	for (hv_node_id id = 1; id <= 3; id++)
		report(w, id, "");
	must_have(ask("vm list --json")->out, "waits for 'hvcluster startup'");
	must_lack(ask("vm list --json")->out, "about to go down");
}

Test(view_protection, vms_that_are_all_down_are_not_called_protected)
{
	vm_stop(w, "b", true);
	vm_stop(w, "c", true);
	all_succeed(w);
	rule_add(w, "order", HV__RULE_KIND__RULE_AFTER, "a b", "", true);
	all_succeed(w);
	assert_vm(w, "a", VM_BLOCKED, 0);
	must_lack(ask("status")->out, "VMs are protected");
	must_have(ask("status")->out, "none runs");
}
