/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/effects/ports.h"

#include "resource/state/network.h"

#include <string.h>

#define OVERLAP_RULES 5
#define LOOKS_MAX 400000 /* at a pair of rules; about a second */
#define LOOKS_A_COMPARISON 40

/* For one class of peers, in one direction. */
struct difference {
	struct traffic after, opens, closes;
};

/* A project's own groups name "team/tag:app". */
static const char *as_typed(const char *peer)
{
	return strchr(peer, '/') ? strchr(peer, '/') + 1 : peer;
}

struct direction {
	const struct vm_rules *before, *after;
	bool outgoing;
	struct difference of_all;
	struct name_list seen;
	bool has_block;	    /* some peers get less than opens for everybody */
	bool has_exception; /* some peers keep what all others lose, or the reverse */
	bool lets_any_through;
	size_t *looks; /* at overlaps, in the whole comparison */
};

static void compare_for(const struct direction *way, const struct peers *before,
			const struct peers *after, struct difference *ret)
{
	reach_of(way->before, way->outgoing, before, &ret->closes);
	reach_of(way->after, way->outgoing, after, &ret->after);
	ret->opens = ret->after;
	traffic_subtract(&ret->opens, &ret->closes);
	traffic_subtract(&ret->closes, &ret->after);
}

static void leave_out(struct difference *d, const struct difference *told)
{
	traffic_subtract(&d->opens, &told->opens);
	traffic_subtract(&d->closes, &told->closes);
}

static bool is_none(const struct difference *d)
{
	return traffic_is_empty(&d->opens) && traffic_is_empty(&d->closes);
}

static void add(struct port_changes *changes, enum effect_kind kind, const struct traffic *t,
		bool outgoing, const char *who, bool sweeping)
{
	_cleanup_free_ char *ports = traffic_text(t);

	if (!ports || !*ports)
		return;
	changes->at = hv_xrealloc(changes->at, changes->count + 1, sizeof(*changes->at));
	changes->at[changes->count++] = (struct port_change){
	    kind, hv_xasprintf("%s %s %s", ports, outgoing ? "to" : "from", who), sweeping, NULL};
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

/* Does a change for a network spare some of it for these addresses within? */
static bool is_spared(const struct direction *way, const struct vm_rule *narrow,
		      const struct difference *of_wide)
{
	const struct peers peers = {.network = &narrow->rule};
	struct difference d, rest = *of_wide;

	compare_for(way, &peers, &peers, &d);
	leave_out(&rest, &d);
	return !is_none(&rest);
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

static void note_reach(struct direction *way, const struct traffic *after)
{
	struct traffic excepted = *after;

	traffic_subtract(&excepted, &way->of_all.after);
	way->lets_any_through |= !traffic_is_empty(after);
	way->has_exception |= !traffic_is_empty(&excepted);
}

/* Only the changes that everybody does not get as well. */
static void compare_named(struct direction *way, const struct vm_rule *r,
			  struct port_changes *changes)
{
	_cleanup_free_ char *name = peers_of_rule(r), *who = NULL;
	_cleanup_name_list_ struct name_list names = {0};
	struct peers peers = {.network = r->peer ? NULL : &r->rule};
	struct traffic excepted;
	struct difference d;

	if (!name || !vm_rule_concerns(r, way->outgoing) || name_list_has(&way->seen, name))
		return;
	name_list_add(&way->seen, name);
	if (r->peer && !names_of_class(way->before->c, &r, 1, &names))
		return;
	peers.names = names;
	compare_for(way, &peers, &peers, &d);
	note_reach(way, &d.after);
	excepted = way->of_all.opens;
	traffic_subtract(&excepted, &d.after);
	way->has_block |= r->action == RULE_BLOCK && !traffic_is_empty(&excepted);
	leave_out(&d, &way->of_all);
	if (is_none(&d) || r->rule.peer == PEER_VM) /* peer_vms.c knows more of that one */
		return;
	who = r->peer ? hv_xstrdup(as_typed(name)) : without_spared(way, r, name, &d);
	add_both(changes, &d, way->outgoing, who);
}

/* ---- peers whom several rules name. A rule for one class may matter only where one for another class meets it. */

struct overlap {
	const struct vm_rule *at[OVERLAP_RULES];
	size_t count;
};

struct members {
	struct peers peers;
	struct firewall_rule addresses;
};

/* Of the rules whose bits are set. False: their addresses or projects exclude each other. */
static bool members_of(const struct direction *way, const struct overlap *o, unsigned bits,
		       struct members *ret)
{
	struct firewall_rule *common = &ret->addresses;
	const struct vm_rule *named[OVERLAP_RULES];
	size_t n_named = 0;

	for (size_t i = 0; i < o->count; i++) {
		const struct firewall_rule *r = &o->at[i]->rule;

		if (!(bits >> i & 1))
			continue;
		if (o->at[i]->peer) {
			named[n_named++] = o->at[i];
			continue;
		}
		if (!ret->peers.network)
			*common = *r;
		ret->peers.network = common;
		if (ip_compare(&r->first, &common->first) > 0)
			common->first = r->first;
		if (ip_compare(&r->last, &common->last) < 0)
			common->last = r->last;
	}
	return (!n_named || names_of_class(way->before->c, named, n_named, &ret->peers.names)) &&
	       (!ret->peers.network || ip_compare(&common->first, &common->last) <= 0);
}

/* "tag:app that is also tag:db within 10.0.0.0/8". The caller frees. */
static char *text_of_members(const struct overlap *o, const struct members *m)
{
	_cleanup_free_ char *addresses =
	    m->peers.network ? firewall_rule_addresses(m->peers.network) : NULL;
	_cleanup_name_list_ struct name_list typed = {0};
	struct buffer text = {0};

	for (size_t i = 0; i < o->count; i++)
		if (o->at[i]->peer)
			name_list_add(&typed, as_typed(o->at[i]->peer));
	for (size_t i = 0; i < typed.count; i++)
		buffer_join(&text, " that is also ", "%s", typed.at[i]);
	if (addresses)
		buffer_join(&text, " within ", "%s", addresses);
	return text.data;
}

/* `routed`: from a project's own network, whose addresses the administrators' rules do not know (peers.c). */
static void compare_members(const struct direction *way, const struct overlap *o, unsigned bits,
			    bool routed, struct difference *ret)
{
	struct members m = {0};
	struct name_list *names = &m.peers.names;

	members_of(way, o, bits, &m);
	for (size_t i = names->count; routed && i-- > 0;)
		if (!strchr(names->at[i], '/'))
			name_list_remove(names, names->at[i]);
	compare_for(way, &m.peers, &m.peers, ret);
	name_list_done(names);
}

/* Leaves out what the lines about fewer of the rules tell. */
static void add_overlap(struct direction *way, const struct overlap *o, bool routed,
			const char *who, struct port_changes *changes)
{
	const unsigned all = (1U << o->count) - 1;
	struct difference d, told;

	*way->looks += LOOKS_A_COMPARISON;
	compare_members(way, o, all, routed, &d);
	note_reach(way, &d.after);
	for (unsigned bits = 0; bits < all + routed && !is_none(&d); bits++) {
		compare_members(way, o, bits, false, &told);
		leave_out(&d, &told);
		if (routed && bits < all)
			compare_members(way, o, bits, true, &told);
		leave_out(&d, &told);
	}
	add_both(changes, &d, way->outgoing, who);
}

static bool may_be_routed(const struct cluster *c, const struct overlap *o)
{
	bool has_subnet = false;

	for (size_t i = 0; i < o->count; i++) {
		if (o->at[i]->peer && !o->at[i]->of_project)
			return false;
		for (size_t k = 0; o->at[i]->peer && k < cluster_network_count(c); k++) {
			const struct network *net = cluster_network_at(c, k);

			has_subnet |= net->subnets.n_of && net->project &&
				      firewall_belongs_to(o->at[i]->group->name, net->project);
		}
	}
	return has_subnet;
}

/* False: nobody is in all of them. */
static bool compare_overlap(struct direction *way, const struct overlap *o,
			    struct port_changes *changes)
{
	struct members m = {0};
	const bool exists = members_of(way, o, (1U << o->count) - 1, &m);
	_cleanup_free_ char *who = text_of_members(o, &m),
			    *routed = hv_xasprintf("%s behind a router", who);

	name_list_done(&m.peers.names);
	if (exists && o->count > 1)
		add_overlap(way, o, false, who, changes);
	if (exists && may_be_routed(way->before->c, o))
		add_overlap(way, o, true, routed, changes);
	return exists;
}

/* In an overlap come one ban, the exceptions of two groups, an allow of the administrators, and one of the project. */
static bool is_in_turn(const struct overlap *o, const struct vm_rule *r)
{
	const struct vm_rule *last = o->count ? o->at[o->count - 1] : NULL;

	if (!last)
		return true;
	if (last->action == RULE_ALLOW)
		return r->action == RULE_ALLOW && r->of_project && !last->of_project;
	if (r->action == RULE_EXCEPT && last->action == RULE_EXCEPT)
		return o->count < OVERLAP_RULES - 2 &&
		       strcmp(r->group->name, last->group->name) > 0;
	return r->action == RULE_ALLOW || r->action == RULE_EXCEPT;
}

static bool may_follow(const struct direction *way, const struct overlap *o,
		       const struct vm_rule *r)
{
	const bool outgoing = way->outgoing;

	if (r->rule.peer == PEER_ANY || r->rule.peer == PEER_VM || !vm_rule_concerns(r, outgoing) ||
	    !is_in_turn(o, r))
		return false;
	*way->looks += o->count;
	for (size_t i = 0; i < o->count; i++)
		if (!vm_rules_meet(o->at[i], r, outgoing))
			return false;
	return true;
}

static bool is_among(const struct vm_rules *rules, const struct vm_rule *r)
{
	for (const struct vm_rule *own = rules->at; own < rules->at + rules->count; own++)
		if (own->action == r->action && strcmp(own->text, r->text) == 0 &&
		    strcmp(own->group->name, r->group->name) == 0)
			return true;
	return false;
}

/* Walks through all overlaps, depth first. */
static void compare_overlaps(struct direction *way, struct port_changes *changes)
{
	_cleanup_free_ const struct vm_rule **rules =
	    hv_xcalloc(way->before->count + way->after->count + 1, sizeof(void *));
	size_t next[OVERLAP_RULES + 1] = {0}, count = 0;
	struct overlap o = {0};

	for (size_t i = 0; i < way->after->count; i++)
		rules[count++] = &way->after->at[i];
	for (size_t i = 0; i < way->before->count; i++)
		if (!is_among(way->after, &way->before->at[i]))
			rules[count++] = &way->before->at[i];
	while ((o.count || next[0] < count) && *way->looks <= LOOKS_MAX) {
		const struct vm_rule *r = rules[next[o.count]++];

		if (!r) {
			o.count--;
		} else if (may_follow(way, &o, r)) {
			o.at[o.count++] = r;
			next[o.count] = 0;
			o.count -= !compare_overlap(way, &o, changes);
		}
	}
}

/* ---- all peers */

static void compare_direction(struct direction *way, struct port_changes *changes)
{
	const struct vm_rules *both[] = {way->before, way->after};
	const struct difference *d = &way->of_all;
	bool wide;

	compare_for(way, &(struct peers){0}, &(struct peers){0}, &way->of_all);
	way->lets_any_through = !traffic_is_empty(&d->after);
	for (size_t k = 0; k < ARRAY_SIZE(both); k++)
		for (size_t i = 0; i < both[k]->count; i++)
			compare_named(way, &both[k]->at[i], changes);
	compare_overlaps(way, changes);
	wide = traffic_is_wide(&d->opens);
	add(changes, EFFECT_PORT_OPENS, wide ? &d->after : &d->opens, way->outgoing,
	    way->has_block ? "everybody who is not blocked" : "everybody", wide);
	add(changes, EFFECT_PORT_CLOSES, &d->closes, way->outgoing,
	    way->has_exception ? "all whom no rule names" : "everybody",
	    way->outgoing ? traffic_is_wide(&d->closes) : !way->lets_any_through);
	name_list_done(&way->seen);
}

bool ports_compare(const struct vm_rules *before, const struct vm_rules *after, size_t *looks,
		   struct port_changes *ret)
{
	if (vm_rules_equal(before, after))
		return true;
	for (int outgoing = 0; outgoing < 2; outgoing++)
		compare_direction(&(struct direction){before, after, outgoing, .looks = looks},
				  ret);
	return *looks <= LOOKS_MAX;
}

void ports_compare_peer(const struct vm_rules *const rules[2], const struct peer_change *faces,
			size_t count, struct port_changes *ret)
{
	for (int outgoing = 0; outgoing < 2; outgoing++) {
		const struct direction way = {
		    .before = rules[0], .after = rules[1], .outgoing = outgoing};
		struct difference all = {0}, real, told;

		for (const struct peer_change *f = faces; f < faces + count; f++) {
			compare_for(&way, &(struct peers){.matches = f->real[0]},
				    &(struct peers){.matches = f->real[1]}, &real);
			compare_for(&way, &(struct peers){.matches = f->told[0]},
				    &(struct peers){.matches = f->told[1]}, &told);
			leave_out(&real, &told);
			traffic_add(&all.after, &real.after);
			traffic_add(&all.opens, &real.opens);
			traffic_add(&all.closes, &real.closes);
		}
		add_both(ret, &all, outgoing, "VM");
	}
}

void port_changes_done(struct port_changes *changes)
{
	for (size_t i = 0; i < changes->count; i++)
		free(changes->at[i].detail);
	free(changes->at);
}
