/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_condition.h"

#include "clusterd/views/view_now.h"
#include "proto/message.h"

#include <string.h>

/* The conditions of 32 hosts must leave room for the rest of a status. */
#define WORDED_BYTES 16384
#define LISTED_MAX 256
#define DOUBT "DO NOT RELY ON THIS FORECAST: "

bool view_condition_at(const struct view *v, const struct node *n, size_t i, Hv__Condition *ret)
{
	bool own = n->id == v->self && v->conditions;
	bool up =
	    n->state == NODE_ONLINE || n->state == NODE_JOINING || n->state == NODE_MANAGER_DOWN;

	if (own ? i >= v->conditions->n_items : !up || i >= n->n_conditions)
		return false;
	*ret = own ? *v->conditions->items[i] : node_condition_at(n, i);
	ret->node = n->name;
	return true;
}

static bool next_of_host(const struct view *v, const struct node *n, struct condition_walk *w)
{
	/* The reported copies of the rows about its configuration are damped, and so may be old. */
	while (view_condition_at(v, n, w->next++, &w->it))
		if (!setup_condition_has_code(w->it.code))
			return true;
	if (n->state != NODE_ONLINE || !setup_condition_next(v->c, n, &w->setup, &w->it))
		return false;
	w->it.node = n->name;
	return true;
}

bool view_next_condition(const struct view *v, struct condition_walk *w)
{
	if (w->only)
		return next_of_host(v, w->only, w);
	for (; w->node < cluster_node_count(v->c); w->node++, w->next = w->setup.next = 0)
		if (next_of_host(v, cluster_node_at(v->c, w->node), w))
			return true;
	return false;
}

/* ---- protection */

static bool unprotects(const Hv__Condition *it, const char *whom)
{
	return strcmp(it->unprotects, whom) == 0;
}

static bool concerns(const Hv__Condition *it, const struct vm *vm)
{
	if (!unprotects(it, "vms"))
		return !unprotects(it, "none");
	for (size_t i = 0; i < it->n_vms; i++)
		if (strcmp(it->vms[i], vm->name) == 0)
			return true;
	return false;
}

struct lack view_cluster_condition(const struct view *v)
{
	Hv__Condition it;

	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		for (size_t k = 0; view_condition_at(v, cluster_node_at(v->c, i), k, &it); k++)
			if (unprotects(&it, "cluster"))
				return (struct lack){it.text, it.remedy};
	return (struct lack){0};
}

struct lack view_vm_condition(const struct view *v, const struct node *n, const struct vm *vm)
{
	Hv__Condition it;

	for (size_t i = 0; view_condition_at(v, n, i, &it); i++)
		if (concerns(&it, vm))
			return (struct lack){it.text, it.remedy};
	return (struct lack){0};
}

char *view_forecast_doubt(const struct view *v)
{
	bool of_cluster = view_cluster_condition(v).why != NULL;
	_cleanup_free_ char *unrecorded = view_unrecorded(v);

	if (unrecorded && !of_cluster)
		return hv_xasprintf(DOUBT "%s, which the cluster cannot record until the missing "
					  "hosts are back or proven off.",
				    unrecorded);
	for (struct condition_walk w = {0}; view_next_condition(v, &w);)
		if (of_cluster ? unprotects(&w.it, "cluster") : !unprotects(&w.it, "none"))
			return hv_xasprintf(DOUBT "on %s %s; %s.", w.it.node, w.it.text,
					    w.it.remedy);
	return NULL;
}

/* ---- lists */

void view_conditions(const struct view *v, const struct node *only, struct view_budget *b,
		     Hv__Condition ***list, size_t *count)
{
	size_t bytes = 0;

	for (int errors = 1; errors >= 0; errors--) {
		for (struct condition_walk w = {.only = only}; view_next_condition(v, &w);) {
			if (condition_is_error(&w.it) != errors || *count == LISTED_MAX)
				continue;
			bytes += hv__condition__get_packed_size(&w.it);
			if (bytes > WORDED_BYTES) {
				w.it.text = w.it.remedy = view_str(NULL);
				w.it.n_vms = 0;
			}
			view_add(b, list, count, message_copy(&w.it.base));
		}
	}
}

/* The remedy for a configuration differs from host to host. */
static bool stands_alone(const Hv__Condition *it)
{
	return *it->text && setup_condition_has_code(it->code);
}

/* NULL: the warning of an earlier condition counts this one. */
static char *warning_of(const Hv__StatusResponse *s, size_t at)
{
	const Hv__Condition *it = s->conditions[at];
	_cleanup_free_ char *others = NULL;
	size_t more = 0;

	for (size_t i = 0; i < s->n_conditions && !stands_alone(it); i++) {
		if (i == at || stands_alone(s->conditions[i]) ||
		    strcmp(s->conditions[i]->code, it->code) != 0)
			continue;
		if (i < at)
			return NULL;
		more++;
	}
	others = more ? hv_xasprintf(" and %zu more", more) : hv_xstrdup("");
	return hv_xasprintf("host %s%s: %s; %s", it->node, others, *it->text ? it->text : it->code,
			    *it->remedy ? it->remedy : "see 'hvcluster check'");
}

void view_condition_warnings(struct view_budget *b, Hv__StatusResponse *s)
{
	for (size_t i = 0; i < s->n_conditions; i++) {
		_cleanup_free_ char *text = warning_of(s, i);

		if (!text || strlen(text) > b->left)
			continue;
		b->left -= strlen(text);
		MESSAGE_APPEND(s, warnings, steal_ptr(text));
	}
}

void view_setup_lines(const struct view *v, const struct node *n, Hv__NodeInfo *info)
{
	Hv__Condition it;

	for (struct setup_walk w = {0}; setup_condition_next(v->c, n, &w, &it);)
		MESSAGE_APPEND(info, setup, hv_xasprintf("%s; %s", it.text, it.remedy));
}
