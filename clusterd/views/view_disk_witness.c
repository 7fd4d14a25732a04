/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_disk_witness.h"

#include "proto/condition_list.h"
#include "proto/phrases.h"
#include "resource/controller/fence/disk_witness.h"

#include <string.h>

/* A host that knows the cause goes before one that only misses its peer's writes. */
static char *fault_text(const struct cluster *c, const char *name)
{
	char *text = NULL;

	for (size_t i = 0; i < c->n_nodes; i++)
		for (size_t k = 0; k < c->nodes[i]->n_conditions; k++) {
			const struct condition *it = &c->nodes[i]->conditions[k];
			const char *cause = phrases_cause(it->text, name);

			if (!cause || strcmp(it->code, DISK_WITNESS_CODE) != 0 ||
			    (text && !phrases_is_unshared(text)))
				continue;
			free(text);
			text = hv_xasprintf("on %s: %s", c->nodes[i]->name, cause);
		}
	return text;
}

static char *standby_text(const struct cluster *c, const char *name)
{
	const char *obstacle = disk_witness_obstacle(c, name);

	if (obstacle)
		return hv_xstrdup(obstacle);
	if (!cluster_watchdogs_on(c))
		return hv_xstrdup("watchdogs are off while the cluster is disarmed or shut down, "
				  "or has quorum_loss=ignore");
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->votes && n->away_index && !(n->barrier && n->witness))
			return hv_xasprintf("%s is %s", n->name, node_state_name(n->state));
		if (n->votes && !n->watch.watchdog_ms)
			return hv_xasprintf("%s feeds no watchdog", n->name);
	}
	return NULL;
}

static bool binds_all(const struct cluster *c, uint32_t id)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->votes && (!id || c->nodes[i]->witness != id))
			return false;
	return true;
}

static bool binds_a_member(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->witness && !c->nodes[i]->away_index)
			return true;
	return false;
}

char *view_disk_witness_tie(const struct view *v)
{
	const struct node *n = disk_witness_peer(v->c, v->self);
	_cleanup_free_ char *when = NULL;
	uint64_t due_us;

	if (!n || !n->witness || !disk_witness_is_to_decide(v->c, n) || !view_hears(v, n->id))
		return NULL;
	due_us = n->away_us + v->c->tuning.apart_grace_us;
	if (due_us > v->now_us)
		when = hv_xasprintf("in about %llu s",
				    (unsigned long long)((due_us - v->now_us) / HV_US_PER_S + 1));
	return hv_xasprintf("%s is cut off, but alive: the disk witness decides %s which host goes "
			    "on, and the other is reset; check the network between them",
			    n->name, when ? when : "now");
}

void view_disk_witness(const struct view *v, Hv__QuorumResponse *q)
{
	const char *name = cluster_setting(v->c, DISK_WITNESS), *state = "ready";
	char *text;

	if (!*name && binds_a_member(v->c))
		q->disk_state = hv_xstrdup("ending");
	if (!*name)
		return;
	text = standby_text(v->c, name);
	if (text) {
		state = "standby";
	} else if (!binds_all(v->c, v->witness)) {
		text = fault_text(v->c, name);
		state = text ? "failing" : "starting";
		text = text ? text : hv_xstrdup("the hosts wait to see each other's writes");
	} else {
		text = view_disk_witness_tie(v);
	}
	q->disk = hv_xstrdup(name);
	q->disk_state = hv_xstrdup(state);
	q->disk_text = text ? text : hv_xstrdup("");
}

char *view_disk_witness_warning(const struct view *v)
{
	const char *name = cluster_setting(v->c, DISK_WITNESS);
	const char *why =
	    *name && v->list && v->list->two_node ? disk_witness_obstacle(v->c, name) : NULL;

	return why ? hv_xasprintf("the disk witness '%s' is not used: %s", name, why) : NULL;
}

char *view_watchdog_text(const struct view *v, const struct node *n)
{
	const struct storage *s = disk_witness_storage(v->c);
	const struct node *peer = disk_witness_peer(v->c, n->id);

	if (!n->watch.watchdog_ms || !n->both_go_on || !peer || !peer->away_index || !s ||
	    disk_witness_obstacle(v->c, s->name))
		return cluster_watchdog_text(v->c, n);
	return hv_xasprintf("watchdog %g s; the disk witness is on standby until %s is back",
			    n->watch.watchdog_ms / 1000.0, peer->name);
}
