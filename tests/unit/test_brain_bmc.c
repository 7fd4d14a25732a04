/* SPDX-License-Identifier: GPL-2.0-or-later */
/* BMCs say in whose machine they are. */
#include "resource/controller/fence/fence_machine.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/forecast/what_if.h"
#include "resource/state/level.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

#define UUID_1 "03000200-0400-0500-0006-000700080001"
#define UUID_2 "03000200-0400-0500-0006-000700080002"

static void machine_of(struct world *w, hv_node_id id, const char *uuid)
{
	Hv__HostHealth h = HV__HOST_HEALTH__INIT;
	Hv__HostSetup setup = HV__HOST_SETUP__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	setup.host_uuid = (char *)uuid;
	h.node = id;
	h.hypervisor_ok = true;
	h.setup = &setup;
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &h;
	step(w, &ev, id);
}

/* Two hosts; host1's device is asked, and says that it is in this machine. */
static void asked(struct world *w, const char *uuid)
{
	machine_of(w, 1, UUID_1);
	machine_of(w, 2, UUID_2);
	fence_test(w, "host1", "bmc");
	w->machine = uuid;
	device_says(w, HV__POWER__POWER_ON);
}

Test(brain_bmc, a_device_in_another_hosts_machine_is_no_proof)
{
	struct world *w = world_new(2);

	asked(w, UUID_2);
	cr_assert_not(fence_trusts_any(node(w, 1)));
	cr_assert_eq(node(w, 1)->devices[0]->other, 2);
	cr_assert(strstr(node(w, 1)->devices[0]->test_text, "machine of host2"), "%s",
		  node(w, 1)->devices[0]->test_text);

	w->machine = UUID_1; /* its address was corrected */
	fence_test(w, "host1", "bmc");
	device_says(w, HV__POWER__POWER_ON);
	cr_assert(fence_trusts_any(node(w, 1)));
	world_free(w);
}

Test(brain_bmc, a_device_that_names_no_host_of_the_cluster_counts)
{
	static const char *const said[] = {UUID_1, "", "ffffffff-ffff-ffff-ffff-ffffffffffff",
					   "0123", "no uuid"};

	for (size_t i = 0; i < ARRAY_SIZE(said); i++) {
		struct world *w = world_new(2);

		asked(w, said[i]);
		cr_expect(fence_trusts_any(node(w, 1)), "'%s'", said[i]);
		world_free(w);
	}
}

Test(brain_bmc, every_order_of_the_bytes_is_known)
{
	static const char *const orders[] = {
	    "03000200-0400-0500-0006-000700080002", "00020003-0004-0005-0006-000700080002",
	    "02000800070006000005000400020003", "02000800070006000500040003000200"};
	struct world *w = world_new(2);

	machine_of(w, 1, UUID_1);
	machine_of(w, 2, UUID_2);
	for (size_t i = 0; i < ARRAY_SIZE(orders); i++)
		cr_expect_eq(fence_machine_other(w->c, node(w, 1), orders[i]), 2, "%s", orders[i]);
	world_free(w);
}

Test(brain_bmc, machines_with_one_uuid_say_nothing)
{
	struct world *w = world_new(2);

	asked(w, UUID_2);
	machine_of(w, 1, UUID_2);
	fence_test(w, "host1", "bmc");
	device_says(w, HV__POWER__POWER_ON);
	cr_assert(fence_trusts_any(node(w, 1)));
	world_free(w);
}

Test(brain_bmc, while_a_former_release_takes_part_the_machine_does_not_matter)
{
	struct world *w = world_of_level(2, gate_level(GATE_FENCE_MACHINE) - 1);

	asked(w, UUID_2);
	cr_assert(fence_trusts_any(node(w, 1)));
	world_free(w);
}

/* ---- several hosts at once */

static const char *board(hv_node_id id)
{
	static char uuid[HV_UUID_LEN + 1];

	snprintf(uuid, sizeof(uuid), "7c1e52a9-40d3-4b86-9f27-5be0c8d361%02x", (uint8_t)id);
	return uuid;
}

/* Each of the last `busy` hosts runs a VM of its name, and its BMC has told its UUID. */
static struct world *rack(unsigned hosts, unsigned busy, uint32_t level)
{
	struct world *w = world_of_level(hosts, level);

	for (hv_node_id id = 1; id <= hosts; id++)
		machine_of(w, id, board(id));
	for (hv_node_id id = hosts - busy + 1; id <= hosts; id++)
		running_vm(w, node(w, id)->name, id);
	for (hv_node_id id = hosts - busy + 1; id <= hosts; id++) {
		fence_test(w, node(w, id)->name, "bmc");
		w->machine = board(id);
		device_says(w, HV__POWER__POWER_ON);
	}
	w->machine = NULL;
	return w;
}

/* Is the host proven off afterwards? */
static bool found_off(struct world *w, hv_node_id id, const char *uuid)
{
	w->power = HV__POWER__POWER_OFF;
	w->machine = uuid;
	fence_result(w, id, HV_OK);
	w->power = HV__POWER__POWER_UNKNOWN;
	w->machine = NULL;
	return node(w, id)->state == NODE_OFFLINE;
}

static void lose_5_then_4(struct world *w)
{
	view(w, "1234", "", false);
	cr_assert(found_off(w, 5, NULL));
	view(w, "123", "", false);
}

Test(brain_bmc, one_of_16_and_then_five_more_fail_over_as_forecast)
{
	struct world *w = rack(16, 6, HV_LEVEL);
	const hv_node_id five[] = {11, 12, 13, 14, 15};
	struct what_if *forecast;
	struct image *state;

	view(w, "123456789abcdef", "", false);
	cr_assert(found_off(w, 16, board(16)));
	result(w, "host16", HV_OK, RUNNING);
	state = brain_encode(w->c);
	forecast = what_if_ask(state, &(struct what_if_question){.lose = five, .n_lose = 5});
	view(w, "123456789a", "", false);
	for (size_t i = 0; i < 5; i++)
		cr_assert(found_off(w, five[i], board(five[i])), "host%u", five[i]);
	cr_assert_eq(running_count(w, OP_FENCE), 0, "no host is switched on");
	cr_assert_eq(forecast->n_vms, 5);
	for (size_t i = 0; i < 5; i++) {
		cr_assert_eq(forecast->vms[i].change, WHAT_IF_STARTED);
		assert_vm(w, forecast->vms[i].name, VM_STARTING, forecast->vms[i].to);
	}
	what_if_free(forecast);
	image_unref(state);
	world_free(w);
}

Test(brain_bmc, six_of_16_that_vanish_during_each_others_fences_are_all_proven)
{
	struct world *w = rack(16, 6, HV_LEVEL);
	char members[] = "123456789abcdefg";

	for (size_t left = 15; left >= 10; left--) {
		members[left] = '\0';
		view(w, members, "", false);
	}
	for (hv_node_id id = 11; id <= 16; id++)
		cr_assert(found_off(w, id, board(id)), "host%u", id);
	world_free(w);
}

Test(brain_bmc, only_a_unique_uuid_of_this_fence_spares_the_test)
{
#define AMI "00020003-0004-0005-0006-000700080009"
#define SPARSE "00000000-0000-0000-0000-000000000001"
	static const struct {
		const char *own, *of_host1, *told;
		uint32_t level;
		bool proves;
	} cases[] = {
	    {UUID_2, UUID_1, UUID_2, 19, true},	 {UUID_2, UUID_1, UUID_2, 18, false},
	    {UUID_2, UUID_1, "", 19, false},	 {UUID_2, UUID_1, AMI, 19, false},
	    {UUID_2, UUID_2, UUID_2, 19, false}, {UUID_2, "", UUID_2, 19, false},
	    {"", UUID_1, "", 19, false},	 {AMI, UUID_1, AMI, 19, false},
	    {SPARSE, UUID_1, SPARSE, 19, false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world *w = rack(5, 2, cases[i].level);

		machine_of(w, 1, cases[i].of_host1);
		machine_of(w, 4, cases[i].own);
		fence_test(w, "host4", "bmc");
		w->machine = cases[i].own;
		device_says(w, HV__POWER__POWER_ON);
		lose_5_then_4(w);
		cr_expect_eq(found_off(w, 4, cases[i].told), cases[i].proves, "case %zu", i);
		cr_expect_eq(running_count(w, OP_FENCE), !cases[i].proves, "case %zu", i);
		world_free(w);
	}
}

Test(brain_bmc, an_absent_host_whose_libvirt_has_its_own_uuid_may_be_a_twin)
{
	struct world *w = rack(5, 2, HV_LEVEL);

	machine_of(w, 5, board(4));
	fence_test(w, "host5", "bmc");
	w->machine = board(4);
	device_says(w, HV__POWER__POWER_ON);
	machine_of(w, 5, UUID_1); /* as `check` advises */
	lose_5_then_4(w);
	cr_assert_not(found_off(w, 4, board(4)));
	world_free(w);
}

Test(brain_bmc, a_machine_outside_the_cluster_that_is_off_proves_nothing)
{
	for (int placeholder = 0; placeholder < 2; placeholder++) {
		struct world *w = rack(3, 1, HV_LEVEL);

		view(w, "12", "", false);
		cr_expect_eq(found_off(w, 3, placeholder ? SPARSE : board(9)), placeholder);
		world_free(w);
	}
}

Test(brain_bmc, each_device_of_a_level_must_tell_the_uuid)
{
	for (unsigned tells = 0; tells < 4; tells++) {
		struct world *w = rack(5, 2, HV_LEVEL);

		fence_add(w, "host4", "second", 1);
		lose_5_then_4(w);
		cr_assert_not(found_off(w, 4, tells & 1 ? board(4) : NULL));
		cr_expect_eq(found_off(w, 4, tells & 2 ? board(4) : NULL), tells == 3);
		world_free(w);
	}
}

Test(brain_bmc, a_fence_that_names_another_host_proves_nothing)
{
	struct world *w = rack(3, 1, HV_LEVEL);

	view(w, "12", "", false);
	cr_assert_not(found_off(w, 3, board(2)));
	cr_assert_not(fence_trusts_any(node(w, 3)));
	world_free(w);
}

Test(brain_bmc, no_uuid_proves_a_host_off_that_is_still_in_the_ring)
{
	struct world *w = rack(3, 1, HV_LEVEL);

	node_fence(w, "host3");
	cr_assert_not(found_off(w, 3, board(3)));
	world_free(w);
}
