/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `host power on`. */
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

static enum hv_rc power_on(struct world *w, const char *name)
{
	Hv__NodePowerOn on = HV__NODE_POWER_ON__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	on.node = (char *)name;
	cmd.body_case = HV__COMMAND__BODY_NODE_POWER_ON;
	cmd.node_power_on = &on;
	command(w, &cmd);
	return w->rc;
}

static void agent_ends(struct world *w, const char *device, enum hv_rc rc)
{
	const struct operation *o = running(w, OP_FENCE, 0);

	cr_assert(o && (o->flags & OP_F_POWER_ON));
	cr_assert_str_eq(o->device, device);
	result_of(w, o, rc, UNKNOWN, "no answer");
}

static void fence_host3(struct world *w)
{
	view(w, "12", "", false);
	fence_result(w, 3, HV_OK);
	assert_node(w, 3, NODE_OFFLINE);
}

Test(brain_power_on, only_a_host_whose_fencing_has_ended_is_switched_on)
{
	struct world *w = world_with_web1(3, 3);

	cr_assert_eq(power_on(w, "host9"), HV_NOT_FOUND);
	cr_assert(power_on(w, "host3") == HV_OK && !w->op && w->no_change, "it runs");
	view(w, "12", "", false);
	cr_assert_eq(power_on(w, "host3"), HV_REFUSED);
	fence_result(w, 3, HV_AGENT_FAILED);
	cr_assert_eq(power_on(w, "host3"), HV_REFUSED, "between two tries");
	tick_due(w);
	fence_confirm(w, "host3");
	cr_assert_eq(power_on(w, "host3"), HV_REFUSED, "the cancelled agent may still run");
	result_of(w, running(w, OP_FENCE, 0), HV_CANCELLED, UNKNOWN, "");
	cr_assert_eq(power_on(w, "host3"), HV_OK);
	cr_assert_eq(power_on(w, "host3"), HV_OK);
	cr_assert_eq(running_count(w, OP_FENCE), 1);
	agent_ends(w, "bmc", HV_AGENT_FAILED);
	cr_assert_eq(op(w, w->op)->rc, HV_AGENT_FAILED);
	world_free(w);
}

Test(brain_power_on, outlets_come_before_the_bmc_and_storage_is_not_unfenced)
{
	struct world *w = world_with_web1(3, 3);
	Hv__FenceAdd san = fence_device("san", 3);

	w->twin = true;
	fence_add(w, "host3", "pdu", 2);
	fence_host3(w);
	san.unfence = true;
	fence_add_with(w, "host3", san);
	cr_assert_eq(power_on(w, "host3"), HV_OK);
	agent_ends(w, "pdu", HV_TIMEOUT);
	agent_ends(w, "bmc", HV_OK);
	cr_assert_eq(op(w, w->op)->state, OP_DONE);
	cr_assert_str_eq(op(w, w->op)->text, "warning: device pdu: no answer");
	world_free(w);
}

Test(brain_power_on, new_fencing_cancels_it_and_waits_for_its_agent)
{
	struct world *w = world_with_web1(3, 3);

	set(w, "fence_window_s", "0");
	fence_add(w, "host3", "pdu", 2);
	fence_host3(w);
	power_on(w, "host3");
	rebooted(w, 3);
	view(w, "123", "", false);
	report(w, 3, "");
	node_fence(w, "host3");
	cr_assert(running_count(w, OP_FENCE) == 1 && running(w, OP_FENCE, 0)->cancel);
	agent_ends(w, "pdu", HV_OK);
	assert_node(w, 3, NODE_FENCING);
	cr_assert_eq(running_count(w, OP_FENCE), 1);
	world_free(w);
}

Test(brain_power_on, a_host_whose_vms_wait_for_it_is_switched_on)
{
	struct world *w = world_with_web1(3, 3);

	set(w, "node_shutdown", "freeze");
	node_shutdown(w, "host3", false);
	all_succeed(w);
	view(w, "12", "", false);
	cr_assert_eq(power_on(w, "host3"), HV_OK, "%s", w->text);
	agent_ends(w, "bmc", HV_OK);
	cr_assert_eq(op(w, w->op)->state, OP_DONE);
	world_free(w);
}

Test(brain_power_on, it_needs_level_19)
{
	struct world *w = world_of_level(3, 18);

	running_vm(w, "web1", 3);
	fence_host3(w);
	cr_assert_neq(power_on(w, "host3"), HV_OK);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	world_free(w);
}
