/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replicas in clusterd: views, the checks that need a VM's XML, and the configuration's backup. */
#include "tests/unit/replica_world.h"

#include "base/clock.h"
#include "cli/config_backup/restore_plan.h"
#include "clusterd/background/protection_keeper.h"
#include "clusterd/requests/copy_disks.h"
#include "clusterd/requests/prepare_replica.h"
#include "clusterd/views/views.h"
#include "resource/forecast/protection.h"
#include "tests/unit/forecast_child.h"

#define DISK(type, format, source, target, more)                                                   \
	"<disk type='" type "' device='disk'><driver name='qemu' type='" format                    \
	"'/><source " source "/><target dev='" target "'/>" more "</disk>"
#define QCOW2 DISK("file", "qcow2", "file='/srv/vms/a.qcow2'", "vda", "")
#define DOMAIN(devices) "<domain><devices>" devices "</devices></domain>"

static Hv__ControlResponse *r;
static struct command_plan plan;

static void teardown(void)
{
	message_freep(&r);
	command_plan_done(&plan);
	free_sites();
}

TestSuite(view_replica, .init = with_web1, .fini = teardown);

/* Also empties the response. */
static const struct view *viewer(const struct world *site)
{
	static const struct rl_status active = {.phase = RL_ACTIVE, .quorate = true};
	static struct progress progress;
	static struct view v;

	message_freep(&r);
	r = MESSAGE_NEW(control_response);
	v = (struct view){.c = site->c,
			  .status = &active,
			  .progress = &progress,
			  .self = 1,
			  .now_us = site->now_us};
	return &v;
}

static const Hv__ReplicaInfo *web1(const struct world *site)
{
	const struct view *v = viewer(site);

	cr_assert_eq(
	    view_replica_list(v, &(Hv__ReplicaListRequest)HV__REPLICA_LIST_REQUEST__INIT, r),
	    HV_OK);
	cr_assert_eq(r->replica_list->n_vms, 1);
	return r->replica_list->vms[0];
}

Test(view_replica, the_age_grows_without_an_entry_in_the_log)
{
	SAYS(west, "web1", .whole = true, .age_ms = 4000);
	cr_assert_str_eq(web1(west)->state, "ok");
	west->now_us += 200 * HV_US_PER_S;
	cr_assert(web1(west)->behind_ms >= 204000 && web1(west)->behind_ms < 205000);
	cr_assert_str_eq(web1(west)->state, "behind");
}

static void stop_loop(void *loop)
{
	qb_loop_stop(loop);
}

Test(view_replica, a_round_leaves_the_forecast_of_protection_fresh)
{
	qb_loop_t *loop = qb_loop_create();
	struct forecaster *f = forecaster_new(loop);
	struct protection_keeper *k = protection_keeper_new(f, stop_loop, loop);
	struct view v = *viewer(east);

	protection_keeper_look(k, east->c, mono_us());
	qb_loop_run(loop);
	SAYS(east, "web1", .whole = true, .sent_bytes = 65536);
	protection_keeper_show(k, &v);
	cr_assert(v.protection_fresh && protection_covers(v.protection, vm(east, "web1")));
	protection_keeper_free(k);
	forecaster_free(f);
	qb_loop_destroy(loop);
}

Test(view_replica, each_state_names_the_next_command)
{
	power_cut(east);
	cr_assert_str_eq(web1(east)->state, "waiting");
	cr_assert(strstr(web1(east)->remedy, "replica release web1"));
	fails_over("web1");
	sites_talk();
	cr_assert_str_eq(web1(east)->role, "superseded");
	cr_assert_str_eq(web1(west)->state, "decide");
	cr_assert(strstr(web1(west)->remedy, "replica discard web1"));
	AT(west);
	replica_remove("web1");
	sites_talk();
	cr_assert_str_eq(web1(east)->state, "ended");
}

Test(view_replica, no_discard_is_advised_while_the_failed_site_is_away)
{
	hears_nothing(west);
	fails_over("web1");
	cr_assert(strstr(web1(west)->remedy, "bring site east back"), "%s", web1(west)->remedy);
	sites_talk();
	cr_assert(strstr(web1(west)->remedy, "replica discard web1"));
}

Test(view_replica, status_and_the_list_of_sites_count_copies)
{
	const struct view *v = viewer(west);

	view_status(v, &(Hv__StatusRequest)HV__STATUS_REQUEST__INIT, r);
	cr_assert(r->status->replicas->copies == 1 && r->status->replicas->ok == 1);
	cr_assert(!r->status->vms_down && !r->status->attention_total);
	hears_nothing(west);
	v = viewer(west);
	view_site_list(v, &(Hv__SiteListRequest)HV__SITE_LIST_REQUEST__INIT, r);
	cr_assert_str_eq(r->site_list->sites[0]->state, "unreachable");
	cr_assert_eq(r->site_list->sites[0]->used_bytes, 10 * GIB);
}

static enum hv_rc ask_for_keeper(hv_node_id host)
{
	Hv__SiteCallRequest call = HV__SITE_CALL_REQUEST__INIT;
	struct view v = *viewer(west);

	v.self = host;
	call.ca = ca_of(east);
	call.host = "host1";
	call.keeper = vm(west, "web1")->uuid;
	return view_site_call(&v, &call, r);
}

Test(view_replica, the_host_of_a_failed_keeper_tells_the_sender_why)
{
	cr_assert_eq(ask_for_keeper(1), HV_TRY_AGAIN);
	SAYS(west, "web1", .problem = "No space left on device");
	cr_assert_eq(ask_for_keeper(2), HV_TRY_AGAIN);
	cr_assert_eq(ask_for_keeper(1), HV_OBSTACLE);
	cr_assert_str_eq(r->text, "No space left on device");
}

static bool tells_that_it_runs(struct world *asked, struct world *caller, const char *name)
{
	Hv__SiteCallRequest call = HV__SITE_CALL_REQUEST__INIT;
	const struct view *v = viewer(asked);

	call.ca = ca_of(caller);
	call.host = "host1";
	call.presence = (char *)uuid_of(name);
	cr_assert_eq(view_site_call(v, &call, r), HV_OK);
	cr_assert(!r->site_call->word && !r->site_call->offer, "it tells nothing else");
	return r->site_call->presence->runs;
}

Test(view_replica, a_site_tells_only_whether_it_runs_one_vm)
{
	cr_assert(tells_that_it_runs(east, west, "web1"));
	cr_assert_not(tells_that_it_runs(west, east, "web1"), "a copy does not run");
	cr_assert_not(tells_that_it_runs(east, west, "unknown"));
}

static enum hv_rc prepare(char *xml, Hv__ReplicaSettings settings)
{
	char *name = (char[]){'v', (char)('a' + cluster_vm_count(east->c)), 0};
	Hv__VmAdd definition =
	    definition_of(&(Hv__ReplicaWord){.name = name, .uuid = (char *)uuid_of(name)});
	Hv__ReplicaAdd add = {.vm = name, .site = "west", .tag = "", .settings = &settings};

	definition.xml = xml;
	AT(east);
	SEND(VM_ADD, vm_add, definition);
	command_plan_done(&plan);
	plan = (struct command_plan){0};
	return prepare_replica_add(east->c, &add, &plan);
}

Test(view_replica, a_disk_without_a_bitmap_is_refused_unless_it_is_left_out)
{
	char *raw = DOMAIN(QCOW2 DISK("file", "raw", "file='/srv/vms/b.img'", "vdb", ""));
	char *vdb = "vdb";
	const Hv__ReplicaSettings all = {.n_skipped_disks = 0},
				  without = {.n_skipped_disks = 1, .skipped_disks = &vdb};
	_cleanup_free_ char *warning = replica_disk_warning(east->c, vm(east, "web1"), raw, raw);

	cr_assert_eq(prepare(raw, all), HV_REFUSED);
	cr_assert(strstr(plan.hint,
			 "qemu-img convert -f raw -O qcow2 /srv/vms/b.img /srv/vms/b.img.qcow2"));
	cr_assert_eq(prepare(raw, without), HV_OK);
	cr_assert_eq(
	    prepare(DOMAIN(DISK("file", "qcow2", "file='/s'", "vda", "<shareable/>")), all),
	    HV_REFUSED);
	cr_assert_eq(prepare(DOMAIN(DISK("network", "qcow2", "name='p/i'", "vda", "")), all),
		     HV_REFUSED);
	cr_assert_eq(
	    prepare(DOMAIN(QCOW2 DISK("file", "raw", "file='/s'", "vdb", "<readonly/>")), all),
	    HV_OK);
	cr_assert_eq(prepare(DOMAIN(QCOW2), without), HV_NOT_FOUND);
	cr_assert(strstr(warning, "--skip-disk vdb"));
}

Test(view_replica, both_sites_name_the_disks_that_the_copy_lacks)
{
	char *xml = DOMAIN(QCOW2 DISK("file", "raw", "file='/s'", "vdb", "<readonly/>")
			       DISK("file", "qcow2", "file='/n'", "vdc", ""));
	_cleanup_free_ char *warning =
	    replica_disk_warning(east->c, vm(east, "web1"), DOMAIN(QCOW2), xml);
	_cleanup_free_ char *here = NULL, *there = NULL;

	cr_assert(strstr(warning, "vdb IS NOT REPLICATED"));
	prepare(xml, (Hv__ReplicaSettings){0});
	replica_add("vb", NULL);
	sites_talk();
	SAYS(east, "vb", .whole = true, .copied_disks = "vda", .lacking_disks = "vdb");
	sites_talk();
	here = copy_lacking_disks(east->c, vm(east, "vb"));
	there = copy_lacking_disks(west->c, vm(west, "vb"));
	cr_assert_str_eq(here, "vdb, vdc");
	cr_assert_str_eq(there, "vdb");
}

Test(view_replica, a_failover_of_a_site_says_which_vm_it_leaves_out)
{
	const Hv__ReplicaSwitch all = {.how = HOW(UNPLANNED), .site = "east"};

	prepare_replica_switch(west->c, &all, &plan);
	cr_assert_null(plan.warning);
	running_vm(AT(east), "new", 1);
	replica_add("new", NULL);
	sites_talk();
	prepare_replica_switch(west->c, &all, &plan);
	cr_assert(strstr(plan.warning, "VM new is left out"));
}

Test(view_replica, a_failover_says_which_vm_could_not_start)
{
	Hv__ReplicaSwitch all = {.how = HOW(UNPLANNED), .site = "east", .stay_stopped = true};

	west_judges_web1(3, "bridge br7 does not exist");
	prepare_replica_switch(west->c, &all, &plan);
	cr_assert_null(plan.warning);
	all.stay_stopped = false;
	prepare_replica_switch(west->c, &all, &plan);
	cr_assert(plan.warning && strstr(plan.warning, "VM web1 could not start at this site"));
}

static void give_gpu(const char *name)
{
	Hv__DevicePlace place = HV__DEVICE_PLACE__INIT, *places = &place;
	Hv__DeviceAdd add = HV__DEVICE_ADD__INIT;

	place.node = "host1";
	place.addresses = "0000:65:00";
	add.name = "gpu";
	add.model = "10de:20b5";
	add.places = &places;
	add.n_places = 1;
	SEND(DEVICE_ADD, device_add, add);
	vm_set(w, name, "devices", "gpu");
	assert_ok();
}

Test(view_replica, a_replica_and_its_handover_say_that_devices_stay_behind)
{
	prepare(DOMAIN(QCOW2), (Hv__ReplicaSettings){0});
	give_gpu("vb");
	prepare_replica_add(east->c, &(Hv__ReplicaAdd){.vm = "vb", .site = "west", .tag = ""},
			    &plan);
	cr_assert(strstr(plan.warning, "vm set vb devices=gpu"));
	free(steal_ptr(plan.warning));
	replica_add("vb", NULL);
	sites_talk();
	cr_assert_null(vm(west, "vb")->devices);
	prepare_replica_switch(east->c, &(Hv__ReplicaSwitch){.how = HOW(PLANNED), .site = "west"},
			       &plan);
	cr_assert(strstr(plan.warning, "vm set vb devices=gpu"));
}

Test(view_replica, a_copy_on_a_host_without_the_device_gets_a_warning)
{
	prepare(DOMAIN(QCOW2), (Hv__ReplicaSettings){0});
	give_gpu("vb");
	prepare_replica_add(east->c, &(Hv__ReplicaAdd){.vm = "vb", .site = "host2", .tag = ""},
			    &plan);
	cr_assert(strstr(plan.warning, "host2, which lacks its devices"));
	free(steal_ptr(plan.warning));
	prepare_replica_set(east->c, &(Hv__ReplicaSet){.vm = "vb", .to_host = "host2"}, &plan);
	cr_assert(strstr(plan.warning, "host2, which lacks its devices"));
}

Test(view_replica, a_copy_keeps_its_own_devices_and_a_test_failover_gets_none)
{
	AT(west);
	give_gpu("web1");
	vm_set(east, "web1", "priority", "7");
	sites_talk();
	AT(west);
	send_task("clone", "web1", "web1-test", true);
	assert_ok();
	SAYS(west, "web1", .whole = true, .held = true);
	steps_succeed();
	cr_assert(vm(west, "web1")->devices && vm(west, "web1")->priority == 7);
	cr_assert_null(vm(west, "web1-test")->devices);
}

Test(view_replica, maps_name_what_this_site_has)
{
	Hv__ReplicaMap map = {.from = "ssd", .to = "vms"}, *maps = &map;

	cr_assert_eq(
	    prepare(DOMAIN(QCOW2), (Hv__ReplicaSettings){.n_storages = 1, .storages = &maps}),
	    HV_NOT_FOUND);
	cr_assert_eq(
	    prepare(DOMAIN(QCOW2), (Hv__ReplicaSettings){.n_bridges = 1, .bridges = &maps}),
	    HV_NOT_FOUND);
	map.from = "vms";
	cr_assert_eq(
	    prepare(DOMAIN(QCOW2), (Hv__ReplicaSettings){.n_storages = 1, .storages = &maps}),
	    HV_OK);
}

Test(view_replica, a_restored_configuration_has_no_copy_and_starts_no_source)
{
	_cleanup_backup_ Hv__Backup *of_copy = backup_of(west->c, "west", 0);
	_cleanup_backup_ Hv__Backup *of_source = backup_of(east->c, "east", 0);
	struct world *fresh = world_new(3);
	struct restore_plan steps = {0};

	cr_assert_eq(backup_count(of_copy, HV__COMMAND__BODY_VM_ADD), 0);
	restore_plan_init(&steps, of_source, fresh->c, &(struct restore_options){.start = true});
	cr_assert_eq(restore_plan_count(&steps, RESTORE_START), 0);
	cr_assert(
	    strstr(steps.steps[steps.n_steps - 1].remark, "site west may have taken it over"));
	restore_plan_done(&steps);
	world_free(fresh);
}

Test(view_replica, a_restore_names_the_replicated_tags)
{
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	_cleanup_backup_ Hv__Backup *saved = NULL;
	struct world *fresh = world_new(3);
	struct restore_plan steps = {0};
	size_t skipped = 0;

	AT(east);
	settings.interval_s = 60;
	add.site = "west";
	add.tag = "dr";
	add.settings = &settings;
	SEND(REPLICA_ADD, replica_add, add);
	assert_ok();
	saved = backup_of(east->c, "east", 0);
	restore_plan_init(&steps, saved, fresh->c, &(struct restore_options){0});
	for (size_t i = 0; i < steps.n_steps; i++)
		skipped +=
		    steps.steps[i].action == RESTORE_SKIP &&
		    strstr(steps.steps[i].remark, "replica add --tag dr west --interval 60s");
	cr_assert_eq(skipped, 1);
	restore_plan_done(&steps);
	restore_plan_init(&steps, saved, east->c, &(struct restore_options){0});
	cr_assert_eq(restore_plan_count(&steps, RESTORE_SKIP), 0);
	restore_plan_done(&steps);
	world_free(fresh);
}

Test(view_replica, a_backup_has_no_superseded_vm_and_no_test_failover)
{
	_cleanup_backup_ Hv__Backup *of_test = NULL, *of_superseded = NULL;

	AT(west);
	send_task("clone", "web1", "web1-test", true);
	assert_ok();
	SAYS(west, "web1", .whole = true, .held = true);
	steps_succeed();
	all_succeed(west);
	cr_assert_null(vm(west, "web1-test")->task);
	of_test = backup_of(west->c, "west", 0);
	cr_assert_eq(backup_count(of_test, HV__COMMAND__BODY_VM_ADD), 0);
	cr_assert_eq(backup_count(of_test, HV__COMMAND__BODY_VM_START), 0);

	fails_over("web1");
	sites_talk();
	assert_role(east, "web1", SUPERSEDED);
	of_superseded = backup_of(east->c, "east", 0);
	cr_assert_eq(backup_count(of_superseded, HV__COMMAND__BODY_VM_ADD), 0);
	cr_assert_eq(backup_count(of_superseded, HV__COMMAND__BODY_REPLICA_ADD), 1);
	cr_assert(of_superseded->n_sites == 1 && strcmp(of_superseded->sites[0], "west") == 0);
}
