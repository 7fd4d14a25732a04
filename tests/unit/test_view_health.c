/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Health, stop notes and failover reports, from the brain's state to the command's output. */
#include "tests/unit/world_server.h"

static void expect_health(const char *code, const char *command)
{
	json_auto_t *status = json(ask("status --json"));
	json_t *health = json_object_get(status, "health");

	cr_assert_str_eq(text_at(health, "code"), code, "%s: %s", code, text_at(health, "text"));
	cr_assert_str_eq(text_at(health, "command"), command);
	must_have(ask("status")->out, text_at(health, "text"));
}

Test(view_health, follows_a_failover)
{
	struct world *w = serve(world_with_web1(3, 3));

	expect_health("ok", "");
	view(w, "12", "", false);
	expect_health("node-lost", "hvcluster host show host3");
	must_have(ask("op list --json")->out, "\"title\": \"fencing of host3\"");
	fence_result(w, 3, HV_FAILED);
	expect_health("fencing-failed", "hvcluster fence confirm host3");
	fence_confirm(w, "host3");
	expect_health("vm-down", "hvcluster vm explain web1");
	all_succeed(w);
	expect_health("node-offline", "hvcluster host show host3");
	must_lack(ask("report failover")->out, "fence agent: it is off");
	served_log.quorate = false;
	expect_health("no-quorum", "hvcluster quorum");
	world_free(w);
}

static void expect_waiting_for_host3(struct world *w, const char *words)
{
	const char *out = ask("status --json")->out;

	must_have(out, words);
	must_have(out, "'hvcluster fence host host3'");
	world_free(w);
}

static struct world *migrating(hv_node_id from, const char *to)
{
	struct world *w = serve(world_with_web1(3, from));

	vm_migrate(w, "web1", to);
	w->heard = "3";
	return w;
}

Test(view_health, names_a_vm_whose_source_is_apart)
{
	struct world *w = migrating(3, "host1");

	view(w, "12", "", false);
	expect_waiting_for_host3(w, "VM web1 may stay paused, because only its source");
}

Test(view_health, names_a_vm_that_has_arrived_on_a_host_that_is_apart)
{
	struct world *w = migrating(1, "host3");

	view(w, "12", "", false);
	result(w, "web1", HV_OK, ABSENT);
	expect_waiting_for_host3(w, "VM web1 may stay paused, because its host cannot");
}

Test(view_health, names_a_vm_with_a_surplus_copy_on_a_host_that_is_apart)
{
	struct world *w = migrating(1, "host3");

	result(w, "web1", HV_FAILED, RUNNING);
	view(w, "12", "", false);
	expect_waiting_for_host3(w, "VM web1 cannot be started or moved");
}

Test(view_health, warns_of_vms_that_no_other_host_would_take)
{
	struct world *w = serve(world_with_web1(3, 3));

	node_drain(w, "host1");
	must_lack(ask("status")->out, "no room");
	node_drain(w, "host2");
	must_have(ask("status --json")->out, "if host3 fails, the other hosts have no room");
	must_have(ask("status --json")->out, "\"vms_protected\": false");
	must_have(ask("quorum --json")->out, "\"harm\": \"if host3 fails");
	world_free(w);
}

#define VMS "/srv/vms"

/* A host's look at VMS. Hosts with the same marker share the folder. */
static void show_storage(struct world *w, hv_node_id id, uint64_t marker)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__StorageShown body = HV__STORAGE_SHOWN__INIT;
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list[] = {&sight};
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);

	sight.place = (char *)VMS;
	sight.marker = marker;
	body.boot_id = boot;
	body.sights = list;
	body.n_sights = 1;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &body;
	step(w, &ev, id);
}

/* web1 runs on host1, with a file in VMS. Host N shows the marker markers[N - 1]. */
static struct world *web1_with_file(const char *use, const char *markers)
{
	struct world *w = serve(world_new(3));
	_cleanup_free_ char *xml =
	    hv_xasprintf("<domain><devices><disk><source file='" VMS
			 "/web1.hvm/a'/><target dev='vda'/>%s</disk></devices></domain>",
			 use);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = (char *)"web1";
	add.uuid = (char *)uuid_of("web1");
	add.xml = xml;
	add.mem_mib = 256;
	add.vcpus = 1;
	add.storage = (char *[]){(char *)VMS};
	add.n_storage = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	for (hv_node_id id = 1; id <= 3; id++)
		show_storage(w, id, (uint64_t)markers[id - 1]);
	vm_start(w, "web1", "host1");
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 1);
	hosts_check_vms(w, *use ? 0 : 1);
	return w;
}

static void expect_web1_unprotected(void)
{
	must_have(ask("status --json")->out, "\"vms_protected\": false");
	must_have(ask("status --json")->out, "VM web1 cannot fail over");
	must_have(ask("quorum --json")->out, "the first is web1");
}

Test(view_health, a_vm_is_protected_only_if_another_host_has_its_storage)
{
	struct world *w = web1_with_file("", "aab");

	must_have(ask("status")->out, "VMs are protected");
	show_storage(w, 2, 'c');
	expect_web1_unprotected();
	vm_stop(w, "web1", true);
	must_have(ask("status")->out, "VMs are protected");
	world_free(w);
}

Test(view_health, what_if_the_storage_fails)
{
	struct world *w = web1_with_file("", "aaa");

	must_have(ask("what-if storage-loss " VMS " host1")->out, "migrated");
	must_have(ask("what-if storage-loss " VMS " host2")->out, "No VM would");
	must_have(ask("what-if storage-loss " VMS)->out, "1 VM could not leave");
	must_have(ask("what-if storage-loss " VMS)->out, "lose access to their disks");
	w->heard = "1";
	view(w, "23", "1", false);
	must_have(ask("what-if storage-loss " VMS " host1")->out,
		  "cannot leave a host that is apart");
	must_have(ask("what-if storage-loss " VMS " host2")->out, "No VM would");
	world_free(w);
}

Test(view_health, the_hosts_of_a_storage_count)
{
	struct world *w = web1_with_file("", "aaa");
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;

	add.name = (char *)"vms";
	add.kind = (char *)"folder";
	add.place = (char *)VMS;
	add.hosts = (char *[]){(char *)"host1"};
	add.n_hosts = 1;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	command(w, &cmd);
	expect_web1_unprotected();
	world_free(w);
}

Test(view_health, a_disk_in_a_hosts_own_folder_is_not_protected)
{
	struct world *w = web1_with_file("", "abc");

	expect_web1_unprotected();
	world_free(w);
}

Test(view_health, a_file_that_is_only_read_may_be_on_each_host)
{
	struct world *w = web1_with_file("<readonly/>", "abc");

	must_have(ask("status")->out, "VMs are protected");
	world_free(w);
}

Test(view_health, names_the_worst_problem)
{
	struct world *w = serve(world_with_web1(3, 3));

	set(w, "migration_tls", "off");
	expect_health("warnings", "");
	node_drain(w, "host2");
	expect_health("drained", "hvcluster host resume host2");
	must_lack(ask("quorum --json")->out, "cannot be fenced");
	fence_remove(w, "host3", "bmc");
	expect_health("unprotected", "hvcluster check");
	must_have(ask("quorum --json")->out, "\"harm\": \"host3 cannot be fenced");
	disarm(w, false);
	expect_health("disarmed", "hvcluster arm");
	health(w, 1, false);
	expect_health("node-fault", "hvcluster host show host1");
	view(w, "12", "", false);
	expect_health("lost-disarmed", "hvcluster arm");
	world_free(w);
}

Test(status, has_the_vms_of_each_node_and_what_can_be_cancelled)
{
	struct world *w = serve(world_with_web1(3, 3));

	node_drain(w, "host3");
	must_have(ask("node list --json")->out, "\"migrating\",\n          \"count\": 1");
	must_have(ask("op list --json")->out, "\"cancellable\": true");
	all_succeed(w);
	node_fence(w, "host3");
	must_have(ask("op list --json")->out, "\"cancellable\": false");
	world_free(w);
}

static void stop_web1(struct world *w, const char *reason)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmStop stop = HV__VM_STOP__INIT;

	stop.name = S("web1");
	stop.reason = S(reason);
	cmd.body_case = HV__COMMAND__BODY_VM_STOP;
	cmd.vm_stop = &stop;
	command(w, &cmd);
}

Test(stop_note, outlasts_a_second_stop_and_a_lost_host_but_not_a_start)
{
	struct world *w = serve(world_with_web1(3, 3));

	stop_web1(w, "ticket 42");
	vm_stop(w, "web1", true);
	view(w, "12", "", false);
	all_succeed(w);
	must_have(ask("vm list")->out, "by root@host1: ticket 42");
	cr_assert(vm(w, "web1")->stopped_wall_ms);
	vm_start(w, "web1", "");
	cr_assert(!vm(w, "web1")->stopped_by && !vm(w, "web1")->stop_reason);
	all_succeed(w);
	vm_pause(w, "web1");
	all_succeed(w);
	cr_assert_str_eq(vm(w, "web1")->stopped_by, "root@host1");
	vm_resume(w, "web1");
	cr_assert_null(vm(w, "web1")->stopped_by);
	world_free(w);
}

Test(stop_note, is_not_kept_before_the_upgrade_has_ended)
{
	struct world *w = world_of_level(3, 3);

	running_vm(w, "web1", 1);
	stop_web1(w, "ticket 42");
	assert_vm(w, "web1", VM_STOPPING, 1);
	cr_assert_null(vm(w, "web1")->stopped_by);
	world_free(w);
}

Test(status, counts_saved_vms_apart_from_stopped_ones)
{
	struct world *w = serve(world_new(3));

	vm_add(w, "db1", 512, 0, false);
	vm_add(w, "db2", 512, 0, false);
	((struct vm *)vm(w, "db2"))->saved.file = hv_xstrdup("/srv/db2.save");
	must_have(ask("status")->out, "2 VMs: 1 stopped, 1 saved\n");
	must_have(ask("status --json")->out, "\"stopped\",\n      \"count\": 2");
	world_free(w);
}

Test(report, names_the_watchdog_and_a_removed_host)
{
	struct world *w = serve(world_with_web1(3, 3));
	struct failover *f;

	must_have(ask("report failover --all --json")->out, "\"reports\": []");
	fence_remove(w, "host3", "bmc");
	watchdog(w, 3, true);
	view(w, "12", "", false);
	all_succeed(w);
	must_have(ask("report failover --all --json")->out, "watchdog: its timeout has passed");
	must_lack(ask("report failover")->out, "fence agent");
	f = (struct failover *)cluster_failover_at(w->c, 0);
	f->victim = 9; /* no node has this id, as after a removal */
	must_have(ask("report failover")->out, "host3 was lost");
	free(steal_ptr(f->victim_name)); /* as an earlier release has stored it */
	must_have(ask("report failover")->out, "removed host 9 was lost");
	world_free(w);
}

Test(report, has_its_phases_in_the_order_of_time)
{
	struct world *w = serve(world_with_web1(3, 3));
	struct failover *f;

	view(w, "12", "", false);
	all_succeed(w);
	f = (struct failover *)cluster_failover_at(w->c, 0);
	f->view_us = f->fence_began_us + 1;
	must_have(strstr(ask("report failover")->out, "fence started"), "view committed");
	world_free(w);
}

Test(view_health, advises_no_confirmation_for_one_of_two_that_is_heard)
{
	struct world *w = serve(world_with_web1(2, 2));

	w->heard = "2";
	view(w, "1", "2", true);
	must_have(ask("status --json")->out, "'hvcluster fence host host2'");
	must_lack(ask("status --json")->out, "hvcluster fence confirm");
	world_free(w);
}
