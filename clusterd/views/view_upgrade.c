/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How far an upgrade is, host by host (resource/controller/maintenance/upgrade.h). */
#include "clusterd/views/view_items.h"

#include "base/plural.h"
#include "clusterd/firewall/prepare.h"
#include "quorum/view.h"
#include "resource/state/level.h"

#include <string.h>

static bool is_up_outside(const struct view *v, hv_node_id id)
{
	struct node_set group;

	node_set_from(&group, v->status->view, v->status->n_view);
	return node_set_has(&v->seen.ring, id) && !node_set_has(&group, id);
}

void view_awaited(const struct view *v, char ***ret_names, size_t *ret_count)
{
	char **names = hv_xcalloc(HV_MAX_NODES, sizeof(char *));
	size_t n = 0;

	for (size_t i = 0; v->list && i < v->list->n_nodes; i++)
		if (is_up_outside(v, v->list->nodes[i].id))
			names[n++] = view_str(v->list->nodes[i].name);
	*ret_names = names;
	*ret_count = n;
}

/* The highest level that any host speaks. */
static uint32_t newest(const struct cluster *c)
{
	uint32_t level = cluster_feature(c);

	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i)->feature > level)
			level = cluster_node_at(c, i)->feature;
	return level;
}

/* What is missing on this host before the cluster's level can rise; NULL: nothing. Static. */
static const char *missing(const struct view *v, const struct node *n)
{
	uint32_t level = newest(v->c);

	if (!n->configured || n->feature >= level)
		return NULL;
	if (is_up_outside(v, n->id))
		return "is up, with the former release or without clusterd: install the new "
		       "release, "
		       "and run 'hvcluster upgrade restart' there";
	if (!n->feature)
		return "has never been a member";
	if (n->state != NODE_ONLINE && n->state != NODE_JOINING)
		return "is away, and ran the former release last";
	return "runs the former release: install the new one, and run 'hvcluster upgrade restart' "
	       "there";
}

static uint64_t trial_left_ms(const struct view *v)
{
	uint64_t until_us = cluster_trial_us(v->c);

	return until_us > v->now_us ? (until_us - v->now_us) / HV_US_PER_MS : until_us ? 1 : 0;
}

char *view_upgrade_text(const struct view *v)
{
	uint64_t left_ms = trial_left_ms(v);
	char *text = NULL;

	if (left_ms)
		return hv_xasprintf(
		    "every host runs the new release; the upgrade ends with 'hvcluster upgrade "
		    "finish', or in %u hour%s. Until then each host may go back",
		    (unsigned)(left_ms / 3600000 + 1), plural(left_ms / 3600000 + 1));
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);
		char *more;

		if (!missing(v, n))
			continue;
		more = hv_xasprintf("%s%s", text ? text : "waits for ", n->name);
		free(text);
		text = hv_xasprintf("%s, ", more);
		free(more);
	}
	if (text)
		text[strlen(text) - 2] = '\0';
	return text;
}

static Hv__UpgradeHost *host(const struct view *v, const struct node *n)
{
	Hv__UpgradeHost *h = hv_xcalloc(1, sizeof(*h));

	hv__upgrade_host__init(h);
	h->name = view_str(n->name);
	h->version = view_str(n->version);
	h->level = n->feature;
	h->missing = view_str(missing(v, n));
	return h;
}

/* Status has the firewall's warning in a line of its own. */
static char *text_with_losses(const struct view *v)
{
	_cleanup_free_ char *text = view_upgrade_text(v);
	_cleanup_free_ char *closing =
	    trial_left_ms(v) ? firewall_upgrade_warning(v->c, v->kept) : NULL;

	return closing ? hv_xasprintf("%s; %s", text, closing) : steal_ptr(text);
}

enum hv_rc view_upgrade(const struct view *v, const Hv__UpgradeRequest *req, Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__UpgradeResponse *u = hv_xcalloc(1, sizeof(*u));

	(void)req;
	hv__upgrade_response__init(u);
	r->body_case = HV__CONTROL_RESPONSE__BODY_UPGRADE;
	r->upgrade = u;
	u->level = cluster_feature(v->c);
	u->ends_in_ms = trial_left_ms(v);
	u->text = text_with_losses(v);
	if (!u->text)
		u->text = hv_xstrdup(
		    "all hosts run releases of the cluster's level: there is nothing to do");
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		if (cluster_node_at(v->c, i)->configured)
			view_add(&budget, &u->hosts, &u->n_hosts,
				 host(v, cluster_node_at(v->c, i)));
	return HV_OK;
}
