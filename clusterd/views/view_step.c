/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_step.h"

#include "base/text.h"
#include "clusterd/requests/quorum_force.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_now.h"
#include "proto/message.h"

static const struct {
	const char *code, *order;
} steps[] = {
#define X(name, ...) {__VA_ARGS__},
    NEXT_STEP_LIST(X)
#undef X
};

bool view_hears_only_on_disk(const struct view *v, hv_node_id id)
{
	return view_hears(v, id) && !node_set_has(&v->seen.probed, id);
}

struct next_step view_step_for_apart(const struct view *v, hv_node_id id)
{
	const struct node *n = cluster_node(v->c, id);
	const struct lease_report *probes = v->seen.probes;
	bool bad_link = v->current && n && n->bad_link;

	for (size_t i = 0; probes && i < HV_MAX_NODES; i++)
		bad_link |= probes->hosts[i].id == id && probes->hosts[i].bad_link;
	if (node_set_has(&v->seen.ring, id) || (v->current && n && n->in_ring))
		return (struct next_step){NEXT_CLUSTERD, id};
	if (view_hears_only_on_disk(v, id))
		return (struct next_step){NEXT_RECONNECT, id};
	if (bad_link || (view_hears(v, id) && !node_set_has(&v->seen.on_links, id)))
		return (struct next_step){NEXT_NETWORK, id};
	return (struct next_step){NEXT_COROSYNC, id};
}

/* ---- a host that is not current */

/* NEXT_NONE: the fault is not this host's own. */
static enum next_code own_fault(const struct view *v)
{
	const struct rl_status *s = v->status;

	if (s->too_old)
		return NEXT_UPGRADE;
	if (s->disk_failed)
		return NEXT_DISK;
	if (v->list && v->list->no_votequorum)
		return NEXT_LOOK;
	if (v->seen.probes && v->seen.probes->bad_link)
		return NEXT_NETWORK;
	if (v->seen.corosync_held || !view_is_stalled(v))
		return NEXT_WAIT;
	if (s->phase == RL_DOWN)
		return NEXT_COROSYNC;
	if (s->phase != RL_NO_QUORUM && s->phase != RL_HELLO)
		return NEXT_WAIT;
	if (!view_self_is_apart(v))
		return NEXT_NONE;
	/* A ring of one needs no network, and a corosync without one still returns messages. */
	if (v->seen.on_links.n || view_corosync_hangs(v) ||
	    (v->seen.ring.n == 1 && !v->seen.probed.n))
		return NEXT_COROSYNC;
	return NEXT_NETWORK;
}

/* A host that was caught up can lead with half of the votes and the witness's. */
static bool lacks_only_the_witness(const struct view *v)
{
	const struct vote_info *info = v->seen.votes;

	return v->list && v->list->device_ms && info && !info->device_votes &&
	       v->status->caught_up && v->status->phase == RL_NO_QUORUM &&
	       view_votes(v).present + 1 == v->status->votes_needed && v->list->n_nodes % 2 == 0;
}

/* A host that was a member last is likelier to start than one that has long been in repair. */
static hv_node_id first_to_bring_back(const struct view *v, const struct node_set *missing)
{
	struct node_set last;

	view_last_members(v, &last);
	for (size_t i = 0; i < missing->n; i++)
		if (node_set_has(&last, missing->ids[i]))
			return missing->ids[i];
	return missing->ids[0];
}

struct next_step view_step_to_rejoin(const struct view *v)
{
	enum next_code own = own_fault(v);
	struct node_set missing;

	if (own != NEXT_NONE)
		return (struct next_step){own, own == NEXT_WAIT || own == NEXT_LOOK ? 0 : v->self};
	quorum_force_missing(v, &missing);
	for (size_t i = 0; i < missing.n; i++)
		if (node_set_has(&v->seen.ring, missing.ids[i]) || view_hears(v, missing.ids[i]))
			return view_step_for_apart(v, missing.ids[i]);
	if (!missing.n)
		return (struct next_step){NEXT_LOOK, 0};
	if (lacks_only_the_witness(v))
		return (struct next_step){NEXT_WITNESS, v->self};
	if (view_ran_last(v)) {
		_cleanup_free_ char *refusal = quorum_force_refusal(v);

		return refusal ? (struct next_step){NEXT_WAIT, 0}
			       : (struct next_step){NEXT_FORCE, missing.ids[0]};
	}
	return (struct next_step){NEXT_BRING_BACK, first_to_bring_back(v, &missing)};
}

/* ---- words */

/* After a boot the state may lack a host that corosync.conf names. */
static const char *name_of(const struct view *v, hv_node_id id)
{
	return !id || *view_node_name(v, id) ? view_node_name(v, id) : quorum_force_name(v, id);
}

Hv__NextStep *view_step(const struct view *v, struct next_step step, const char *command)
{
	const char *order = steps[step.code].order, *name = name_of(v, step.host);
	struct buffer text = {0};
	Hv__NextStep *item;

	if (step.code == NEXT_NONE)
		return NULL;
	item = MESSAGE_NEW(next_step);
	item->code = view_str(steps[step.code].code);
	item->node = view_str(name);
	for (const char *at = order; at && *at; at++)
		buffer_printf(&text, "%.*s", *at == '@' ? HV_NAME_MAX : 1, *at == '@' ? name : at);
	item->text = order ? text.data : view_str(command);
	return item;
}

static void add_last_run(const struct view *v, const char *peer, struct buffer *text)
{
	_cleanup_free_ char *refusal = quorum_force_refusal(v);
	struct node_set last;

	view_last_members(v, &last);
	if (view_ran_last(v))
		buffer_printf(text, " By its own log it ran last, after %s had left.", peer);
	if (last.n < 2 || v->status->needs_state)
		return;
	buffer_printf(text,
		      " By its own log it did not run last alone: %s may have gone on, and have "
		      "newer decisions.",
		      peer);
	if (!refusal)
		buffer_printf(text, " If %s is off for good, run 'hvcluster quorum force'.", peer);
}

char *view_waiting_text(const struct view *v)
{
	struct buffer text = {0};
	struct node_set missing;

	quorum_force_missing(v, &missing);
	if (!view_is_stalled(v) || !missing.n || view_self_is_apart(v) ||
	    (v->status->phase != RL_NO_QUORUM && v->status->phase != RL_HELLO))
		return NULL;
	buffer_printf(&text, "It waits for");
	for (size_t i = 0; i < missing.n; i++)
		buffer_printf(&text, "%s %s", i ? "," : "", name_of(v, missing.ids[i]));
	buffer_printf(&text, ".");
	if (v->list->n_nodes == 2)
		add_last_run(v, name_of(v, missing.ids[0]), &text);
	return text.data;
}
