/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/upgrade.h"

#include "proto/trash_kind.h"
#include "resource/controller/admin.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#define ALONE 1 /* the level whose release never takes part with later ones */

/* The lowest level that is spoken: of the members, or of all hosts that belong to the cluster. */
static uint32_t lowest(const struct cluster *c, bool members)
{
	uint32_t level = 0;
	bool any = false;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (!node_is_member(n) && (members || !n->configured))
			continue;
		if (!any || n->feature < level)
			level = n->feature;
		any = true;
	}
	return level;
}

uint32_t cluster_level_spoken(const struct cluster *c)
{
	return lowest(c, false);
}

uint64_t cluster_trial_us(const struct cluster *c)
{
	return c->trial_us;
}

static void rise(struct cluster *c, uint32_t level, const char *cause)
{
	_cleanup_free_ char *from = hv_xasprintf("level %u", c->feature);
	_cleanup_free_ char *to = hv_xasprintf("level %u", level);

	if (c->feature)
		journal(c, SEV_NOTICE, "cluster", "", from, to, cause);
	if (c->feature && c->feature < gate_level(GATE_TRASH) && level >= gate_level(GATE_TRASH))
		journal(c, SEV_NOTICE, "cluster", "", "trash", "available", TRASH_OFF_TEXT);
	settings_enter_level(c, level);
	c->trial_us = 0;
}

static void trial(struct cluster *c, bool on)
{
	if (on == (c->trial_us != 0))
		return;
	c->trial_us = on ? c->now_us + UPGRADE_TRIAL_US : 0;
	journal(c, SEV_NOTICE, "upgrade", "", on ? "waiting" : "on trial",
		on ? "on trial" : "waiting",
		on ? "every host runs the new release; 'hvcluster upgrade finish' ends the "
		     "upgrade, or a day"
		   : "not every host runs the new release any more");
}

void upgrade_settle(struct cluster *c)
{
	uint32_t level;

	if (cluster_barrier(c))
		return;
	level = lowest(c, c->feature <= ALONE);
	if (c->feature <= ALONE) {
		if (level > ALONE)
			rise(c, level, "every member runs a later release");
		return;
	}
	trial(c, level > c->feature);
	if (c->trial_us && c->now_us >= c->trial_us)
		rise(c, level, "every host has run the new release for a day");
}

const struct node *upgrade_left_out(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && gate_open(c, GATE_ARM_WAITS); i++) {
		const struct node *n = c->nodes[i];

		if (n->configured && n->feature <= ALONE && !node_is_member(n) &&
		    n->state != NODE_OFFLINE)
			return n;
	}
	return NULL;
}

/* Whom the upgrade waits for, as words; NULL: nobody. */
static char *waits_for(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->configured && n->feature <= c->feature)
			return hv_xasprintf("%s %s", n->name,
					    n->feature
						? "has not run a later release than the cluster's"
						: "has never been a member");
	}
	return NULL;
}

struct answer admin_upgrade_finish(struct cluster *c, const char *actor,
				   const Hv__UpgradeFinish *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor), *whom = NULL;

	(void)cmd;
	if (c->trial_us) {
		rise(c, lowest(c, false), cause);
		return answer_ok(0);
	}
	whom = waits_for(c);
	return answer_no(HV_REFUSED, "hvcluster upgrade", "there is no upgrade to finish: %s",
			 whom ? whom : "all hosts run the release of the cluster's level");
}
