/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/watchdog/quorum_loss.h"

#include <stdio.h>
#include <string.h>

/* A VM that was told to stop. */
struct told {
	char uuid[HV_UUID_LEN + 1];
	uint64_t until_us;
};

struct quorum_loss {
	struct quorum_loss_ops ops;
	void *user;
	struct selfguard self;
	bool stalled, reset;
	bool acted; /* this process was active once, so it may have started VMs */
	enum selfguard_order order;
	uint64_t jobs;
	uint64_t least_grace_us;
	struct told *told;
	size_t n_told, cap_told;
};

struct quorum_loss *quorum_loss_new(const struct quorum_loss_ops *ops, void *user)
{
	struct quorum_loss *g = hv_xcalloc(1, sizeof(*g));

	g->ops = *ops;
	g->user = user;
	return g;
}

void quorum_loss_free(struct quorum_loss *g)
{
	if (!g)
		return;
	free(g->told);
	free(g);
}

void quorum_loss_stalled(struct quorum_loss *g)
{
	g->stalled = true;
}

void quorum_loss_set_outage(struct quorum_loss *g, uint32_t outage_ms)
{
	g->least_grace_us = timing_patience_ms(outage_ms) * HV_US_PER_MS;
}

static enum selfguard_policy policy(const struct cluster *c, uint64_t *ret_grace_us)
{
	enum selfguard_policy p = (enum selfguard_policy)cluster_quorum_loss(c, ret_grace_us);

	if (p == SELFGUARD_SELF_FENCE && site_spares_hosts(cluster_site(c)))
		return SELFGUARD_FREEZE;
	/* A disarmed cluster touches no VM. */
	return cluster_arm(c) == ARMED || p == SELFGUARD_IGNORE ? p : SELFGUARD_FREEZE;
}

enum selfguard_policy quorum_loss_policy(const struct cluster *c)
{
	uint64_t grace_us;

	return policy(c, &grace_us);
}

const char *quorum_loss_doing(const struct quorum_loss *g)
{
	switch (g->order) {
	case GUARD_STOP:
		return "without quorum for too long: this host shuts its VMs down (quorum_loss)";
	case GUARD_RESET:
		return "without quorum for too long: this host resets itself (quorum_loss)";
	case GUARD_NONE:
		break;
	}
	return NULL;
}

static struct told *told_of(struct quorum_loss *g, const char *uuid)
{
	for (size_t i = 0; i < g->n_told; i++)
		if (strcmp(g->told[i].uuid, uuid) == 0)
			return &g->told[i];
	if (g->n_told == g->cap_told) {
		g->cap_told = g->cap_told ? g->cap_told * 2 : 16;
		g->told = hv_xrealloc(g->told, g->cap_told, sizeof(*g->told));
	}
	g->told[g->n_told] = (struct told){0};
	snprintf(g->told[g->n_told].uuid, sizeof(g->told[g->n_told].uuid), "%s", uuid);
	return &g->told[g->n_told++];
}

static void stop_all(struct quorum_loss *g, const struct cluster *c, uint64_t now_us)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		uint32_t timeout_s = cluster_stop_timeout_s(c, vm);
		struct told *told;

		if (!vm->managed || !g->ops.has_vm(g->user, vm->uuid))
			continue;
		told = told_of(g, vm->uuid);
		if (now_us < told->until_us)
			continue;
		told->until_us = now_us + timeout_s * HV_US_PER_S + QUORUM_LOSS_AGAIN_US;
		g->ops.stop(g->user, vm, QUORUM_LOSS_JOB | ++g->jobs, timeout_s);
	}
}

/*
 * A host is reset because of the VMs that may run on it. A host that has just booted without quorum
 * has none, so it is not reset again and again.
 */
static bool may_hold_vms(const struct quorum_loss *g, const struct cluster *c)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (g->ops.has_vm(g->user, cluster_vm_at(c, i)->uuid))
			return true;
	return g->acted && !g->ops.sees_vms(g->user);
}

uint64_t quorum_loss_reconcile(struct quorum_loss *g, const struct cluster *c, bool active,
			       uint64_t now_us)
{
	struct selfguard_input input = {.now_us = now_us, .active = active, .stalled = g->stalled};

	input.policy = policy(c, &input.grace_us);
	if (input.grace_us < g->least_grace_us)
		input.grace_us = g->least_grace_us;
	g->order = selfguard_step(&g->self, &input);
	g->stalled = false;
	g->acted = g->acted || active;
	switch (g->order) {
	case GUARD_NONE:
		g->n_told = 0;
		g->reset = false;
		return selfguard_due_us(&g->self, &input);
	case GUARD_RESET:
		if (!g->reset && may_hold_vms(g, c)) {
			g->reset = true;
			g->ops.reset(g->user);
		}
		return g->reset ? 0 : now_us + QUORUM_LOSS_LOOK_US;
	case GUARD_STOP:
		break;
	}
	stop_all(g, c, now_us);
	return now_us + QUORUM_LOSS_LOOK_US;
}
