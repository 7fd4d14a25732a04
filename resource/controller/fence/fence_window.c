/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/fence_window.h"

#include "resource/controller/maintenance/drill.h"
#include "resource/controller/node_state.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#include <stdio.h>

#define QUARANTINE_WINDOW_US (3600 * HV_US_PER_S)

/* ---- at most half of the nodes */

static uint32_t most_fenced(const struct cluster *c)
{
	uint32_t configured = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		configured += c->nodes[i]->configured;
	return configured / 2 ? configured / 2 : 1;
}

/* A host that is a member again takes nothing from the cluster. */
static bool is_back(const struct cluster *c, const struct node *n)
{
	return node_is_member(n) && gate_open(c, GATE_BRAKE_AWAY);
}

/* When its latest fence leaves the window; 0: it is not in it. */
static uint64_t counts_until(const struct cluster *c, const struct node *n)
{
	uint64_t until =
	    n->n_fences ? n->fences_us[n->n_fences - 1] + c->tuning.fence_window_us : 0;

	return until > c->now_us && !is_back(c, n) && !n->found_off ? until : 0;
}

/* A device is at work against it, or pauses between two tries. */
static bool being_fenced(const struct node *n)
{
	return n->state == NODE_FENCING || (n->state == NODE_LOST && n->fence_attempt);
}

static bool takes_room(const struct cluster *c, const struct node *n)
{
	return !drill_has_struck(c, n) && (counts_until(c, n) || being_fenced(n));
}

static void hold(struct cluster *c, struct node *n, const char *others, uint64_t until_us)
{
	const char *host = WITH_HOST(c, "", "");
	_cleanup_free_ char *text = hv_xasprintf(
	    "the cluster fences no more than %u of its %ss within %llu s (fence_window_s), and%s "
	    "came first; 'hvcluster fence %s %s' fences this one now, 'hvcluster fence confirm "
	    "%s' confirms that it is off",
	    most_fenced(c), host, (unsigned long long)(c->tuning.fence_window_us / HV_US_PER_S),
	    others, host, n->name, n->name);
	struct why why = WHY(BRAKE, .subject = n->name, .text = text);

	if (!n->braked)
		journal_why(c, SEV_ERROR, "node", n->name, node_state_name(n->state), "not fenced",
			    why);
	n->braked = true;
	n->deadline_us = until_us;
	node_reason(c, n, why);
	node_touch(c, n);
}

static void let_go(struct cluster *c, struct node *n)
{
	if (!n->braked)
		return;
	journal_why(c, SEV_WARNING, "node", n->name, "not fenced", node_state_name(n->state),
		    WHY(BRAKE_OFF, .subject = n->name));
	n->braked = false;
	n->deadline_us = 0;
	node_touch(c, n);
}

bool fence_window_is_full(const struct cluster *c, const struct node *n)
{
	uint32_t count = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		count += c->nodes[i] != n && takes_room(c, c->nodes[i]);
	return c->tuning.fence_window_us && count >= most_fenced(c);
}

bool fence_window_holds(struct cluster *c, struct node *n)
{
	char others[HV_TEXT_MAX / 4] = "";
	uint64_t until_us = 0;
	uint32_t count = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *o = c->nodes[i];
		uint64_t until = counts_until(c, o);
		size_t len = strlen(others);

		if (o == n || !takes_room(c, o))
			continue;
		snprintf(others + len, sizeof(others) - len, "%s %s", count ? "," : "", o->name);
		count++;
		if (until && !being_fenced(o) && (!until_us || until < until_us))
			until_us = until;
	}
	if (n->fence_forced || !fence_window_is_full(c, n)) {
		let_go(c, n);
		return false;
	}
	hold(c, n, others, until_us);
	return true;
}

/* ---- quarantine */

static uint32_t fences_within(const struct cluster *c, const struct node *n, uint64_t window_us)
{
	uint32_t count = 0;

	for (size_t i = 0; i < n->n_fences; i++)
		count += n->fences_us[i] + window_us > c->now_us;
	return count;
}

void fence_window_count(struct cluster *c, struct node *n)
{
	uint32_t count;

	if (n->n_fences == ARRAY_SIZE(n->fences_us)) {
		n->n_fences--;
		memmove(n->fences_us, n->fences_us + 1, n->n_fences * sizeof(*n->fences_us));
	}
	n->fences_us[n->n_fences++] = c->now_us;
	node_touch(c, n);
	count = fences_within(c, n, QUARANTINE_WINDOW_US);
	if (!c->tuning.quarantine_fences || count < c->tuning.quarantine_fences)
		return;
	if (!n->quarantined)
		journal_why(c, SEV_ERROR, "node", n->name, "in service", "quarantined",
			    WHY(QUARANTINED, .subject = n->name, .number = count));
	n->quarantined = true;
	n->quarantine_us = c->tuning.quarantine_us ? c->now_us + c->tuning.quarantine_us : 0;
}

/* What it was fenced for is forgotten with it; the window still counts its latest fence. */
void fence_window_release(struct cluster *c, struct node *n, struct why why)
{
	if (!n->quarantined)
		return;
	journal_why(c, SEV_NOTICE, "node", n->name, "quarantined", "in service", why);
	n->quarantined = false;
	n->quarantine_us = 0;
	n->fences_us[0] = n->fences_us[n->n_fences - 1];
	n->n_fences = 1;
	node_touch(c, n);
	c->freed = true;
}

void fence_window_settle(struct cluster *c, struct node *n)
{
	if (n->quarantined && n->quarantine_us && c->now_us >= n->quarantine_us)
		fence_window_release(c, n, WHY(QUARANTINE_OVER));
}
