/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects this host's part in a roll (roll_step.h) with the log, corosync's votes and libvirt. */
#include "clusterd/clusterd_priv.h"

#include "clusterd/mirrors/domain_mirror.h"
#include "hypervisor/definition/boot_test_xml.h"

#include <string.h>

static uint64_t propose(void *user, const Hv__Event *ev)
{
	return driver_propose(((struct clusterd *)user)->driver, ev, RL_COMMAND, 0);
}

static bool pending(void *user, uint64_t mark)
{
	return driver_pending(((struct clusterd *)user)->driver, mark);
}

static void wake(void *user)
{
	driver_wake(((struct clusterd *)user)->driver);
}

static void progress(void *user, hv_op_id op, const char *text)
{
	Hv__Gossip g = HV__GOSSIP__INIT;

	g.op = op;
	g.text = (char *)text;
	driver_gossip(((struct clusterd *)user)->driver, &g);
}

static bool view(void *user, struct view *ret)
{
	const char *why;
	enum hv_rc rc;

	return clusterd_view(user, ret, &rc, &why);
}

static bool keeps_quorum(void *user, const hv_node_id *without, size_t count)
{
	struct view v;

	return view(user, &v) && view_keeps_quorum(&v, without, count);
}

static const char *foreign_vm(void *user, const struct cluster *c)
{
	_cleanup_free_ Hv__DomainSeen *items = NULL, **list = NULL;
	size_t count =
	    domain_mirror_present(intake_mirror(((struct clusterd *)user)->intake), &items, &list);

	for (size_t i = 0; i < count; i++)
		if (!cluster_vm(c, items[i].uuid) && strcmp(items[i].uuid, BOOT_TEST_UUID) != 0)
			return *items[i].name ? items[i].name : items[i].uuid;
	return NULL;
}

static uint64_t detect_us(void *user)
{
	const struct clusterd *d = user;

	return (d->list.token_ms + d->list.consensus_ms) * HV_US_PER_MS;
}

const struct roll_step_ops clusterd_roll_step_ops = {.propose = propose,
						     .pending = pending,
						     .wake = wake,
						     .view = view,
						     .progress = progress,
						     .keeps_quorum = keeps_quorum,
						     .foreign_vm = foreign_vm,
						     .detect_us = detect_us};
