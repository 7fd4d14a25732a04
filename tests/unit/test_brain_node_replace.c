/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A new machine takes the place of host3: the proof, and what passes on. */
#include "tests/unit/node_list_world.h"

#include "resource/controller/fence/fence_trust.h"
#include "resource/state/device.h"
#include "tests/unit/brain_devices.h"
#include "tests/unit/brain_zones.h"

enum how { KEEP_DEVICES, DROP_DEVICES, DRY_RUN };

/* The new machine has host3's address. */
static void replace_host3(struct world *w, const char *name, enum how how)
{
	Hv__NodeJoin m = HV__NODE_JOIN__INIT;

	m.replaces = (char *)"host3";
	m.keep_devices = how == KEEP_DEVICES;
	m.dry_run = how == DRY_RUN;
	join_with(w, &(struct joiner){"t1", "secret", name, "10.0.0.3", "key"}, m);
}

static void add_outlet(struct world *w)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__FenceAdd m = fence_device("pdu", 2);
	Hv__KeyValue plug = HV__KEY_VALUE__INIT, *options[] = {&plug};

	plug.key = (char *)"plug";
	plug.value = m.node = (char *)"host3";
	m.agent = (char *)"fence_apc";
	m.options = options;
	m.n_options = 1;
	cmd.body_case = HV__COMMAND__BODY_FENCE_ADD;
	cmd.fence_add = &m;
	command(w, &cmd);
	device_says(w, HV__POWER__POWER_ON);
}

/* host3 has a BMC and an outlet, and web1 may run only there. */
static struct world *host3_is_dead(void)
{
	struct world *w = world_with_web1(3, 3);

	add_outlet(w);
	name_device(w, "gpu", "0000:65:00");
	rule_add(w, "pin", HV__RULE_KIND__RULE_NODES, "web1", "host3", true);
	view(w, "12", "", false);
	fence_result(w, 3, HV_OK);
	all_succeed(w);
	token(w, "t1", "secret", 3600);
	return w;
}

static void replace_until_listed(struct world *w, const char *name, enum how how)
{
	replace_host3(w, name, how);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	replace_host3(w, name, how);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	assert_phase(w, UNLISTING);
	list_spreads(w, 2);
	replace_host3(w, name, how);
	list_spreads(w, 2);
	assert_phase(w, LISTED);
}

static void comes_online(struct world *w, const char *members, hv_node_id id)
{
	view(w, members, "", false);
	report(w, id, "");
	list_spreads(w, 3);
	assert_phase(w, NONE);
}

Test(brain_node_replace, the_old_node_must_be_proven_off)
{
	struct world *w = world_new(3);

	token(w, "t1", "secret", 3600);
	replace_host3(w, "host3", KEEP_DEVICES);
	assert_refused(w, HV_REFUSED, "is running");
	view(w, "12", "", false);
	assert_node(w, 3, NODE_OFFLINE); /* without VMs it was not fenced */
	replace_host3(w, "host3", KEEP_DEVICES);
	assert_refused(w, HV_REFUSED, "not proven off");
	fence_confirm(w, "host3");
	replace_host3(w, "host3", DRY_RUN);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert(node(w, 3)->listed && !cluster_host_list(w->c)->tokens[0].key);
	world_free(w);
}

Test(brain_node_replace, rules_and_outlets_pass_on_to_a_new_id)
{
	struct world *w = host3_is_dead();

	replace_until_listed(w, "host3", KEEP_DEVICES);
	comes_online(w, "124", 4);
	cr_assert_null(cluster_node(w->c, 3));
	cr_assert_str_eq(node(w, 4)->name, "host3");
	assert_vm(w, "web1", VM_STARTING, 4);
	cr_assert_eq(node(w, 4)->n_devices, 1);
	cr_assert_str_eq(node(w, 4)->devices[0]->name, "pdu");
	cr_assert_not(fence_trusts_any(node(w, 4)));
	while (running(w, OP_FENCE_TEST, 0))
		device_says(w, HV__POWER__POWER_ON);
	cr_assert(fence_trusts_any(node(w, 4)));
	world_free(w);
}

Test(brain_node_replace, drained_vms_return_to_the_new_machine)
{
	struct world *w = world_with_web1(3, 3);

	add_outlet(w);
	node_drain(w, "host3");
	all_succeed(w);
	view(w, "12", "", false);
	fence_confirm(w, "host3");
	token(w, "t1", "secret", 3600);
	replace_until_listed(w, "spare", DROP_DEVICES);
	comes_online(w, "124", 4);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 4);
	cr_assert_eq(node(w, 4)->n_devices, 0);
	world_free(w);
}

static struct world *replacement_has_failed(void)
{
	struct world *w = host3_is_dead();

	replace_until_listed(w, "spare", KEEP_DEVICES);
	tick(w, 601000);
	list_spreads(w, 2);
	assert_phase(w, NONE);
	return w;
}

Test(brain_node_replace, the_same_command_goes_on_after_a_failure)
{
	struct world *w = replacement_has_failed();

	replace_host3(w, "spare", KEEP_DEVICES);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	list_spreads(w, 2);
	comes_online(w, "125", 5);
	cr_assert_eq(cluster_node_count(w->c), 3);
	assert_vm(w, "web1", VM_STARTING, 5);
	cr_assert_str_eq(node(w, 5)->devices[0]->options[0].value, "spare");
	world_free(w);
}

Test(brain_node_replace, a_failed_replacement_can_be_forgotten)
{
	struct world *w = replacement_has_failed();

	rule_remove(w, "pin");
	cr_assert(*named_device_addresses(cluster_device(w->c, "gpu"), "spare"));
	node_remove(w, "spare");
	cr_assert_eq(cluster_device(w->c, "gpu")->n_places, 2);
	cr_assert_eq(cluster_node_count(w->c), 2);
	world_free(w);
}

Test(brain_node_replace, a_host_that_is_only_removed_takes_its_units_along)
{
	struct world *w = host3_is_dead();

	name_device_on(w, "idle", "0000:66:00", "host3");
	name_device_on(w, "used", "0000:67:00", "host3");
	vm_set(w, "web1", "devices", "used");
	rule_remove(w, "pin");
	node_remove(w, "host3");
	list_spreads(w, 2);
	cr_assert_str_empty(named_device_addresses(cluster_device(w->c, "gpu"), "host3"));
	cr_assert(!cluster_device(w->c, "idle") && cluster_device(w->c, "used"));
	world_free(w);
}

Test(brain_node_replace, the_new_machine_is_in_the_zone_of_the_old_one)
{
	struct world *w = host3_is_dead();

	set_zone(w, "host3", "b");
	replace_until_listed(w, "spare", KEEP_DEVICES);
	cr_assert_str_eq(node(w, 4)->zone ? node(w, 4)->zone : "", "b");
	world_free(w);
}
