/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Votes, and what would become of the cluster if one more were lost. */
#include "clusterd/requests/quorum_force.h"
#include "clusterd/views/view_disk_witness.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_loss.h"
#include "clusterd/views/view_now.h"
#include "clusterd/views/view_protection.h"
#include "clusterd/views/view_step.h"
#include "clusterd/views/view_zone.h"
#include "proto/code_list.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/state/zone.h"
#include "setup/corosync_conf.h"

#include <stdio.h>
#include <string.h>

struct voters {
	struct vote_info info;
	struct node_list nodes;
	struct node_set present;
	/* Nodes whose disk takes the log: their votes decide about a commit. */
	struct node_set holders;
};

static void voters_of(const struct view *v, struct voters *ret)
{
	memset(ret, 0, sizeof(*ret));
	if (v->seen.votes)
		ret->info = *v->seen.votes;
	for (size_t i = 0; v->list && i < v->list->n_nodes; i++)
		ret->nodes.nodes[ret->nodes.n++] = (struct rl_node_cfg){
		    .id = v->list->nodes[i].id, .votes = v->list->nodes[i].votes};
	view_working(v, &ret->present);
	ret->holders = ret->present;
	for (size_t i = 0; i < v->status->n_learners; i++)
		node_set_remove(&ret->holders, v->status->learners[i]);
}

/* ---- how many more nodes may be lost */

static char *predicate(uint32_t *codes, char *text)
{
	*codes |= CODE_OF_CLUSTER;
	return text;
}

static char *lose_text(const struct view *v, const struct voters *w, unsigned may, uint32_t *codes)
{
	const char *how = w->info.last_man_standing && may > 1 ? ", one after the other" : "";

	if (v->list && v->list->no_votequorum)
		return predicate(codes, hv_xstrdup("has no quorum: " VIEW_NO_VOTEQUORUM));
	if (!w->info.known)
		return hv_xstrdup("votequorum has not said yet");
	if (!view_votes(v).quorate)
		return hv_xstrdup("quorum is lost");
	if (!v->current)
		return hv_xstrdup("nothing is decided with this host");
	if (w->info.two_node && may)
		return predicate(codes, hv_xstrdup("may lose 1 more host, but then begins nothing "
						   "before that host is proven off"));
	if (!may)
		return hv_xstrdup("ONE MORE HOST FAILURE would lose quorum");
	return predicate(codes,
			 hv_xasprintf("may lose %u more host%s%s", may, may == 1 ? "" : "s", how));
}

static uint32_t may_lose(const struct view *v, char **ret_text, uint32_t *ret_codes)
{
	struct voters w;
	unsigned may;

	voters_of(v, &w);
	may =
	    v->current && v->status->quorate ? forecast_may_lose(&w.info, &w.nodes, &w.holders) : 0;
	/* The survivor of two hosts may also need its witness. */
	for (size_t i = 0; may && w.nodes.n == 2 && i < w.present.n; i++)
		may = view_aftermath(v, NULL, &w.present.ids[i], 1).quorate ? may : 0;
	*ret_codes = CODE_KNOWN;
	*ret_text = lose_text(v, &w, may, ret_codes);
	return may;
}

uint32_t view_may_lose(const struct view *v, char **ret_text)
{
	uint32_t codes;

	return may_lose(v, ret_text, &codes);
}

uint32_t view_may_lose_at_best(const struct view *v, hv_node_id without)
{
	struct node_set all = {0};
	struct voters w;

	voters_of(v, &w);
	for (size_t i = 0; i < w.nodes.n; i++)
		if (w.nodes.nodes[i].id != without)
			node_set_add(&all, w.nodes.nodes[i].id);
	w.info.device_votes = w.info.device_has > 0;
	w.info.expected = node_list_votes(&w.nodes, &all) + w.info.device_has;
	w.info.quorum = w.info.expected / 2 + 1;
	if (all.n == 2 && (without ? !w.info.device : w.info.two_node))
		w.info.quorum = 1;
	return forecast_may_lose(&w.info, &w.nodes, &all);
}

/* ---- what each loss would mean */

/* An earlier release has let the witness's machine become a host. */
static bool witness_is_among(const struct cluster *c, const hv_node_id *hosts, size_t count)
{
	for (size_t i = 0; c->list.device && c->list.base && i < count; i++) {
		const struct node *n = cluster_node(c, hosts[i]);

		if (n && ring_witness_is(c->list.base, n->name, n->addresses, n->n_addresses))
			return true;
	}
	return false;
}

bool view_outvotes_zone(const struct view *v, const char *zone, const hv_node_id *lost,
			size_t count, bool at_best)
{
	struct node_set left;
	struct voters w;

	voters_of(v, &w);
	w.present = w.holders;
	for (size_t i = 0; at_best && i < w.nodes.n; i++)
		node_set_add(&w.present, w.nodes.nodes[i].id);
	w.info.device_votes = (w.info.device_votes || at_best) &&
			      !zone_same(v->c->list.device_zone, zone) &&
			      !witness_is_among(v->c, lost, count);
	left = w.present;
	for (size_t i = 0; zone && i < w.present.n; i++)
		if (zone_same(zone_of_host(v->c, w.present.ids[i]), zone))
			node_set_remove(&left, w.present.ids[i]);
	for (size_t i = 0; i < count; i++)
		node_set_remove(&left, lost[i]);
	if (v->status->leads_alone)
		return node_set_has(&left, v->self);
	if (left.n < w.present.n && cluster_watchdogs_on(v->c) && disk_witness_is_in(v->c, zone))
		return false;
	return view_ignores_quorum(v) || forecast_quorate(&w.info, &w.nodes, &w.present, &left);
}

bool view_keeps_quorum(const struct view *v, const hv_node_id *lost, size_t count)
{
	return view_outvotes_zone(v, NULL, lost, count, false);
}

static char *loss_text(const struct view *v, const struct node *n, const struct forecast *f)
{
	const char *device = n->n_devices || cluster_watchdog_proves(v->c, n)
				 ? ""
				 : "; it has no fence device: 'hvcluster fence confirm' is needed";

	if (f->minority)
		return hv_xasprintf("goes on, but begins nothing before %s is proven off%s",
				    n->name, device);
	return hv_xasprintf("goes on; its VMs start elsewhere when it is proven off%s", device);
}

/* NULL: every VM would run again by itself. */
static char *harm_text(const struct view *v, const struct node *n, const struct forecast *f)
{
	if (!f->quorate)
		return hv_xstrdup("the cluster would lose its quorum");
	if (!n || (!n->vm_count && !f->minority))
		return NULL;
	if (site_text(v->c))
		return hv_xstrdup(site_text(v->c));
	if (cluster_arm(v->c) != ARMED)
		return hv_xstrdup("the cluster is disarmed, and would start no VM");
	if (!view_can_be_fenced(v, n))
		return hv_xasprintf("%s cannot be fenced, so VMs would wait for an administrator",
				    n->name);
	return view_capacity_text(v, n);
}

/* `n` is NULL for the quorum device. */
static void add_loss(const struct view *v, Hv__QuorumResponse *q, const struct node *n,
		     const struct forecast *f, char *text)
{
	_cleanup_free_ char *harm = harm_text(v, n, f);
	Hv__QuorumLoss *l = hv_xcalloc(1, sizeof(*l));

	hv__quorum_loss__init(l);
	l->lost = view_str(n ? n->name : "quorum device");
	l->device = !n;
	l->harm = view_str(harm);
	l->quorate = f->quorate;
	l->proof_first = f->quorate && f->minority && n;
	l->text = text;
	q->losses = hv_xrealloc(q->losses, q->n_losses + 1, sizeof(*q->losses));
	q->losses[q->n_losses++] = l;
}

static void add_device_loss(const struct view *v, const struct voters *w, Hv__QuorumResponse *q)
{
	struct forecast f = forecast_loss(&w->info, &w->nodes, &w->holders, 0);
	struct voters without = *w;
	unsigned may;

	if (!w->info.device_votes)
		return;
	f.quorate |= v->status->leads_alone;
	without.info.device_votes = false;
	may = forecast_may_lose(&without.info, &w->nodes, &w->holders);
	add_loss(v, q, NULL, &f,
		 f.quorate ? hv_xasprintf("goes on, and may then lose %u host%s", may,
					  may == 1 ? "" : "s")
			   : view_device_loss_text(v));
}

static void add_losses(const struct view *v, const struct voters *w, Hv__QuorumResponse *q)
{
	for (size_t i = 0; i < w->nodes.n; i++) {
		const struct node *n = cluster_node(v->c, w->nodes.nodes[i].id);
		struct aftermath after;
		struct forecast f;

		if (!n || (!node_set_has(&w->present, n->id) && !view_is_apart(v, n)))
			continue;
		f = forecast_loss(&w->info, &w->nodes, &w->holders, n->id);
		after = view_aftermath(v, NULL, &n->id, 1);
		f.quorate = after.quorate;
		add_loss(v, q, n, &f,
			 f.quorate ? loss_text(v, n, &f) : view_aftermath_text(v, &after));
	}
	add_device_loss(v, w, q);
}

static void add_nodes(const struct view *v, const struct voters *w, Hv__QuorumResponse *q)
{
	q->nodes = hv_xcalloc(w->nodes.n ? w->nodes.n : 1, sizeof(*q->nodes));
	for (size_t i = 0; i < w->nodes.n; i++) {
		const struct node *known = cluster_node(v->c, w->nodes.nodes[i].id);
		Hv__QuorumNode *n = hv_xcalloc(1, sizeof(*n));

		hv__quorum_node__init(n);
		n->name = view_str(quorum_force_name(v, w->nodes.nodes[i].id));
		n->votes = w->nodes.nodes[i].votes;
		n->present = node_set_has(&w->present, w->nodes.nodes[i].id);
		n->apart = !n->present &&
			   (known ? view_is_apart(v, known) : view_hears(v, w->nodes.nodes[i].id));
		q->nodes[q->n_nodes++] = n;
	}
}

static void add_force(const struct view *v, Hv__QuorumResponse *q)
{
	_cleanup_free_ char *why = quorum_force_refusal(v), *waiting = view_waiting_text(v);
	struct node_set missing;

	q->can_force = !why;
	q->force_text = view_str(why);
	q->waiting_text = view_str(waiting);
	q->ran_last = !v->current && view_ran_last(v);
	q->step = v->current ? NULL : view_step(v, view_step_to_rejoin(v), "hvcluster status");
	quorum_force_missing(v, &missing);
	q->missing = hv_xcalloc(missing.n ? missing.n : 1, sizeof(*q->missing));
	for (size_t i = 0; i < missing.n; i++)
		q->missing[q->n_missing++] = view_str(quorum_force_name(v, missing.ids[i]));
}

static char *mode_text(const struct vote_info *i)
{
	return hv_xasprintf("%s%s%s%s",
			    i->two_node ? "two_node"
			    : i->device ? "device"
					: "majority",
			    i->last_man_standing ? ", last_man_standing" : "",
			    i->wait_for_all ? ", wait_for_all" : "",
			    i->auto_tie_breaker ? ", auto_tie_breaker" : "");
}

enum hv_rc view_quorum(const struct view *v, const Hv__QuorumRequest *req _unused_,
		       Hv__ControlResponse *r)
{
	Hv__QuorumResponse *q = hv_xcalloc(1, sizeof(*q));
	struct voters w;

	hv__quorum_response__init(q);
	r->body_case = HV__CONTROL_RESPONSE__BODY_QUORUM;
	r->quorum = q;
	voters_of(v, &w);
	q->quorate = view_votes(v).quorate;
	q->active = v->current;
	q->votes = view_votes(v).present;
	q->votes_needed = v->status->votes_needed;
	q->votes_expected = w.info.expected;
	q->mode = mode_text(&w.info);
	if (w.info.device || (v->list && v->list->device_ms)) {
		q->device = view_str(w.info.device ? w.info.device_name : "(client not running)");
		q->device_zone = view_str(v->c->list.device_zone);
		q->device_votes = w.info.device_has;
		q->device_state = view_str(w.info.device_votes ? "votes"
					   : w.info.device_has ? "silent"
							       : "standby");
	}
	view_disk_witness(v, q);
	q->may_lose = may_lose(v, &q->may_lose_text, &q->codes);
	add_nodes(v, &w, q);
	if (q->quorate && q->active)
		add_losses(v, &w, q);
	add_force(v, q);
	return HV_OK;
}
