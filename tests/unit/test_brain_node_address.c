/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node gets another address: the order of the links, and what failures do. */
#include "tests/unit/node_list_world.h"

#include "resource/controller/members/list_address.h"

static void node_address(struct world *w, const char *name, uint32_t link, const char *address)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeAddress m = HV__NODE_ADDRESS__INIT;
	struct ring_text ring;

	m.node = (char *)name;
	m.link = link;
	m.address = (char *)address;
	m.ring = present(w, &ring);
	cmd.body_case = HV__COMMAND__BODY_NODE_ADDRESS;
	cmd.node_address = &m;
	command(w, &cmd);
}

/* `spare`: NULL if there is none. */
static void assert_links(struct world *w, hv_node_id id, const char *link, const char *spare)
{
	cr_assert_eq(node(w, id)->n_addresses, spare ? 2U : 1U);
	cr_assert_str_eq(node(w, id)->addresses[0], link);
	if (spare)
		cr_assert_str_eq(node(w, id)->addresses[1], spare);
}

static void checks_pass(struct world *w, unsigned hosts, uint32_t link)
{
	cr_assert_eq(running_count(w, OP_RING_CHECK), hosts);
	cr_assert_eq(list_address_check_link(w->c), link);
	for (; hosts; hosts--)
		done(w, OP_RING_CHECK, HV_OK, "");
}

static void phase_passes(struct world *w, unsigned hosts, uint32_t link)
{
	list_spreads(w, hosts);
	checks_pass(w, hosts, link);
}

static struct world *host2_is_prepared(void)
{
	struct world *w = world_with_web1(3, 2);

	node_address(w, "host2", 0, "10.0.0.22");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_eq(running(w, OP_RING_PREPARE, 0)->node, 2);
	done(w, OP_RING_PREPARE, HV_OK, "");
	return w;
}

Test(brain_node_address, a_spare_link_carries_the_ring_meanwhile)
{
	struct world *w = host2_is_prepared();
	hv_op_id request = cluster_host_list(w->c)->request;

	assert_links(w, 1, "10.0.0.1", "10.0.0.1");
	assert_links(w, 2, "10.0.0.2", "10.0.0.22");
	phase_passes(w, 3, 1);
	assert_links(w, 2, "", "10.0.0.22");
	node_address(w, "host2", 0, "10.0.0.22");
	cr_assert_eq(w->op, request, "the same command waits for the same change");
	phase_passes(w, 3, 1);
	assert_links(w, 2, "10.0.0.22", "10.0.0.22");
	phase_passes(w, 3, 0);
	phase_passes(w, 3, 0);
	assert_links(w, 1, "10.0.0.1", NULL);
	assert_links(w, 2, "10.0.0.22", NULL);
	cr_assert_eq(op(w, request)->state, OP_DONE);
	assert_vm(w, "web1", VM_RUNNING, 2);
	world_free(w);
}

Test(brain_node_address, an_address_that_the_host_lacks_changes_nothing)
{
	struct world *w = world_new(3);
	hv_op_id request;

	node_address(w, "host2", 0, "10.0.0.22");
	request = w->op;
	done(w, OP_RING_PREPARE, HV_FAILED, "no interface");
	assert_phase(w, NONE);
	cr_assert(strstr(op(w, request)->text, "no interface"));
	cr_assert_eq(cluster_host_list(w->c)->version, 0);
	world_free(w);
}

Test(brain_node_address, any_failure_of_the_spare_link_undoes_the_change)
{
	static const enum op_kind steps[] = {OP_RING_FILE, OP_RING_RELOAD, OP_RING_CHECK};

	for (size_t failing = 0; failing < ARRAY_SIZE(steps); failing++) {
		struct world *w = host2_is_prepared();
		hv_op_id request = cluster_host_list(w->c)->request;

		for (size_t i = 0; i < failing; i++)
			while (running(w, steps[i], 0))
				done(w, steps[i], HV_OK, "");
		done(w, steps[failing], HV_FAILED, "no");
		list_spreads(w, 3);
		assert_links(w, 2, "10.0.0.2", NULL);
		cr_assert_eq(op(w, request)->state, OP_FAILED);
		world_free(w);
	}
}

Test(brain_node_address, a_later_failure_is_retried_with_another_reload)
{
	struct world *w = host2_is_prepared();

	phase_passes(w, 3, 1);
	list_spreads(w, 3);
	done(w, OP_RING_CHECK, HV_FAILED, "not read");
	tick(w, 10000);
	done(w, OP_RING_RELOAD, HV_OK, "");
	checks_pass(w, 3, 1);
	assert_phase(w, RELINKING);
	world_free(w);
}

Test(brain_node_address, an_absent_host_is_waited_for_until_it_is_proven_off)
{
	struct world *w = host2_is_prepared();

	phase_passes(w, 3, 1);
	view(w, "12", "", false);
	list_spreads(w, 2);
	tick(w, 601000);
	cr_assert_eq(running_count(w, OP_RING_CHECK), 0);
	fence_confirm(w, "host3");
	checks_pass(w, 2, 1);
	assert_phase(w, RELINKING);
	world_free(w);
}

Test(brain_node_address, refusals)
{
	struct world *w = world_new(3);

	node_address(w, "host9", 0, "10.0.0.22");
	assert_refused(w, HV_NOT_FOUND, "host9");
	node_address(w, "host2", 0, "10.0.0.3");
	assert_refused(w, HV_EXISTS, "host3");
	node_address(w, "host2", 1, "10.0.0.22");
	assert_refused(w, HV_BAD_INPUT, "no such link");
	node_address(w, "host2", 0, "10.0.0.2");
	cr_assert(w->rc == HV_OK && !w->op, "the present address needs no change");
	view(w, "12", "", false);
	node_address(w, "host2", 0, "10.0.0.22");
	assert_refused(w, HV_REFUSED, "'host3' is offline");
	world_free(w);

	w = world_of_level(3, 2);
	node_address(w, "host2", 0, "10.0.0.22");
	assert_refused(w, HV_REFUSED, "level 3");
	world_free(w);
}
