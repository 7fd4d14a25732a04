/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_now.h"

/* A failover that begins later than this after the return of decisions has another cause. */
#define RESUMED_US (10 * HV_US_PER_S)

bool view_corosync_hangs(const struct view *v)
{
	return node_set_has(&v->seen.silent, v->self) && !v->current;
}

/* A corosync that hangs still names the hosts of its last ring. */
static bool in_ring(const struct view *v, hv_node_id id)
{
	return node_set_has(&v->seen.ring, id) && !view_corosync_hangs(v);
}

bool view_decides(const struct view *v)
{
	return v->current && !cluster_barrier(v->c);
}

bool view_is_stalled(const struct view *v)
{
	return !v->current && v->seen.stuck_ms >= SEEN_SETTLED_MS;
}

/* ---- votes */

/* A clusterd that hangs stays in corosync's group. */
static bool works(const struct view *v, hv_node_id id)
{
	const struct node *n = cluster_node(v->c, id);
	bool in_group = false;

	for (size_t i = 0; i < v->status->n_view; i++)
		in_group |= v->status->view[i] == id;
	if (!in_group || id == v->self)
		return in_group;
	return v->current ? !(n && n->away_index) : !node_set_has(&v->seen.silent, id);
}

void view_working(const struct view *v, struct node_set *ret)
{
	ret->n = 0;
	for (size_t i = 0; i < v->status->n_view; i++)
		if (works(v, v->status->view[i]))
			node_set_add(ret, v->status->view[i]);
}

struct vote_count view_votes(const struct view *v)
{
	const struct rl_status *s = v->status;
	const struct vote_info *info = v->seen.votes;
	struct vote_count count = {s->votes, s->votes_total, s->quorate};
	struct node_set group;

	node_set_from(&group, s->view, s->n_view);
	for (size_t i = 0; v->list && i < v->list->n_nodes; i++) {
		const struct nodelist_node *n = &v->list->nodes[i];

		if (node_set_has(&group, n->id) && !works(v, n->id) && count.present >= n->votes)
			count.present -= n->votes;
	}
	if (info) {
		count.present += info->device_votes ? info->device_has : 0;
		count.total += info->device_has;
		/* corosync also expects the vote of a witness whose client does not run. */
		if (count.total < info->expected)
			count.total = info->expected;
	}
	/* corosync also counts the hosts whose clusterd is gone. */
	count.quorate &= v->current || count.present >= s->votes_needed;
	/* With two_node corosync calls one host quorate, also if that may have missed decisions. */
	if (view_is_stalled(v) && !s->caught_up && 2 * s->votes <= s->votes_total)
		count.quorate = false;
	count.quorate &= !view_corosync_hangs(v);
	return count;
}

/* ---- hosts */

bool view_self_is_apart(const struct view *v)
{
	const struct lease_report *probes = v->seen.probes;

	if (v->current)
		return false;
	/* A host whose own messages do not return has a corosync that hangs. */
	if (v->status->phase == RL_DOWN || v->status->phase == RL_LEFT_OUT ||
	    node_set_has(&v->seen.silent, v->self))
		return true;
	/* Hosts that are ready, and yet missing in this ring, have one of their own. */
	return probes && probes->dispensable && !node_set_within(&v->seen.probed, &v->seen.ring);
}

enum node_state view_node_state(const struct view *v, const struct node *n)
{
	bool member = n->state == NODE_ONLINE || n->state == NODE_JOINING;

	if (!view_is_stalled(v))
		return n->state;
	if (n->id == v->self && view_self_is_apart(v))
		return NODE_MANAGER_DOWN;
	if (n->id == v->self || works(v, n->id))
		return member ? n->state : NODE_JOINING;
	if (view_hears(v, n->id) && view_self_is_apart(v) && member)
		return n->state;
	if (view_hears(v, n->id) || in_ring(v, n->id))
		return n->state == NODE_OFFLINE ? NODE_OFFLINE : NODE_MANAGER_DOWN;
	return n->state == NODE_OFFLINE ? NODE_OFFLINE : NODE_LOST;
}

const char *view_node_correction(const struct view *v, const struct node *n)
{
	enum node_state state = view_node_state(v, n);

	if (state == n->state)
		return NULL;
	if (state == NODE_JOINING)
		return "it waits for the cluster to go on";
	if (state == NODE_LOST)
		return "this host neither sees nor hears it";
	if (n->id == v->self)
		return "this host has dropped out of the cluster";
	return node_set_has(&v->seen.ring, n->id) ? "its clusterd does not answer"
						  : "it is missing in corosync's ring";
}

bool view_is_apart(const struct view *v, const struct node *n)
{
	enum node_state state = view_node_state(v, n);

	if (state != NODE_OFFLINE)
		return state == NODE_MANAGER_DOWN;
	if (view_is_stalled(v))
		return view_hears(v, n->id) || in_ring(v, n->id);
	return n->apart.leased;
}

char *view_unrecorded(const struct view *v)
{
	const struct node *self = cluster_node(v->c, v->self);
	const char *storage = v->seen.storage_news;

	if (!self || !cluster_barrier(v->c))
		return NULL;
	if (v->seen.observed && (v->seen.guests != NULL) != self->hypervisor_ok)
		return hv_xasprintf("libvirt on %s %s", self->name,
				    v->seen.guests ? "answers again" : "does not answer");
	if (storage)
		return *storage
			   ? hv_xasprintf("storage %s cannot be used on %s", storage, self->name)
			   : hv_xasprintf("the storages on %s work again", self->name);
	if (v->status->n_members > 1)
		return hv_xstrdup("libvirt or a storage may have failed on another member");
	return NULL;
}

/* ---- the past */

void view_last_members(const struct view *v, struct node_set *ret)
{
	*ret = v->seen.last_members;
	for (size_t i = 0; !v->seen.last_members.n && i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		/* Behind a barrier the state's epoch is not effective, and the former one may have had the host. */
		if (n->state == NODE_ONLINE || n->state == NODE_JOINING || n->barrier)
			node_set_add(ret, n->id);
	}
}

bool view_ran_last(const struct view *v)
{
	struct node_set last;

	view_last_members(v, &last);
	return v->list && v->list->n_nodes == 2 && !v->status->needs_state && last.n == 1 &&
	       last.ids[0] == v->self;
}

uint64_t view_failover_delay_us(const struct view *v, const struct failover *f)
{
	const struct vanished *it = absences_find(v->seen.absences, f->victim);

	if (!it || !it->resumed_us || f->detected_us + RESUMED_US < it->resumed_us ||
	    f->detected_us > it->resumed_us + RESUMED_US ||
	    f->detected_us < it->from_us + SEEN_SETTLED_MS * HV_US_PER_MS)
		return 0;
	return f->detected_us - it->from_us;
}
