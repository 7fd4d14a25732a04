/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Zones: placement, the forecast of their loss, and what the commands say of it. */
#include "cli/config_backup/backup.h"
#include "cli/config_backup/restore_plan.h"
#include "resource/forecast/survive.h"
#include "resource/forecast/zone_loss.h"
#include "resource/state/zone.h"
#include "tests/unit/brain_rules.h"
#include "tests/unit/brain_zones.h"
#include "tests/unit/world_server.h"

static struct world *w;

/* A letter for each host. An even number of hosts gets a witness. */
static void rooms(const char *zones)
{
	w = serve(count_world((unsigned)strlen(zones)));
	for (hv_node_id id = 1; zones[id - 1]; id++)
		set_zone(w, node(w, id)->name, (char[]){zones[id - 1], 0});
	if (strlen(zones) % 2)
		return;
	served_votes.device = served_votes.device_votes = true;
	served_votes.device_has = 1;
	served_votes.expected++;
}

static void watchdogs(void)
{
	for (hv_node_id id = 1; id <= cluster_node_count(w->c); id++)
		watchdog(w, id, true);
}

static void run_big(const char *name, int32_t priority, const char *host)
{
	vm_add(w, name, 5000, priority, false);
	vm_start(w, name, host);
	all_succeed(w);
}

static bool share_zone(const char *a, const char *b)
{
	return zone_same(zone_of_host(w->c, vm(w, a)->node), zone_of_host(w->c, vm(w, b)->node));
}

static void teardown(void)
{
	world_free(w);
}

TestSuite(zones, .fini = teardown);

Test(zones, apart_prefers_another_zone_and_spreads_again)
{
	rooms("aabb");
	running_vm(w, "dc1", 1);
	vm_add(w, "dc2", 512, 0, false);
	rule_add(w, "pair", APART, "dc1 dc2", "", true);
	vm_start(w, "dc2", "");
	assert_vm(w, "dc2", VM_STARTING, 3);
	all_succeed(w);
	view(w, "34", "", true);
	all_succeed(w);
	assert_vm(w, "dc1", VM_RUNNING, 4);
	rebooted(w, 1);
	view(w, "134", "", false);
	report(w, 1, "");
	assert_quiet(w);
	cr_assert(!share_zone("dc1", "dc2"));
}

Test(zones, no_vm_is_restarted_for_a_zone_and_three_rest_in_two)
{
	rooms("aabb");
	running_vm(w, "x", 1);
	running_vm(w, "y", 2);
	running_vm(w, "z", 3);
	rule_add(w, "three", APART, "x y z", "", true);
	cr_assert_eq(w->c->uneasy.count, 0);
	vm_set(w, "x", "live_migration", "off");
	vm_set(w, "y", "failback", "off");
	set_zone(w, "host4", "c");
	assert_quiet(w);
	cr_assert(share_zone("x", "y"));
	vm_set(w, "y", "failback", "on");
	assert_quiet(w);
	assert_vm(w, "y", VM_RUNNING, 4);
}

Test(zones, a_group_spreads_only_if_all_of_it_can_migrate)
{
	static const char *const names[] = {"web1", "app1", "db1", "web2", "app2", "db2"};

	rooms("aaaa");
	for (unsigned i = 0; i < ARRAY_SIZE(names); i++)
		running_vm(w, names[i], 1 + i / 3);
	rule_add(w, "one", TOGETHER, "web1 app1 db1", "", true);
	rule_add(w, "two", TOGETHER, "web2 app2 db2", "", true);
	rule_add(w, "webs", APART, "web1 web2", "", true);
	rule_add(w, "apps", APART, "app1 app2", "", true);
	rule_add(w, "dbs", APART, "db1 db2", "", true);
	vm_set(w, "db1", "live_migration", "off");
	vm_set(w, "db2", "live_migration", "off");
	set_zone(w, "host3", "b");
	set_zone(w, "host4", "b");
	must_have(ask("status")->out, "all run in one zone: apps, dbs, webs.");
	vm_set(w, "db2", "live_migration", "on");
	vm_set(w, "db1", "live_migration", "on");
	assert_quiet(w);
	for (unsigned i = 0; i < ARRAY_SIZE(names); i++)
		assert_vm(w, names[i], VM_RUNNING, i < 3 ? 1 : 3);
}

Test(zones, status_names_the_loser_of_a_cut)
{
	rooms("bbaa");
	must_have(ask("status")->out, "like the loss of zone a: zone b has the lowest");
	set_zone(w, NULL, "a");
	must_have(ask("status")->out, "like the loss of zone b: zone a keeps");
	served_votes.device_votes = false;
	must_have(ask("status")->out, "leaves neither with a quorum");
}

Test(zones, priorities_count_across_the_hosts_of_a_lost_zone)
{
	rooms("aabbc");
	run_big("low", 0, "host1");
	run_big("high", 9, "host2");
	run_big("x", 0, "host3");
	run_big("y", 0, "host4");
	lose(w, 1, "345");
	assert_vm(w, "low", VM_PENDING, 0);
	fence_result(w, 2, HV_OK);
	assert_vm(w, "high", VM_STARTING, 5);
}

Test(zones, a_host_without_a_proof_holds_up_no_others)
{
	rooms("aabbc");
	running_vm(w, "x", 1);
	running_vm(w, "y", 2);
	lose(w, 1, "345");
	cr_assert_leq(brain_next_deadline_us(w->c), w->now_us + 5 * HV_US_PER_S);
	tick(w, 5000);
	assert_vm(w, "x", VM_STARTING, 3);
}

Test(zones, status_judges_proof_memory_and_quorum)
{
	rooms("aabb");
	run_big("x", 0, "host1");
	hosts_check_vms(w, 0);
	must_have(ask("status")->out, "proof: nothing proves host1 off");
	must_have(ask("what-if lose --zone a")->out, "never ends");
	watchdogs();
	must_have(ask("status")->out, "a (host1, host2): its loss is survived");
	must_have(ask("status")->out, "assumed to survive: the witness");
	must_have(ask("what-if lose --zone a")->out, "host1 is fenced by watchdog");
	run_big("y", 0, "host2");
	run_big("z", 0, "host3");
	must_have(ask("status")->out, "memory: VM y stays down");
	must_have(ask("metrics")->out, "zone_survived{cluster=\"lab\",zone=\"a\"} 0");
	set_zone(w, NULL, "a");
	must_have(ask("status")->out, "quorum: the witness fails with it");
	must_have(ask("what-if lose --zone a")->out, "QUORUM IS LOST");
	set_zone(w, "host4", "");
	must_have(ask("what-if lose --zone a --json")->out, ". Without a zone");
	must_have(ask("export zones")->out, "a:\n    hosts: [host1, host2]\n    witness: true");
}

static void add_nas(char *zone)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add.name = "nas";
	add.kind = "folder";
	add.place = "/nas";
	add.zone = zone;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	command(w, &cmd);
}

static void run_in_folder(char *name, char *folder, const char *host)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add.name = name;
	add.uuid = (char *)uuid_of(name);
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = add.n_storage = 1;
	add.storage = &folder;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	vm_start(w, name, host);
	all_succeed(w);
}

/* A host's list of faults is shorter than a large storage's list of folders. */
Test(zones, one_fault_stands_for_all_folders_of_a_storage)
{
	struct image *state;
	struct what_if *a;

	rooms("aabb");
	add_nas("a");
	run_in_folder("x", "/nas/x", "host1");
	run_in_folder("y", "/nas/y", "host3");
	state = brain_encode(w->c);
	a = zone_loss_ask(state, w->c, "a");
	cr_assert_eq(cluster_node(a->after, 3)->n_bad_storage, 1);
	must_have(a->vms[0].remedy, "a storage that outlives the zone");
	must_have(a->vms[1].remedy, "a storage that outlives the zone");
	what_if_free(a);
	image_unref(state);
	must_have(ask("status")->out, "storage (2 VMs): VM x needs storage nas");
	must_have(ask("what-if storage-loss nas")->out, "2 VMs could not leave");
	must_have(ask("what-if storage-loss nas host3")->out, "migrated");
}

Test(zones, a_failover_awaits_reports_on_the_storage_of_a_lost_zone)
{
	rooms("abc");
	add_nas("a");
	run_in_folder("x", "/nas/x", "host1");
	lose(w, 1, "23");
	assert_vm(w, "x", VM_PENDING, 0);
	tick(w, 5000);
	assert_vm(w, "x", VM_STARTING, 2);
}

Test(zones, bad_labels_and_layouts_are_named)
{
	rooms("aab");
	must_have(ask("status --json")->out,
		  "would not outlive zone a (quorum): it has most votes");
	must_have(runs(answer_from_world, "hvcluster what-if lose --zone x", 3)->err,
		  "no zone 'x'");
	set_zone(w, "host1", "none");
	cr_assert_eq(w->rc, HV_BAD_INPUT);
	set_zone(w, "host1", "a");
	cr_assert(w->no_change);
	set_zone(w, "host9", "a");
	cr_assert_eq(w->rc, HV_NOT_FOUND);
}

Test(zones, they_need_the_level)
{
	w = world_of_level(3, 18);
	set_zone(w, "host1", "a");
	cr_assert(w->rc != HV_OK && !node(w, 1)->zone);
}

Test(zones, a_dead_bmc_is_followed_by_the_next_level_or_the_watchdog)
{
	Hv__FenceAdd strip = fence_device("pdu", 2);

	w = serve(world_with_web1(3, 1));
	must_have(ask("what-if lose host1")->out, "dies with its host, the failover never ends");
	strip.agent = "fence_apc_snmp";
	fence_add_with(w, "host1", strip);
	must_have(ask("what-if lose host1 --json")->out, "\"by\": \"pdu\"");
	watchdogs();
	must_have(ask("what-if lose host1 --json")->out, "\"by\": \"watchdog\"");
}

static enum hv_rc judge_start(char *name)
{
	struct image *state = brain_encode(w->c);
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	_cleanup_(survive_verdict_done) struct survive_verdict verdict = {0};

	start.name = name;
	cmd.body_case = HV__COMMAND__BODY_VM_START;
	cmd.vm_start = &start;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	verdict = survive_judge(state, &ev, NULL, NULL);
	image_unref(state);
	return verdict.rc;
}

Test(zones, survive_keeps_room_for_a_zone)
{
	rooms("aabb");
	run_big("x", 0, "host1");
	run_big("y", 0, "host2");
	vm_add(w, "big", 5000, 0, false);
	vm_add(w, "small", 512, 0, false);
	set(w, "survive", "1");
	cr_assert_eq(judge_start("big"), HV_OK);
	set(w, "survive", "0");
	set(w, "survive_zone", "on");
	cr_assert_eq(judge_start("big"), HV_NO_CAPACITY);
	cr_assert_eq(judge_start("small"), HV_OK);
}

Test(zones, a_restore_brings_the_labels_and_waits_for_the_witness)
{
	_cleanup_backup_ Hv__Backup *b = NULL;
	struct restore_plan plan;

	rooms("aabb");
	set_zone(w, NULL, "c");
	set(w, "survive_zone", "on");
	b = backup_of(w->c, "lab", 0);
	world_free(w);
	w = count_world(4);
	restore_plan_init(&plan, b, w->c, &(struct restore_options){0});
	cr_assert_eq(restore_plan_count(&plan, RESTORE_ADD), 4);
	cr_assert_eq(restore_plan_count(&plan, RESTORE_SKIP), 2);
	restore_plan_done(&plan);
}
