/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hosts leave a working cluster, and lists that are changed by hand: who is fenced, and who is not. */
#include "tests/unit/node_list_world.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

/* ---- a host leaves */

Test(brain_node_list, a_host_is_emptied_loses_its_vote_stops_and_is_forgotten)
{
	struct world *w = world_new(3);
	hv_op_id removal;

	running_vm(w, "web1", 3);
	node_remove(w, "host3");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	removal = w->op;
	assert_phase(w, DRAINING);
	result(w, "web1", HV_OK, ABSENT);
	all_succeed(w);
	assert_phase(w, UNVOTING);
	cr_assert(list_two_node(w->c));
	list_spreads(w, 3);
	assert_phase(w, STOPPING);
	cr_assert_eq(running(w, OP_RING_LEAVE, 0)->node, 3);
	view(w, "12", "3", false);
	assert_phase(w, STOPPING);
	view(w, "12", "", false);
	assert_phase(w, UNLISTING);
	list_spreads(w, 2);
	assert_phase(w, NONE);
	cr_assert_null(cluster_node(w->c, 3), "with its fence device");
	cr_assert_eq(op(w, removal)->state, OP_DONE);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	world_free(w);
}

Test(brain_node_list, a_host_is_not_fenced_for_leaving)
{
	struct world *w = world_new(2);

	set(w, "fence_lost", "always");
	node_remove(w, "host2");
	list_spreads(w, 2);
	view(w, "1", "", false);
	assert_node(w, 2, NODE_OFFLINE);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	list_spreads(w, 1);
	cr_assert_eq(cluster_node_count(w->c), 1);
	world_free(w);
}

Test(brain_node_list, a_lost_host_is_removed_when_it_is_proven_off)
{
	struct world *w = world_new(3);

	running_vm(w, "web1", 3);
	view(w, "12", "", false);
	node_remove(w, "host3");
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert_str_eq(w->hint, "hvcluster fence confirm host3");
	fence_result(w, 3, HV_OK);
	node_remove(w, "host3");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	assert_phase(w, UNLISTING);
	list_spreads(w, 2);
	cr_assert_null(cluster_node(w->c, 3));
	world_free(w);
}

Test(brain_node_list, a_host_of_two_that_boots_during_its_removal_fences_nobody)
{
	struct world *w = world_with_web1(2, 1);

	view(w, "1", "", true);
	fence_result(w, 2, HV_OK);
	all_succeed(w);
	node_remove(w, "host2");
	view(w, "12", "", false);
	report(w, 2, "");
	view(w, "2", "", true); /* host1 has read the list without host2 */
	tick(w, 60000);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	assert_vm(w, "web1", VM_RECOVERING, 1);
	world_free(w);
}

Test(brain_node_list, a_host_that_missed_the_first_change_gets_the_file)
{
	struct world *w = world_new(5); /* without config_version */

	view(w, "123", "", false);
	node_remove(w, "host5");
	list_spreads(w, 3);
	assert_phase(w, NONE);
	view(w, "1234", "", false);
	report(w, 4, "");
	cr_assert_eq(running_count(w, OP_RING_FILE), 1);
	world_free(w);
}

Test(brain_node_list, a_host_that_keeps_a_vm_stays)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 2);
	vm_lock(w, "web1", "backup");
	node_remove(w, "host2");
	assert_phase(w, NONE);
	cr_assert_eq(op(w, w->op)->state, OP_FAILED);
	cr_assert(strstr(cluster_host_list(w->c)->problem, "backup"));
	cr_assert(node(w, 2)->listed);
	world_free(w);
}

Test(brain_node_list, a_host_that_is_resumed_while_it_is_emptied_stays)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 2);
	node_remove(w, "host2");
	assert_phase(w, DRAINING);
	op_cancel_cmd(w, w->op);
	assert_phase(w, NONE);
	cr_assert_eq(node(w, 2)->admin, NODE_ACTIVE);
	world_free(w);
}

Test(brain_node_list, without_a_vote_a_host_cannot_be_resumed)
{
	struct world *w = world_new(3);

	node_remove(w, "host3");
	assert_phase(w, UNVOTING);
	node_resume(w, "host3");
	cr_assert_eq(w->rc, HV_REFUSED, "%s", w->text);
	world_free(w);
}

Test(brain_node_list, the_hosts_that_stay_must_be_a_majority)
{
	struct world *w = world_new(3);

	view(w, "12", "", false);
	node_remove(w, "host2");
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert(strstr(w->text, "quorum"), "%s", w->text);
	node_remove(w, "host3");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	world_free(w);
}

Test(brain_node_list, a_host_that_does_not_stop_is_taken_out_all_the_same)
{
	struct world *w = world_new(3);

	node_remove(w, "host3");
	list_spreads(w, 3);
	done(w, OP_RING_LEAVE, HV_FAILED, "no systemctl");
	tick_due(w);
	tick_due(w);
	assert_phase(w, UNLISTING);
	list_spreads(w, 2);
	assert_phase(w, UNLISTING);
	view(w, "12", "", false);
	assert_phase(w, NONE);
	cr_assert_null(cluster_node(w->c, 3));
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	world_free(w);
}

/* ---- lists that are changed by hand */

/* It was here before, and its fence device is still on record. */
static struct world *alone_with_a_former_host(uint32_t level)
{
	struct world *w = world_of_level(2, level);

	view(w, "1", "", false);
	assert_node(w, 2, NODE_OFFLINE);
	corosync_has(w, "1");
	cr_assert_not(node(w, 2)->configured);
	running_vm(w, "web1", 1);
	return w;
}

Test(brain_node_list, a_new_host_is_not_fenced_for_appearing_in_the_list)
{
	struct world *w = alone_with_a_former_host(0);
	const struct operation *o;

	view(w, "1", "", true); /* two_node: the log wants a proof */
	o = running(w, OP_FENCE, 0);
	cr_assert(o && o->flags & OP_F_VACANT, "nothing is done to it");
	fence_result(w, 2, HV_OK);
	assert_node(w, 2, NODE_OFFLINE);
	cr_assert_not(cluster_barrier(w->c));
	corosync_has(w, "1 2");
	view(w, "1", "2", true);
	cr_assert(running(w, OP_FENCE, 0)->flags & OP_F_VACANT);
	view(w, "12", "", false);
	report(w, 2, "");
	assert_node(w, 2, NODE_ONLINE);
	/* From now on it is a host like all others. */
	view(w, "1", "", true);
	cr_assert_not(op(w, node(w, 2)->fence_op)->flags & OP_F_VACANT);
	world_free(w);
}

static void goodbye(struct world *w, hv_node_id id)
{
	Hv__NodeGoodbye bye = HV__NODE_GOODBYE__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	bye.node = id;
	bye.incarnation = w->incarnation[id];
	ev.body_case = HV__EVENT__BODY_NODE_GOODBYE;
	ev.node_goodbye = &bye;
	step(w, &ev, id);
}

Test(brain_node_list, of_two_hosts_a_drained_one_is_not_fenced_when_it_is_stopped)
{
	struct world *w = world_with_web1(2, 1);

	node_drain(w, "host2");
	goodbye(w, 2);
	view(w, "1", "2", true); /* first clusterd, then corosync */
	cr_assert(op(w, node(w, 2)->fence_op)->flags & OP_F_VACANT, "nothing is done to it");
	fence_result(w, 2, HV_OK);
	view(w, "1", "", true);
	fence_result(w, 2, HV_OK);
	assert_node(w, 2, NODE_OFFLINE);
	cr_assert_not(cluster_barrier(w->c));
	world_free(w);
}

Test(brain_node_list, a_host_with_vms_cannot_say_goodbye)
{
	struct world *w = world_with_web1(2, 2);

	goodbye(w, 2);
	view(w, "1", "", true);
	cr_assert_not(op(w, node(w, 2)->fence_op)->flags & OP_F_VACANT);
	world_free(w);
}

Test(brain_node_list, before_the_level_rises_it_is_fenced_as_ever)
{
	struct world *w = alone_with_a_former_host(2);

	view(w, "1", "", true);
	cr_assert_not(running(w, OP_FENCE, 0)->flags & OP_F_VACANT);
	node_remove(w, "host2");
	cr_assert_eq(w->rc, HV_TRY_AGAIN, "behind a barrier");
	fence_result(w, 2, HV_OK);
	node_remove(w, "host2");
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert(strstr(w->text, "level 3"), "%s", w->text);
	world_free(w);
}

Test(brain_node_list, a_host_that_is_in_no_list_any_more_is_forgotten_on_request)
{
	struct world *w = alone_with_a_former_host(0);

	node_remove(w, "host2");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_null(cluster_node(w->c, 2));
	world_free(w);
}

Test(brain_node_list, a_former_host_that_a_hard_rule_needs_is_not_forgotten)
{
	struct world *w = alone_with_a_former_host(0);

	vm_add(w, "db", 512, 0, false);
	rule_add(w, "pin", HV__RULE_KIND__RULE_NODES, "db", "host2", true);
	node_remove(w, "host2");
	assert_refused(w, HV_REFUSED, "hard rule");
	rule_remove(w, "pin");
	node_remove(w, "host2");
	cr_assert_null(cluster_node(w->c, 2));
	world_free(w);
}

Test(brain_node_list, a_list_that_corosync_has_not_read_is_no_beginning)
{
	struct world *w = world_new(3);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeRemove m = HV__NODE_REMOVE__INIT;
	struct ring_text ring;

	m.node = (char *)"host3";
	m.ring = present(w, &ring);
	ring.text.n_nodes--;
	cmd.body_case = HV__COMMAND__BODY_NODE_REMOVE;
	cmd.node_remove = &m;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert(strstr(w->hint, "corosync-cfgtool -R"), "%s", w->hint);
	world_free(w);
}

/* ---- anything in any order: each step checks the state's books, and a decoded replica */

static uint64_t next_random(uint64_t *r)
{
	*r = *r * 6364136223846793005ULL + 1442695040888963407ULL;
	return *r >> 33;
}

static void any_result(struct world *w, uint64_t x)
{
	static const enum op_kind kinds[] = {OP_RING_FILE, OP_RING_RELOAD, OP_RING_LEAVE, OP_FENCE};
	enum op_kind kind = kinds[x % ARRAY_SIZE(kinds)];
	const struct operation *o = running(w, kind, 0);

	if (!o)
		return;
	if (kind == OP_FENCE && node(w, o->victim) && node(w, o->victim)->fence_op == o->id)
		fence_result(w, o->victim, x % 7 ? HV_OK : HV_AGENT_FAILED);
	else
		result_of(w, o, x % 7 ? HV_OK : HV_FAILED, UNKNOWN, "");
}

static void any_members(struct world *w, uint64_t x)
{
	char members[10] = "1", ring[10] = "";
	size_t n = 1, n_ring = 0;

	for (size_t i = 1; i < cluster_node_count(w->c); i++) {
		const struct node *of = cluster_node_at(w->c, i);

		if (of->listed && of->id < 10 && (x >> i) % 4)
			members[n++] = (char)('0' + of->id);
		else if (of->id < 10 && (x >> i) % 8 == 4)
			ring[n_ring++] = (char)('0' + of->id);
	}
	members[n] = ring[n_ring] = '\0';
	view(w, members, ring, n == 1 && x % 3 == 0);
	for (size_t i = 0; i < n; i++)
		report(w, (hv_node_id)(members[i] - '0'), "");
}

static void any_step(struct world *w, uint64_t x, unsigned round)
{
	char name[16], id[16];

	snprintf(id, sizeof(id), "t%u", round);
	snprintf(name, sizeof(name), "host%u", (unsigned)(x / 16 % 6) + 1);
	switch (x % 16) {
	case 0:
		token(w, id, "secret", 3600);
		if (cluster_host_list(w->c)->last_id < 9)
			join_as(w, &(struct joiner){id, "secret", name, "10.0.0.9", "key"});
		return;
	case 1:
		node_remove(w, name);
		return;
	case 2:
		node_resume(w, name);
		return;
	case 3:
		any_members(w, x / 16);
		return;
	case 4:
		if (brain_next_deadline_us(w->c))
			tick_due(w);
		return;
	case 5:
		corosync_reads(w);
		return;
	default:
		any_result(w, x / 16);
	}
}

Test(brain_node_list, in_any_order_the_books_are_right)
{
	for (uint64_t seed = 1; seed <= 60; seed++) {
		struct world *w = world_new(3);
		uint64_t r = seed;

		token(w, "first", "secret", 60);
		for (unsigned round = 0; round < 150; round++)
			any_step(w, next_random(&r), round);
		world_free(w);
	}
}

Test(brain_node_list, an_empty_host_that_is_heard_is_not_off)
{
	struct world *w = world_new(4);

	w->heard = "4";
	view(w, "123", "", false);
	assert_node(w, 4, NODE_OFFLINE);
	node_remove(w, "host4");
	assert_refused(w, HV_TRY_AGAIN, "is apart");
	join(w, "host5");
	assert_refused(w, HV_TRY_AGAIN, "is apart");
	w->heard = NULL;
	view(w, "123", "", false);
	node_remove(w, "host4");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	world_free(w);
}

/* The quorum of host1 and host2 was forced. */
static struct world *two_of_five(void)
{
	struct world *w = world_new(5);

	view(w, "12", "", false);
	return w;
}

Test(brain_node_list, dead_hosts_that_are_the_majority_leave_together)
{
	struct world *w = two_of_five();

	node_remove(w, "host5");
	assert_refused(w, HV_REFUSED, "no quorum");
	cr_assert_str_eq(w->hint,
			 "if they are gone for good: hvcluster host remove host3 host4 host5");
	node_remove(w, "host3,host5");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	list_spreads(w, 2);
	assert_phase(w, NONE);
	cr_assert_eq(op(w, w->op)->state, OP_DONE);
	cr_assert_eq(cluster_node_count(w->c), 3);
	cr_assert(node(w, 4)->listed);
	world_free(w);
}

Test(brain_node_list, only_hosts_that_are_off_leave_together)
{
	struct world *w = two_of_five();

	node_remove(w, "host3,host2");
	assert_refused(w, HV_REFUSED, "'host2' is not off");
	node_remove(w, "host3,host9");
	assert_refused(w, HV_NOT_FOUND, "host9");
	node_remove(w, "host3,host3");
	assert_refused(w, HV_BAD_INPUT, "twice");
	node_remove(w, "host3,");
	cr_assert_eq(w->rc, HV_NOT_FOUND);
	assert_phase(w, NONE);
	cr_assert_not(node(w, 3)->in_transit);
	world_free(w);
}
