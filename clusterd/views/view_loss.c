/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_loss.h"

#include "base/text.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_zone.h"
#include "fence/selfguard.h"
#include "proto/condition_list.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/state/level.h"

#define TELLS_REFUSALS_LEVEL 20 /* a host of a former release raises no lease-refused */
#define NAMED 4			/* hosts in a sentence */

static enum selfguard_policy policy_of(const struct cluster *c)
{
	uint64_t grace_us;
	enum selfguard_policy policy = (enum selfguard_policy)cluster_quorum_loss(c, &grace_us);

	return cluster_arm(c) == ARMED || policy == SELFGUARD_IGNORE ? policy : SELFGUARD_FREEZE;
}

bool view_ignores_quorum(const struct view *v)
{
	return policy_of(v->c) == SELFGUARD_IGNORE;
}

static bool has_watchdog(const struct cluster *c, const struct node *n)
{
	return cluster_watchdogs_on(c) && n->watch.watchdog_ms;
}

/* Without clusterd nobody carries quorum_loss out, and nobody reads the disk witness. */
static bool has_clusterd(const struct node *n)
{
	return !n->away_index || !n->in_ring;
}

/* ---- grants */

static bool are_probing(const struct view *v, const struct node *a, const struct node *b)
{
	bool hears_a = a->id == v->self || node_set_has(&v->seen.probed, a->id);
	bool hears_b = b->id == v->self || node_set_has(&v->seen.probed, b->id);

	if (!v->seen.probes || (hears_a && hears_b))
		return true;
	/* The fault may be this host's own: another member says so if it has one, too. */
	return a->id != v->self && b->id != v->self &&
	       !node_has_condition(hears_a ? a : b, PROBES_LOST_CODE);
}

/* Only a member clears a mark, so a host that is apart refuses all who were away when it left. */
static bool refuses(const struct view *v, const struct node *giver, const struct node *taker)
{
	if (!giver->away_index)
		return false;
	if (taker->away_index || taker->feature < TELLS_REFUSALS_LEVEL)
		return !taker->away_index && taker->since_us > giver->away_us;
	if (taker->id == v->self)
		return node_set_has(&v->seen.refusers, giver->id);
	return node_has_condition(taker, LEASE_REFUSED_CODE);
}

/* *ret_refuser: a host whose grant would have made the difference. */
static bool has_direct_lease(const struct view *v, const struct node *n,
			     const struct node_set *alive, hv_node_id *ret_refuser)
{
	uint64_t all = 0, granted = 0, refused = 0;
	hv_node_id refuser = 0;

	if (!gate_open(v->c, GATE_DIRECT_LEASE) || (v->list && v->list->minority_rules) ||
	    (n->away_index && !n->apart.leased))
		return false;
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *giver = cluster_node_at(v->c, i);

		all += giver->votes;
		if (!node_set_has(alive, giver->id) ||
		    (giver->away_index && !giver->apart.leased) ||
		    (giver != n && !are_probing(v, giver, n)))
			continue;
		if (giver != n && refuses(v, giver, n)) {
			refused += giver->votes;
			refuser = giver->id;
		} else {
			granted += giver->votes;
		}
	}
	if (2 * granted <= all && 2 * (granted + refused) > all)
		*ret_refuser = refuser;
	return 2 * granted > all;
}

/* ---- the disk witness */

/* A host that knows of a lasting fault unbinds itself, and the state shows that. */
static bool witness_fails(const struct view *v, const char *zone)
{
	return disk_witness_is_in(v->c, zone) || v->seen.witness_missed;
}

static bool is_witnessed(const struct view *v, const struct node *n, const char *zone)
{
	return n->witness && has_clusterd(n) && !witness_fails(v, zone);
}

/* A bound host takes no lease from a ring without its peer, unless it has won already. */
static bool loses_peer_and_witness(const struct view *v, const struct node *n, const char *zone,
				   const struct node_set *alive)
{
	const struct node *peer = disk_witness_peer(v->c, n->id);

	return n->witness && has_watchdog(v->c, n) && peer && peer->state != NODE_OFFLINE &&
	       !node_set_has(alive, peer->id) && witness_fails(v, zone);
}

/* ---- the aftermath */

static void left_after(const struct cluster *c, const hv_node_id *lost, size_t count,
		       struct node_set *ret)
{
	ret->n = 0;
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (node_is_member(n) || n->state == NODE_MANAGER_DOWN || n->apart.leased)
			node_set_add(ret, n->id);
	}
	for (size_t i = 0; i < count; i++)
		node_set_remove(ret, lost[i]);
}

/* True: the host has lost its lease, and has left a->runs. */
static bool judge(const struct view *v, const struct node *n, const char *zone,
		  struct node_set *alive, struct aftermath *a)
{
	enum selfguard_policy policy = has_clusterd(n) ? policy_of(v->c) : SELFGUARD_FREEZE;
	hv_node_id refuser = 0;

	if (has_direct_lease(v, n, alive, &refuser) || is_witnessed(v, n, zone))
		return false;
	if (has_watchdog(v->c, n) || (policy == SELFGUARD_SELF_FENCE && n->owned.count)) {
		node_set_add(&a->resets, n->id);
		node_set_remove(alive, n->id);
	} else if (policy == SELFGUARD_STOP) {
		node_set_add(&a->stops, n->id);
	} else {
		return false;
	}
	node_set_remove(&a->runs, n->id);
	if (refuser && !a->refused) {
		a->refused = n->id;
		a->refuser = refuser;
	}
	return true;
}

static void live_without_quorum(const struct view *v, const char *zone, struct aftermath *a)
{
	struct node_set alive = a->runs;

	for (size_t i = 0; i < a->runs.n;)
		i = judge(v, cluster_node(v->c, a->runs.ids[i]), zone, &alive, a) ? 0 : i + 1;
}

/* This host knows only its own vote of the witness. The other one of two says if it lacks it. */
static bool lacks_vote(const struct view *v, const struct node *n, const struct node_set *alive)
{
	return n->id != v->self && alive->n == 1 && node_has_condition(n, NEEDS_BOTH_CODE) &&
	       !view_ignores_quorum(v);
}

struct aftermath view_aftermath(const struct view *v, const char *zone, const hv_node_id *lost,
				size_t count)
{
	struct aftermath a = {.quorate = view_outvotes_zone(v, zone, lost, count, false)};

	left_after(v->c, lost, count, &a.runs);
	for (size_t i = 0; i < a.runs.n; i++) {
		const struct node *n = cluster_node(v->c, a.runs.ids[i]);

		a.by_disk_witness |= loses_peer_and_witness(v, n, zone, &a.runs);
		a.quorate &= !a.by_disk_witness && !lacks_vote(v, n, &a.runs);
	}
	if (!a.quorate)
		live_without_quorum(v, zone, &a);
	return a;
}

/* ---- words */

/* `one` and `many` are the verb's phrase for one host and for several. */
static void add_clause(const struct view *v, struct buffer *text, const struct node_set *hosts,
		       const char *one, const char *many)
{
	if (!hosts->n)
		return;
	buffer_printf(text, "; ");
	if (hosts->n > NAMED)
		buffer_printf(text, "%zu hosts", hosts->n);
	for (size_t i = 0; hosts->n <= NAMED && i < hosts->n; i++)
		buffer_printf(text, "%s%s",
			      !i		 ? ""
			      : i + 1 < hosts->n ? ", "
						 : " and ",
			      view_node_name(v, hosts->ids[i]));
	buffer_printf(text, " %s", hosts->n == 1 ? one : many);
}

char *view_aftermath_text(const struct view *v, const struct aftermath *a)
{
	struct buffer text = {0};

	buffer_printf(&text, "QUORUM IS LOST: nothing is begun");
	add_clause(v, &text, &a->resets, "resets itself", "reset themselves");
	if (a->refused)
		buffer_printf(&text, ", because %s is apart and grants %s no lease",
			      view_node_name(v, a->refuser), view_node_name(v, a->refused));
	else if (a->by_disk_witness)
		buffer_printf(&text, ", because the disk witness does not work");
	add_clause(v, &text, &a->stops, "shuts its VMs down", "shut their VMs down");
	add_clause(v, &text, &a->runs, "keeps its VMs", "keep their VMs");
	return text.data;
}

char *view_device_loss_text(const struct view *v)
{
	struct aftermath a = {0};

	left_after(v->c, NULL, 0, &a.runs);
	if (view_ignores_quorum(v))
		return hv_xstrdup("the cluster goes on without a quorum (quorum_loss=ignore)");
	live_without_quorum(v, NULL, &a);
	return view_aftermath_text(v, &a);
}

/* With `now`, systemd takes the host down, and the others close their watchdogs first (site_shutdown.h). */
static const char *leaving_host(const Hv__Command *cmd)
{
	if (cmd->body_case == HV__COMMAND__BODY_NODE_DRAIN)
		return cmd->node_drain->node;
	return cmd->body_case == HV__COMMAND__BODY_NODE_SHUTDOWN && !cmd->node_shutdown->cancel &&
		       !cmd->node_shutdown->now
		   ? cmd->node_shutdown->node
		   : NULL;
}

char *view_fence_warning(const struct view *v, const Hv__Command *cmd)
{
	const struct node *n = cmd->body_case == HV__COMMAND__BODY_NODE_FENCE
				   ? cluster_node_by_name(v->c, cmd->node_fence->node)
				   : NULL;
	_cleanup_free_ char *text = NULL;
	struct aftermath a;

	if (!n || !node_is_member(n))
		return NULL;
	a = view_aftermath(v, NULL, &n->id, 1);
	if (a.quorate)
		return NULL;
	text = view_aftermath_text(v, &a);
	return hv_xasprintf("its VMs stay down, because %s. Bring the missing vote back first (see "
			    "'hvcluster quorum')",
			    text);
}

/* A shutdown moves or stops only managed VMs. */
char *view_unmanaged_warning(const struct view *v, const Hv__Command *cmd)
{
	const char *name =
	    cmd->body_case == HV__COMMAND__BODY_NODE_SHUTDOWN ? leaving_host(cmd) : NULL;
	const struct node *n = name ? cluster_node_by_name(v->c, name) : NULL;
	_cleanup_buffer_ struct buffer vms = {0};
	size_t count = 0;

	for (size_t i = 0; n && i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];

		if (!vm->managed && count++ < NAMED)
			buffer_join(&vms, ", ", "%s", vm->name);
	}
	if (count > NAMED)
		buffer_printf(&vms, " and %zu more", count - NAMED);
	return count ? hv_xasprintf("VMs that are not managed go down with the host: %s", vms.data)
		     : NULL;
}

char *view_leaving_warning(const struct view *v, const Hv__Command *cmd)
{
	const char *name = leaving_host(cmd);
	const struct node *n = name ? cluster_node_by_name(v->c, name) : NULL;
	_cleanup_free_ char *text = NULL;
	struct aftermath a;

	if (!n || !node_is_member(n))
		return NULL;
	a = view_aftermath(v, NULL, &n->id, 1);
	if (a.quorate || !(a.resets.n + a.stops.n + a.runs.n))
		return NULL;
	text = view_aftermath_text(v, &a);
	return hv_xasprintf("if its power is cut or its corosync is stopped, %s. Bring the missing "
			    "vote back first (see 'hvcluster quorum'); or take it down only by "
			    "systemctl, which spares the other hosts' VMs",
			    text);
}
