/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hosts join a working cluster: the order of steps, what undoes them, and tokens. */
#include "tests/unit/node_list_world.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

/* ---- a host joins */

Test(brain_join, a_host_joins_without_a_vote_and_gets_it_when_it_is_online)
{
	struct world *w = world_new(2);

	join(w, "host3");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	assert_phase(w, LISTING);
	cr_assert(node(w, 3)->listed && !node(w, 3)->list_votes);
	list_spreads(w, 2);
	assert_phase(w, LISTED);
	cr_assert(list_two_node(w->c), "two hosts have votes");
	view(w, "123", "", false);
	report(w, 3, "");
	assert_phase(w, VOTING);
	cr_assert_not(list_two_node(w->c));
	list_spreads(w, 3);
	assert_phase(w, NONE);
	cr_assert_eq(node(w, 3)->votes, 1);
	cr_assert_eq(cluster_host_list(w->c)->version, 2);
	cr_assert_eq(brain_next_deadline_us(w->c), 0, "nothing is waited for");
	world_free(w);
}

Test(brain_join, a_new_host_gets_no_vms_before_it_has_its_vote)
{
	struct world *w = world_new(1);

	vm_add(w, "a", 8000, 0, true);
	all_succeed(w);
	vm_add(w, "b", 8000, 0, true);
	join(w, "host2");
	list_spreads(w, 1);
	view(w, "12", "", false);
	report(w, 2, "");
	assert_vm(w, "b", VM_BLOCKED, 0);
	list_spreads(w, 2);
	assert_vm(w, "b", VM_STARTING, 2);
	world_free(w);
}

Test(brain_join, a_host_that_does_not_come_is_taken_out_again)
{
	struct world *w = world_new(2);

	join(w, "host3");
	list_spreads(w, 2);
	tick(w, 599 * 1000);
	assert_phase(w, LISTED);
	tick_due(w);
	assert_phase(w, UNDOING);
	list_spreads(w, 2);
	assert_phase(w, NONE);
	cr_assert_null(cluster_node(w->c, 3), "it is forgotten");
	cr_assert(strstr(cluster_host_list(w->c)->problem, "not online within 10 minutes"));
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	/* The next one has another id: this one may have written its own down. */
	token(w, "t2", "secret", 3600);
	join_as(w, &(struct joiner){"t2", "secret", "host3", "10.0.0.9", "key"});
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_str_eq(node(w, 4)->name, "host3");
	cr_assert_null(cluster_host_list(w->c)->problem);
	world_free(w);
}

Test(brain_join, a_list_that_corosync_refuses_is_replaced_by_the_former_nodes)
{
	struct world *w = world_new(2);

	join(w, "host3");
	done(w, OP_RING_FILE, HV_OK, "");
	done(w, OP_RING_FILE, HV_OK, "");
	done(w, OP_RING_RELOAD, HV_FAILED, "no such link");
	assert_phase(w, UNDOING);
	cr_assert_eq(cluster_host_list(w->c)->version, 2);
	list_spreads(w, 2);
	assert_phase(w, NONE);
	cr_assert(strstr(cluster_host_list(w->c)->problem, "no such link"));
	world_free(w);
}

Test(brain_join, a_file_that_cannot_be_written_is_tried_again)
{
	struct world *w = world_new(2);
	char *text;

	join(w, "host3");
	done(w, OP_RING_FILE, HV_FAILED, "no space left");
	text = list_text(w->c);
	cr_assert(strstr(text, "could not be written on host1: no space left"), "%s", text);
	free(text);
	tick(w, 100);
	cr_assert_eq(running_count(w, OP_RING_FILE), 1, "host2's");
	tick_due(w);
	list_spreads(w, 2);
	assert_phase(w, LISTED);
	world_free(w);
}

Test(brain_join, the_reload_goes_on_elsewhere_when_its_host_is_lost)
{
	struct world *w = world_new(3);

	join(w, "host4");
	for (unsigned i = 0; i < 3; i++)
		done(w, OP_RING_FILE, HV_OK, "");
	cr_assert_eq(running(w, OP_RING_RELOAD, 0)->node, 1);
	view(w, "23", "", false);
	cr_assert_eq(running(w, OP_RING_RELOAD, 0)->node, 2, "nothing depended on host1");
	done(w, OP_RING_RELOAD, HV_OK, "");
	corosync_reads(w);
	assert_phase(w, LISTED);
	world_free(w);
}

Test(brain_join, a_host_with_corosync_and_without_clusterd_is_waited_for)
{
	struct world *w = world_new(3);

	join(w, "host4");
	for (unsigned i = 0; i < 3; i++)
		done(w, OP_RING_FILE, HV_OK, "");
	view(w, "12", "3", false);
	assert_node(w, 3, NODE_MANAGER_DOWN);
	done(w, OP_RING_RELOAD, HV_OK, "");
	corosync_reads(w);
	assert_phase(w, LISTING);
	tick_due(w); /* its grace is over, and nothing depends on it */
	assert_node(w, 3, NODE_OFFLINE);
	assert_phase(w, LISTING);
	view(w, "12", "", false);
	assert_phase(w, LISTED);
	world_free(w);
}

/* With the vote of a host that is not there, the other would need its help. */
Test(brain_join, a_new_host_that_goes_before_it_has_its_vote_gets_none)
{
	struct world *w = world_new(1);

	join(w, "host2");
	list_spreads(w, 1);
	view(w, "12", "", false);
	report(w, 2, "");
	assert_phase(w, VOTING);
	view(w, "1", "", false);
	assert_node(w, 2, NODE_OFFLINE);
	cr_assert_eq(node(w, 2)->list_votes, 0);
	list_spreads(w, 1);
	assert_phase(w, LISTED);
	world_free(w);
}

/* ---- tokens */

Test(brain_join, a_pair_admits_no_third_host_while_one_is_off)
{
	struct world *w = world_new(2);

	join(w, "host3");
	list_spreads(w, 2);
	view(w, "1", "", true);
	fence_result(w, 2, HV_OK);
	fence_result(w, 3, HV_OK); /* vacant */
	assert_phase(w, UNDOING);
	list_spreads(w, 1);
	cr_assert(strstr(cluster_host_list(w->c)->problem, "is off"));
	join_as(w, &(struct joiner){"t1", "secret", "host3", "10.0.0.9", "key"});
	assert_refused(w, HV_REFUSED, "'host2' is off");
	world_free(w);
}

Test(brain_join, a_failed_reload_for_a_late_host_does_not_undo_a_finished_join)
{
	struct world *w = world_new(3);

	join(w, "host4");
	list_spreads(w, 3);
	view(w, "1234", "", false);
	report(w, 4, "");
	view(w, "134", "", false);
	list_spreads(w, 3);
	assert_phase(w, NONE);

	view(w, "1234", "", false);
	report(w, 2, "");
	done(w, OP_RING_FILE, HV_OK, "");
	done(w, OP_RING_RELOAD, HV_FAILED, "busy");
	assert_phase(w, NONE);
	cr_assert_eq(node(w, 4)->list_votes, 1);
	tick(w, 10000);
	done(w, OP_RING_RELOAD, HV_OK, "");
	cr_assert_null(cluster_host_list(w->c)->problem);
	world_free(w);
}

Test(brain_join, a_refusal_says_what_is_wrong)
{
	static const struct {
		struct joiner j;
		const char *why;
	} refused[] = {
	    {{"none", "secret", "host4", "10.0.0.9", "k"}, "does not know the token"},
	    {{"t1", "guess", "host4", "10.0.0.9", "k"}, "does not know the token"},
	    {{"old", "secret", "host4", "10.0.0.9", "k"}, "expired 1 min"},
	    {{"t1", "secret", "host2", "10.0.0.9", "k"}, "a host 'host2' already"},
	    {{"t1", "secret", "host4", "10.0.0.2", "k"}, "10.0.0.2 belongs to host 'host2'"},
	};
	struct world *w = world_new(3);

	token(w, "old", "secret", 60);
	tick(w, 121 * 1000);
	token(w, "t1", "secret", 3600);
	for (size_t i = 0; i < ARRAY_SIZE(refused); i++) {
		join_as(w, &refused[i].j);
		cr_expect_neq(w->rc, HV_OK);
		cr_expect(strstr(w->text, refused[i].why), "%s", w->text);
	}
	assert_phase(w, NONE);
	world_free(w);
}

Test(brain_join, a_token_belongs_to_the_first_host_that_uses_it)
{
	struct world *w = world_new(3);
	struct joiner j = {"t1", "secret", "host4", "10.0.0.9", "key"};

	join(w, "host4");
	join_as(w, &j);
	cr_assert_eq(w->rc, HV_OK, "the same host goes on");
	tick(w, 7200 * 1000);
	join_as(w, &j);
	cr_assert_eq(w->rc, HV_REFUSED, "it did not come, and its hour is over: %s", w->text);
	j.key = "other";
	join_as(w, &j);
	cr_assert(strstr(w->text, "used by host 'host4'"), "%s", w->text);
	world_free(w);
}

Test(brain_join, one_host_joins_at_a_time)
{
	struct world *w = world_new(2);

	join(w, "host3");
	token(w, "t2", "other", 3600);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	join_as(w, &(struct joiner){"t2", "other", "host4", "10.0.0.8", "key2"});
	cr_assert_eq(w->rc, HV_BUSY);
	cr_assert(strstr(w->text, "host3 joins"), "%s", w->text);
	node_remove(w, "host2");
	cr_assert_eq(w->rc, HV_BUSY);
	world_free(w);
}
