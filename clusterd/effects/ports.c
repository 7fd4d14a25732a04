/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/effects/ports.h"

#include <string.h>

/* For one class of peers, in one direction. */
struct difference {
	struct traffic after, opens, closes;
};

static void find_difference(const struct traffic *before, struct difference *d)
{
	d->opens = d->after;
	traffic_subtract(&d->opens, before);
	d->closes = *before;
	traffic_subtract(&d->closes, &d->after);
}

static void add(struct port_changes *changes, enum effect_kind kind, const struct traffic *t,
		bool outgoing, const char *who, bool sweeping)
{
	_cleanup_free_ char *ports = traffic_text(t);

	if (!ports || !*ports)
		return;
	changes->at = hv_xrealloc(changes->at, changes->count + 1, sizeof(*changes->at));
	changes->at[changes->count++] = (struct port_change){
	    kind, hv_xasprintf("%s %s %s", ports, outgoing ? "to" : "from", who), sweeping};
}

/* A wide opening is told with the ports that were open before, or it would read as if it spared them. */
static void add_both(struct port_changes *changes, const struct difference *d, bool outgoing,
		     const char *who)
{
	const bool wide = traffic_is_wide(&d->opens);

	add(changes, EFFECT_PORT_OPENS, wide ? &d->after : &d->opens, outgoing, who, wide);
	add(changes, EFFECT_PORT_CLOSES, &d->closes, outgoing, who, false);
}

/* "10.0.0.0/8", "tag:app". NULL: the rule is for everybody. The caller frees. */
static char *peers_of_rule(const struct vm_rule *r)
{
	if (r->peer)
		return hv_xstrdup(r->peer);
	return r->rule.peer == PEER_ANY ? NULL : firewall_rule_addresses(&r->rule);
}

struct direction {
	const struct vm_rules *before, *after;
	bool outgoing;
	struct difference of_all;
	struct name_list seen;
	bool has_exception; /* some peers keep what all others lose, or the reverse */
	bool lets_any_through;
};

/* Does a change for a network spare some of it for these addresses within? */
static bool is_spared(const struct direction *way, const struct vm_rule *narrow,
		      const struct difference *of_wide)
{
	const struct peers peers = {.network = &narrow->rule};
	struct traffic before, opens = of_wide->opens, closes = of_wide->closes;
	struct difference d;

	reach_of(way->before, way->outgoing, &peers, &before);
	reach_of(way->after, way->outgoing, &peers, &d.after);
	find_difference(&before, &d);
	traffic_subtract(&opens, &d.opens);
	traffic_subtract(&closes, &d.closes);
	return !traffic_is_empty(&opens) || !traffic_is_empty(&closes);
}

/* "10.0.0.0/8 but 10.0.5.7". What changes for the latter has a line of its own. The caller frees. */
static char *without_spared(const struct direction *way, const struct vm_rule *wide,
			    const char *name, const struct difference *d)
{
	const struct vm_rules *both[] = {way->before, way->after};
	_cleanup_name_list_ struct name_list spared = {0};
	_cleanup_free_ char *list = NULL;

	for (size_t k = 0; k < ARRAY_SIZE(both); k++) {
		for (const struct vm_rule *r = both[k]->at; r < both[k]->at + both[k]->count; r++) {
			_cleanup_free_ char *narrow = NULL;

			if (r->rule.peer != PEER_ADDRESSES || !vm_rule_concerns(r, way->outgoing) ||
			    !rule_has_addresses_of(&wide->rule, &r->rule) ||
			    rule_has_addresses_of(&r->rule, &wide->rule) || !is_spared(way, r, d))
				continue;
			narrow = firewall_rule_addresses(&r->rule);
			name_list_add(&spared, narrow);
		}
	}
	list = name_list_text(&spared);
	return list ? hv_xasprintf("%s but %s", name, list) : hv_xstrdup(name);
}

/* Only the changes that everybody does not get as well. */
static void compare_named(struct direction *way, const struct vm_rule *r,
			  struct port_changes *changes)
{
	_cleanup_free_ char *name = peers_of_rule(r), *who = NULL;
	const struct peers peers = {.network = r->peer ? NULL : &r->rule,
				    .names = {r->peer ? &name : NULL, r->peer != NULL}};
	struct traffic before, excepted;
	struct difference d;

	if (!name || !vm_rule_concerns(r, way->outgoing) || name_list_has(&way->seen, name))
		return;
	name_list_add(&way->seen, name);
	reach_of(way->before, way->outgoing, &peers, &before);
	reach_of(way->after, way->outgoing, &peers, &d.after);
	find_difference(&before, &d);
	way->lets_any_through |= !traffic_is_empty(&d.after);
	excepted = d.after;
	traffic_subtract(&excepted, &way->of_all.after);
	way->has_exception |= !traffic_is_empty(&excepted);
	traffic_subtract(&d.opens, &way->of_all.opens);
	traffic_subtract(&d.closes, &way->of_all.closes);
	/* A project's own groups name "team/tag:app". */
	if (r->peer)
		who = hv_xstrdup(strchr(name, '/') ? strchr(name, '/') + 1 : name);
	else if (!traffic_is_empty(&d.opens) || !traffic_is_empty(&d.closes))
		who = without_spared(way, r, name, &d);
	if (who)
		add_both(changes, &d, way->outgoing, who);
}

static void compare_direction(struct direction *way, struct port_changes *changes)
{
	const struct vm_rules *both[] = {way->before, way->after};
	const struct difference *d = &way->of_all;
	struct traffic before;
	bool wide;

	reach_of(way->before, way->outgoing, &(struct peers){0}, &before);
	reach_of(way->after, way->outgoing, &(struct peers){0}, &way->of_all.after);
	find_difference(&before, &way->of_all);
	way->lets_any_through = !traffic_is_empty(&d->after);
	for (size_t k = 0; k < ARRAY_SIZE(both); k++)
		for (size_t i = 0; i < both[k]->count; i++)
			compare_named(way, &both[k]->at[i], changes);
	wide = traffic_is_wide(&d->opens);
	add(changes, EFFECT_PORT_OPENS, wide ? &d->after : &d->opens, way->outgoing, "everybody",
	    wide);
	add(changes, EFFECT_PORT_CLOSES, &d->closes, way->outgoing,
	    way->has_exception ? "all whom no rule names" : "everybody",
	    way->outgoing ? traffic_is_wide(&d->closes) : !way->lets_any_through);
	name_list_done(&way->seen);
}

void ports_compare(const struct vm_rules *before, const struct vm_rules *after,
		   struct port_changes *ret)
{
	for (int outgoing = 0; outgoing < 2; outgoing++) {
		struct direction way = {.before = before, .after = after, .outgoing = outgoing};

		compare_direction(&way, ret);
	}
}

void ports_compare_peers(const struct vm_rules *rules, const struct peers *before,
			 const struct peers *after, const char *who, struct port_changes *ret)
{
	for (int outgoing = 0; outgoing < 2; outgoing++) {
		struct traffic was;
		struct difference d;

		reach_of(rules, outgoing, before, &was);
		reach_of(rules, outgoing, after, &d.after);
		find_difference(&was, &d);
		add_both(ret, &d, outgoing, who);
	}
}

void port_changes_done(struct port_changes *changes)
{
	for (size_t i = 0; i < changes->count; i++)
		free(changes->at[i].detail);
	free(changes->at);
}
