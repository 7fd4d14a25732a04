/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host2's clusterd between a hypervisord that answers at once and the real brain. */
#include "clusterd/mirrors/fitness_mirror.h"
#include "resource/placement/fitness.h"
#include "tests/unit/setup_world.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define NO_BRIDGE "bridge br7 does not exist"

static struct world *w;
static struct fitness_mirror *m;
static uint64_t now_us;
static struct {
	char uuid[HV_UUID_LEN + 1];
	uint64_t serial;
} sent[1024];
static size_t n_sent, n_dropped, n_events;
static bool untaken, log_is_full;
static char *models = ""; /* of the next verdicts */

static void request(void *user _unused_, const Hv__HvRequest *req)
{
	cr_assert_not(untaken, "one batch at a time");
	untaken = true;
	for (size_t i = 0; i < req->definitions->n_vms; i++) {
		const Hv__HvDefinition *d = req->definitions->vms[i];

		n_dropped += !d->xml.len;
		snprintf(sent[n_sent].uuid, sizeof(sent->uuid), "%s", d->uuid);
		sent[n_sent++].serial = d->serial;
	}
}

static uint64_t propose(void *user _unused_, const Hv__Event *ev)
{
	Hv__Event copy = *ev;

	if (log_is_full)
		return 0;
	step(w, &copy, 2);
	return ++n_events;
}

static bool pending(void *user _unused_, uint64_t mark _unused_)
{
	return false;
}

static void setup(void)
{
	w = world_with_web1(2, 1);
	m = fitness_mirror_new(&(struct fitness_mirror_ops){request, propose, pending}, NULL);
}

static void teardown(void)
{
	fitness_mirror_free(m);
	world_free(w);
}

TestSuite(fitness_mirror, .init = setup, .fini = teardown);

/* Calls only when the mirror has asked for it or hypervisord has answered, as clusterd does. */
static void run_for(uint64_t us)
{
	Hv__HvFitness taken = HV__HV_FITNESS__INIT;
	uint64_t end_us = now_us + us;

	taken.taken = true;
	for (uint64_t at_us = now_us + 1; at_us && at_us <= end_us;) {
		now_us = at_us;
		at_us = fitness_mirror_reconcile(m, w->c, 2, now_us);
		if (!untaken)
			continue;
		untaken = false;
		fitness_mirror_take(m, &taken);
		at_us = now_us + 1;
	}
	now_us = end_us;
}

static void verdict(size_t i, const char *obstacle)
{
	Hv__HvVerdict v = HV__HV_VERDICT__INIT, *list[] = {&v};
	Hv__HvFitness news = HV__HV_FITNESS__INIT;

	v.uuid = sent[i].uuid;
	v.serial = sent[i].serial;
	v.obstacle = (char *)obstacle;
	v.models = models;
	v.has_devices = *models;
	news.vms = list;
	news.n_vms = 1;
	fitness_mirror_take(m, &news);
}

static enum fitness web1_on_host2(void)
{
	run_for(HV_US_PER_S);
	return fitness_of(w->c, vm(w, "web1"), node(w, 2), NULL);
}

Test(fitness_mirror, only_differences_are_proposed)
{
	cr_assert(web1_on_host2() == FITNESS_UNCHECKED && n_sent == 1);
	verdict(0, "");
	log_is_full = true;
	cr_assert_eq(web1_on_host2(), FITNESS_UNCHECKED);
	log_is_full = false;
	cr_assert_eq(web1_on_host2(), FITNESS_FIT);
	fitness_mirror_forget(m);
	cr_assert(web1_on_host2() == FITNESS_FIT && n_sent == 2);
	verdict(1, "");
	verdict(0, NO_BRIDGE); /* of the former request */
	run_for(3600 * HV_US_PER_S);
	cr_assert(n_events == 1 && !fitness_mirror_reconcile(m, w->c, 2, now_us));
	verdict(1, NO_BRIDGE);
	cr_assert_eq(web1_on_host2(), FITNESS_UNFIT);
	vm_remove(w, "web1", true);
	all_succeed(w);
	run_for(HV_US_PER_S);
	cr_assert_eq(n_dropped, 1);
}

Test(fitness_mirror, definitions_are_checked_again_after_an_update_of_packages)
{
	Hv__HvFitness news = HV__HV_FITNESS__INIT;

	run_for(HV_US_PER_S);
	verdict(0, "");
	cr_assert_eq(web1_on_host2(), FITNESS_FIT);
	news.outdated = true;
	fitness_mirror_take(m, &news);
	cr_assert(web1_on_host2() == FITNESS_FIT && n_sent == 2);
	verdict(1, "libvirt refuses the definition");
	cr_assert_eq(web1_on_host2(), FITNESS_UNFIT);
}

Test(fitness_mirror, a_verdict_that_keeps_a_vm_down_is_withdrawn)
{
	run_for(HV_US_PER_S);
	verdict(0, NO_BRIDGE);
	cr_assert_eq(web1_on_host2(), FITNESS_UNFIT);
	view(w, "2", "", false);
	fence_result(w, 1, HV_OK);
	run_for(FITNESS_PATIENCE_US / 2);
	assert_vm(w, "web1", VM_BLOCKED, 0);
	run_for(FITNESS_PATIENCE_US);
	assert_vm(w, "web1", VM_STARTING, 2);
	cr_assert_eq(web1_on_host2(), FITNESS_UNFIT);
}

Test(fitness_mirror, so_is_that_on_a_member_of_its_group_which_waits_for_it)
{
	running_vm(w, "app", 1);
	rule_add(w, "pair", HV__RULE_KIND__RULE_TOGETHER, "app web1", "", true);
	rule_add(w, "first", HV__RULE_KIND__RULE_FOLLOW, "app web1", "", true);
	run_for(HV_US_PER_S);
	verdict(0, NO_BRIDGE);
	verdict(1, "");
	cr_assert_eq(web1_on_host2(), FITNESS_FIT);
	view(w, "2", "", false);
	fence_result(w, 1, HV_OK);
	assert_vm(w, "web1", VM_BLOCKED, 0);
	run_for(2 * FITNESS_PATIENCE_US);
	assert_vm(w, "web1", VM_STARTING, 2);
}

static void host2_has_storage(bool has)
{
	Hv__StorageSeen bad = HV__STORAGE_SEEN__INIT, *list[] = {&bad};
	Hv__HostHealth health = HV__HOST_HEALTH__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	bad.path = "/srv/vms";
	health.node = 2;
	health.hypervisor_ok = health.storage_told = true;
	health.bad_storage = list;
	health.n_bad_storage = !has;
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &health;
	step(w, &ev, 2);
	run_for(HV_US_PER_S);
}

Test(fitness_mirror, files_of_a_missing_storage_are_checked_again_when_it_is_back)
{
	Hv__VmDefinition d = HV__VM_DEFINITION__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	d.node = 1;
	d.uuid = (char *)uuid_of("web1");
	d.epoch = vm(w, "web1")->epoch;
	d.changes = "<changes/>";
	d.storage = (char *[]){"/srv/vms"};
	d.n_storage = 1;
	ev.body_case = HV__EVENT__BODY_VM_DEFINITION;
	ev.vm_definition = &d;
	step(w, &ev, 1);
	host2_has_storage(false);
	verdict(0, "file /srv/vms/web1.img does not exist");
	cr_assert(web1_on_host2() == FITNESS_UNCHECKED && n_sent == 1);
	host2_has_storage(true);
	cr_assert(n_sent == 2 && n_events == 0);
}

Test(fitness_mirror, many_verdicts_share_an_event)
{
	w->twin = false;
	for (int i = 0; i < 599; i++) {
		_cleanup_free_ char *name = hv_xasprintf("vm%d", i);

		vm_add(w, name, 1, 0, false);
	}
	run_for(HV_US_PER_S);
	cr_assert_eq(n_sent, 600);
	for (size_t i = 0; i < n_sent; i++)
		verdict(i, NO_BRIDGE);
	cr_assert(web1_on_host2() == FITNESS_UNFIT && n_events == 3);
}

Test(fitness_mirror, nothing_is_proposed_while_the_gate_is_closed)
{
	world_free(w);
	w = world_of_level(2, 6);
	running_vm(w, "web1", 1);
	run_for(HV_US_PER_S);
	cr_assert_eq(n_sent + n_events, 0);
}

static enum fitness fitness_with(char *hook, char *lock)
{
	Hv__HostSetup said = HV__HOST_SETUP__INIT;

	said.hook = hook;
	said.disk_lock_text = lock;
	host_reports_setup(w, 2, &said);
	run_for(HV_US_PER_S);
	return fitness_of(w->c, vm(w, "web1"), node(w, 2), NULL);
}

Test(fitness_mirror, a_host_that_starts_nothing_is_unfit)
{
	run_for(HV_US_PER_S);
	verdict(0, "");
	cr_assert_eq(fitness_with("AppArmor, so no VM can be started here", ""), FITNESS_UNFIT);
	cr_assert_eq(fitness_with("no hook", "restart libvirtd"), FITNESS_FIT);
	cr_assert_eq(fitness_with("", "nothing can be started here"), FITNESS_UNFIT);
}

Test(fitness_mirror, new_models_of_devices_are_recorded_and_checked_again)
{
	run_for(HV_US_PER_S);
	models = "usb/1:4=046d:c52b:00";
	verdict(0, "");
	cr_assert(web1_on_host2() == FITNESS_UNCHECKED && n_sent == 2);
	cr_assert_str_eq(vm(w, "web1")->fitness.devices, models);
	verdict(1, "");
	cr_assert(web1_on_host2() == FITNESS_FIT && n_events == 2);
}
