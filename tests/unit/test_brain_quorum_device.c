/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A quorum device is added and removed: the order of steps, what undoes them, and watchdogs. */
#include "tests/unit/node_list_world.h"

#define CHANGED BASE "# changed\n"

/* `witness` "": remove. Returns the operation that the command waits for. */
static hv_op_id change_device(struct world *w, const char *witness)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__QuorumDevice m = HV__QUORUM_DEVICE__INIT;
	struct ring_text ring;

	m.witness = (char *)witness;
	m.source = (char *)"host1";
	m.ring = present(w, &ring);
	m.rest = (char *)CHANGED;
	cmd.body_case = HV__COMMAND__BODY_QUORUM_DEVICE;
	cmd.quorum_device = &m;
	command(w, &cmd);
	return cluster_host_list(w->c)->request;
}

static void both_hosts_succeed(struct world *w)
{
	for (hv_node_id id = 1; id <= 2; id++) {
		cr_assert_eq(running_count(w, OP_RING_FILE), 0);
		cr_assert_eq(running_count(w, OP_RING_DEVICE), 1);
		cr_assert_eq(running(w, OP_RING_DEVICE, 0)->node, id);
		done(w, OP_RING_DEVICE, HV_OK, "");
	}
}

static void watchdog_says(struct world *w, hv_node_id id, bool device)
{
	Hv__NodeWatchdog m = HV__NODE_WATCHDOG__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	m.node = id;
	m.incarnation_seen = node(w, id)->incarnation;
	m.generation = cluster_watchdog_generation(w->c);
	m.watchdog_ms = 5000;
	m.lease_ms = 2000;
	m.device_ms = device ? 6500 : 0;
	m.both_go_on = !device;
	ev.body_case = HV__EVENT__BODY_NODE_WATCHDOG;
	ev.node_watchdog = &m;
	step(w, &ev, id);
}

static struct world *pair_with_device(void)
{
	struct world *w = world_new(2);

	change_device(w, "witness");
	both_hosts_succeed(w);
	list_spreads(w, 2);
	both_hosts_succeed(w);
	assert_phase(w, NONE);
	return w;
}

static void assert_undone(struct world *w, hv_op_id request, bool device, const char *why)
{
	assert_phase(w, NONE);
	cr_assert_eq(op(w, request)->rc, HV_REFUSED);
	cr_assert(strstr(op(w, request)->text, why), "%s", op(w, request)->text);
	cr_assert_eq(cluster_host_list(w->c)->device, device);
	cr_assert_str_eq(cluster_host_list(w->c)->base, BASE);
}

Test(brain_quorum_device, clients_start_when_every_watchdog_deadline_includes_the_device)
{
	struct world *w = world_new(2);

	watchdog_says(w, 2, false);
	change_device(w, "witness");
	cr_assert(list_two_node(w->c));
	both_hosts_succeed(w);
	cr_assert_not(list_two_node(w->c));
	cr_assert_str_eq(cluster_host_list(w->c)->base, CHANGED);
	list_spreads(w, 2);
	assert_phase(w, CONFIGURING);
	watchdog_says(w, 2, true);
	both_hosts_succeed(w);
	assert_phase(w, NONE);
	cr_assert(cluster_watchdog_proves(w->c, node(w, 2)) && !list_distrusts_time(w->c));
	world_free(w);
}

Test(brain_quorum_device, a_watchdog_is_no_proof_while_the_hosts_may_have_different_files)
{
	for (int add = 0; add < 2; add++) {
		struct world *w = add ? world_new(2) : pair_with_device();

		fence_remove(w, "host2", "bmc");
		running_vm(w, "web1", 2);
		change_device(w, add ? "witness" : "");
		both_hosts_succeed(w);
		watchdog_says(w, 2, true);
		view(w, "1", "", true);
		tick(w, 60000);
		assert_node(w, 2, NODE_LOST);
		cr_assert_eq(running_count(w, OP_FENCE), 0);
		world_free(w);
	}
}

Test(brain_quorum_device, a_removal_ends_when_every_watchdog_is_known_to_be_no_proof)
{
	struct world *w = pair_with_device();

	watchdog_says(w, 2, true);
	change_device(w, "");
	both_hosts_succeed(w);
	list_spreads(w, 2);
	assert_phase(w, UNCONFIGURING);
	watchdog_says(w, 2, false);
	assert_phase(w, NONE);
	cr_assert(list_two_node(w->c));
	world_free(w);
}

Test(brain_quorum_device, an_unreachable_witness_changes_no_file)
{
	struct world *w = world_new(2);
	hv_op_id request = change_device(w, "witness");

	done(w, OP_RING_DEVICE, HV_OK, "");
	done(w, OP_RING_DEVICE, HV_FAILED, "no route");
	both_hosts_succeed(w);
	assert_undone(w, request, false, "on host2: no route");
	cr_assert_eq(cluster_host_list(w->c)->version, 0);
	world_free(w);
}

Test(brain_quorum_device, a_refused_reload_is_undone)
{
	struct world *w = world_new(2);
	hv_op_id request = change_device(w, "witness");

	both_hosts_succeed(w);
	done(w, OP_RING_FILE, HV_OK, "");
	done(w, OP_RING_FILE, HV_OK, "");
	done(w, OP_RING_RELOAD, HV_FAILED, "parse error");
	list_spreads(w, 2);
	assert_undone(w, request, false, "parse error");
	world_free(w);
}

Test(brain_quorum_device, a_missing_vote_is_undone_despite_a_second_failure)
{
	struct world *w = world_new(2);
	hv_op_id request = change_device(w, "witness");

	both_hosts_succeed(w);
	list_spreads(w, 2);
	done(w, OP_RING_DEVICE, HV_FAILED, "no vote");
	done(w, OP_RING_DEVICE, HV_FAILED, "cannot stop");
	done(w, OP_RING_DEVICE, HV_OK, "");
	list_spreads(w, 2);
	assert_undone(w, request, false, "no vote");
	world_free(w);
}

Test(brain_quorum_device, the_device_stays_when_a_host_is_lost_during_its_removal)
{
	struct world *w = pair_with_device();
	hv_op_id request = change_device(w, "");

	view(w, "1", "", true);
	fence_confirm(w, "host2");
	assert_phase(w, CONNECTING);
	done(w, OP_RING_DEVICE, HV_OK, "");
	assert_undone(w, request, true, "host2 is no longer online");
	world_free(w);
}

Test(brain_quorum_device, no_join_and_no_removal_while_quorum_depends_on_the_device)
{
	struct world *w = pair_with_device();

	view(w, "1", "", true);
	fence_confirm(w, "host2");
	change_device(w, "");
	cr_assert_eq(w->rc, HV_TRY_AGAIN);
	join(w, "host3");
	cr_assert_neq(w->rc, HV_OK);
	assert_phase(w, NONE);
	world_free(w);
}

Test(brain_quorum_device, a_join_ends_with_the_clients_also_when_the_witness_is_down)
{
	struct world *w = pair_with_device();

	join(w, "host3");
	list_spreads(w, 2);
	view(w, "123", "", false);
	report(w, 3, "");
	list_spreads(w, 3);
	for (int host = 0; host < 3; host++) {
		assert_phase(w, VOTING);
		done(w, OP_RING_DEVICE, HV_FAILED, "no vote");
	}
	assert_phase(w, NONE);
	cr_assert(node(w, 3)->votes && cluster_host_list(w->c)->device);
	world_free(w);
}

static void assert_answer(struct world *w, const char *witness, enum hv_rc rc)
{
	change_device(w, witness);
	cr_assert_eq(w->rc, rc, "%s", w->text);
	world_free(w);
}

Test(brain_quorum_device, refusals)
{
	struct world *busy = world_new(2), *former = world_of_level(2, 2);

	join(busy, "host3");
	assert_answer(busy, "witness", HV_BUSY);
	assert_answer(world_new(3), "witness", HV_REFUSED);
	assert_answer(world_new(2), "", HV_NOT_FOUND);
	assert_answer(pair_with_device(), "witness", HV_EXISTS);
	cr_assert_eq(change_device(former, "witness"), 0);
	world_free(former);
}
