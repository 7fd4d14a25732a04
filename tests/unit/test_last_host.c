/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The last of two hosts: which proofs give it the note, and what its log does with that. */
#include "clusterd/fence/lease/last_host.h"
#include "tests/unit/brain_world.h"
#include "tests/unit/rack.h"

#include <criterion/criterion.h>

/* ---- the log */

static struct rack r;

static const struct rl_status *status(hv_node_id id)
{
	return rl_status(rack_node(&r, id)->log);
}

static void cleanup(void)
{
	rack_done(&r);
}

static void lead_alone(void)
{
	rl_lead_alone(rack_node(&r, 1)->log, 2);
	rack_node(&r, 1)->note = status(1)->alone;
}

static void lose_node_2(void)
{
	rack_init(&r, 2);
	r.two_node = true;
	rack_view(&r, 1, 2, 0);
	rack_settle(&r);
	rack_crash(&r, 2);
	rack_view(&r, 1, 0);
	rack_settle(&r);
}

static void last_of_two(void)
{
	lose_node_2();
	cr_assert_eq(rack_fenced(&r, 1, 2), HV_OK);
	rack_settle(&r);
	lead_alone();
	cr_assert(status(1)->leads_alone);
}

static void restart(void)
{
	rack_crash(&r, 1);
	rack_boot(&r, 1);
	rack_view(&r, 1, 0);
	rack_pass(&r, 3000000);
}

static bool decides(void)
{
	bool taken = rack_propose(&r, 1, "a") == HV_OK;

	rack_settle(&r);
	return taken && !status(1)->pending;
}

TestSuite(last_node, .fini = cleanup);

Test(last_node, decides_after_each_restart_without_another_proof)
{
	last_of_two();
	for (int i = 0; i < 3; i++) {
		restart();
		cr_assert(decides());
	}
	rack_boot(&r, 2);
	rack_view(&r, 1, 2, 0);
	rack_settle(&r);
	cr_assert_str_eq(rack_node(&r, 2)->text, "a a a ");
	cr_assert_eq(status(1)->alone.epoch, 0);
}

/* As after a restart of corosync with wait_for_all, or without the witness's vote. */
Test(last_node, needs_no_votes)
{
	last_of_two();
	rack_votes(&r, false);
	rack_pass(&r, 1000000);
	cr_assert(decides());
	rack_view_without_votes(&r, 1, 0);
	rack_votes(&r, false);
	rack_pass(&r, 1000000);
	cr_assert(decides());
}

Test(last_node, notices_that_its_corosync_hangs_and_goes_on_afterwards)
{
	last_of_two();
	for (int i = 0; i < 30; i++) {
		r.now_us += 100000;
		rack_input(&r, 1, &(struct rl_input){.kind = RL_IN_TICK});
	}
	cr_assert_eq(status(1)->phase, RL_HELLO);
	cr_assert(status(1)->leads_alone);
	rack_pass(&r, 3000000);
	cr_assert(decides());
}

Test(last_node, two_nodes_without_votes_do_nothing)
{
	last_of_two();
	rack_boot(&r, 2);
	rack_view_without_votes(&r, 1, 2, 0);
	rack_votes(&r, false);
	rack_pass(&r, 1000000);
	cr_assert_eq(status(1)->phase, RL_NO_QUORUM);
}

/* The peer may get the view of a reunion that this node never sees. */
Test(last_node, a_reunion_ends_it_before_the_peer_can_lead)
{
	for (unsigned steps = 0; steps < 16; steps++) {
		bool promised;

		if (steps)
			rack_done(&r);
		last_of_two();
		rack_boot(&r, 2);
		rack_view(&r, 1, 2, 0);
		rack_steps(&r, steps);
		promised = status(1)->n_members == 2;
		cr_assert_eq(rack_node(&r, 1)->note.epoch == 0, promised, "after %u steps", steps);
		cr_assert(promised || !status(2)->caught_up);
		rack_view(&r, 1, 0);
		rack_pass(&r, 1000000);
		cr_assert_eq(decides(), !promised, "after %u steps", steps);
	}
}

Test(last_node, a_promise_leaves_the_peer_unseen_until_the_view_is_stored)
{
	last_of_two();
	cr_assert_not(status(1)->peer_unseen);
	rack_boot(&r, 2);
	rack_view(&r, 1, 2, 0);
	while (status(1)->n_members != 2)
		rack_steps(&r, 1);
	rack_view(&r, 1, 0);
	rack_settle(&r);
	cr_assert(status(1)->peer_unseen);
	rack_view(&r, 1, 2, 0);
	rack_settle(&r);
	cr_assert_not(status(1)->peer_unseen);
}

Test(last_node, not_behind_the_barrier)
{
	lose_node_2();
	lead_alone();
	cr_assert_eq(status(1)->alone.epoch, 0);
}

Test(last_node, not_after_a_boot)
{
	last_of_two();
	rack_node(&r, 1)->note = (struct rl_alone){0};
	restart();
	cr_assert_eq(status(1)->phase, RL_HELLO);
}

/* The peer still cannot lead, so the guests need not be reset. */
Test(last_node, a_store_without_the_epoch_of_the_note_does_not_lead)
{
	struct rack_node *node = rack_node(&r, 1);

	last_of_two();
	while (node->disk[node->n_disk - 1].entry.epoch.number >= node->note.epoch)
		free(node->disk[--node->n_disk].data);
	restart();
	cr_assert(status(1)->phase == RL_HELLO && status(1)->alone.epoch);
	node->damaged = true;
	restart();
	cr_assert(status(1)->phase == RL_HELLO && status(1)->alone.epoch);
}

Test(last_node, a_note_that_a_former_release_has_not_ended_is_void)
{
	struct rl_alone left;

	last_of_two();
	left = rack_node(&r, 1)->note;
	rack_boot(&r, 2);
	rack_view(&r, 1, 2, 0);
	rack_settle(&r);
	rack_node(&r, 1)->note = left;
	restart();
	cr_assert(status(1)->phase == RL_HELLO && !status(1)->alone.epoch);
	cr_assert_eq(last_host_found(&left, &(struct lease_orders){0}).epoch, 0);
}

Test(last_node, a_list_in_which_others_are_a_majority_ends_it)
{
	const struct rl_node_cfg nodes[] = {{1, 1}, {2, 1}, {3, 1}};

	last_of_two();
	rack_votes(&r, false);
	rack_input(&r, 1, &(struct rl_input){.kind = RL_IN_NODES, .nodes = nodes, .n_nodes = 3});
	cr_assert(status(1)->phase == RL_NO_QUORUM && !status(1)->alone.epoch);
}

Test(last_node, feeding_without_end_stops_before_the_promise_is_written)
{
	struct lease_orders orders = {.unrivalled = true};
	const struct binding binding = {0};

	last_of_two();
	cr_assert_not(last_host_write(status(1), &binding, &orders));
	rack_boot(&r, 2);
	rack_view(&r, 1, 2, 0);
	while (status(1)->n_members != 2)
		rack_steps(&r, 1);
	cr_assert(last_host_write(status(1), &binding, &orders) && !orders.unrivalled);
}

/* ---- the proof */

static enum last_host verdict(struct world *w, bool peer_unseen)
{
	const struct rl_status s = {
	    .n_members = 1, .members = {1}, .minority = true, .peer_unseen = peer_unseen};
	hv_node_id peer = 0;
	enum last_host is = last_host_judge(w->c, &s, &peer);

	cr_assert(is != LAST_HOST_SURE || peer == 2);
	return is;
}

static struct world *with_scsi(uint32_t level)
{
	struct world *w = world_with_web1(2, 2);
	Hv__FenceAdd scsi = fence_device("san", level);

	scsi.agent = "fence_scsi";
	fence_add_with(w, "host2", scsi);
	return w;
}

Test(last_host, a_bmc_a_watchdog_or_an_administrator_ends_the_peers_boot)
{
	for (int way = 0; way < 3; way++) {
		struct world *w = with_scsi(2);

		watchdog(w, 2, true);
		view(w, "1", "", true);
		cr_assert_eq(verdict(w, true), LAST_HOST_NOT);
		for (int failed = 0; way == 1 && failed < 2; failed++)
			fence_result(w, 2, HV_FAILED);
		if (way == 2)
			fence_confirm(w, "host2");
		else
			fence_result(w, 2, HV_OK);
		cr_assert_eq(verdict(w, true), LAST_HOST_SURE, "way %d", way);
		world_free(w);
	}
}

Test(last_host, a_peer_that_is_only_cut_off_from_the_storage_may_lead)
{
	struct world *w = with_scsi(2);

	view(w, "1", "", true);
	fence_result(w, 2, HV_FAILED);
	fence_result(w, 2, HV_OK);
	assert_node(w, 2, NODE_OFFLINE);
	cr_assert_eq(verdict(w, false), LAST_HOST_PEER_RUNS);
	world_free(w);
}

Test(last_host, a_bmc_that_gets_the_name_of_the_storage_fence_proves_nothing_afterwards)
{
	struct world *w = with_scsi(2);

	view(w, "1", "", true);
	fence_result(w, 2, HV_FAILED);
	fence_result(w, 2, HV_OK);
	fence_remove(w, "host2", "san");
	fence_add_with(w, "host2", fence_device("san", 2));
	cr_assert_eq(node(w, 2)->n_devices, 2);
	cr_assert_eq(verdict(w, false), LAST_HOST_PEER_RUNS);
	world_free(w);
}

Test(last_host, a_goodbye_counts_until_the_peer_gets_a_promise)
{
	struct world *w = world_new(2);
	Hv__NodeGoodbye bye = HV__NODE_GOODBYE__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	node_drain(w, "host2");
	bye.node = 2;
	bye.incarnation = node(w, 2)->incarnation;
	ev.body_case = HV__EVENT__BODY_NODE_GOODBYE;
	ev.node_goodbye = &bye;
	step(w, &ev, 2);
	view(w, "1", "", true);
	cr_assert(op(w, node(w, 2)->fence_op)->flags & OP_F_VACANT);
	fence_result(w, 2, HV_OK);
	cr_assert_eq(verdict(w, false), LAST_HOST_SURE);
	cr_assert_eq(verdict(w, true), LAST_HOST_PEER_UNSEEN);
	world_free(w);
}

Test(last_host, one_of_three_is_none)
{
	struct world *w = world_new(3);

	view(w, "1", "", true);
	fence_confirm(w, "host2");
	fence_confirm(w, "host3");
	cr_assert_eq(verdict(w, false), LAST_HOST_NO_PAIR);
	world_free(w);
}
