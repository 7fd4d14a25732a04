/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/record.h"

#include "base/sorted.h"
#include "base/text.h"
#include "hypervisor/definition/filtered_nic.h"
#include "proto/firewall_judge.h"
#include "proto/message.h"

#include <sys/param.h>

Hv__FilterRecord *filter_record_new(void)
{
	Hv__FilterRecord *r = MESSAGE_NEW(filter_record);

	r->wanted = MESSAGE_NEW(hv_firewall);
	r->wanted->policy = MESSAGE_NEW(filter_policy);
	r->wanted->peers_pending = true;
	return r;
}

/* ---- what clusterd wants */

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void unite(char ***list, size_t *count, char *const *more, size_t n)
{
	const size_t sorted = *count;

	*list = hv_xrealloc(*list, sorted + n + 1, sizeof(**list));
	qsort(*list, sorted, sizeof(**list), by_text);
	for (size_t i = 0; i < n; i++)
		if (!bsearch(&more[i], *list, sorted, sizeof(**list), by_text))
			(*list)[(*count)++] = hv_xstrdup(more[i]);
}

static void keep_peer(Hv__FilterPolicy *p, const Hv__FilterPeer *former)
{
	const size_t at = LOWER_BOUND(i, p->n_peers, strcmp(p->peers[i]->name, former->name) < 0);

	if (firewall_peer(p, former->name)) {
		Hv__FilterPeer *peer = p->peers[at];

#define UNITE(list) unite(&peer->list, &peer->n_##list, former->list, former->n_##list)
		UNITE(macs);
		UNITE(addresses);
		UNITE(banned_macs);
		UNITE(banned_addresses);
		UNITE(placed);
		UNITE(routed);
#undef UNITE
		firewall_peer_sort(peer);
		return;
	}
	MESSAGE_APPEND(p, peers, NULL);
	memmove(p->peers + at + 1, p->peers + at, (p->n_peers - 1 - at) * sizeof(void *));
	p->peers[at] = message_copy(&former->base);
}

void filter_record_want(Hv__FilterRecord *r, const Hv__HvFirewall *wanted)
{
	_cleanup_message_ Hv__HvFirewall *former = r->wanted;

	r->wanted = message_copy(&wanted->base);
	if (!r->wanted->policy)
		r->wanted->policy = MESSAGE_NEW(filter_policy);
	if (!wanted->peers_pending)
		return;
	for (size_t i = 0; i < former->policy->n_peers; i++)
		keep_peer(r->wanted->policy, former->policy->peers[i]);
	r->wanted->peers_pending = former->peers_pending;
}

bool filter_record_is_on(const Hv__FilterRecord *r)
{
	return r->wanted->n_vms || r->wanted->policy->n_groups;
}

const Hv__FilterVm *filter_record_vm(const Hv__FilterRecord *r, const char *uuid)
{
	const Hv__HvFirewall *w = r->wanted;
	const size_t at = LOWER_BOUND(i, w->n_vms, strcmp(w->vms[i]->uuid, uuid) < 0);

	return at < w->n_vms && strcmp(w->vms[at]->uuid, uuid) == 0 ? w->vms[at] : NULL;
}

bool filter_record_set_tunnel(Hv__FilterRecord *r, char *const *addresses, size_t count)
{
	bool same = count == r->n_tunnel_hosts;

	for (size_t i = 0; same && i < count; i++)
		same = strcmp(addresses[i], r->tunnel_hosts[i]) == 0;
	if (!same)
		texts_set(&r->tunnel_hosts, &r->n_tunnel_hosts, addresses, count);
	return !same;
}

/* ---- taps */

static size_t place_of(const Hv__FilterRecord *r, const char *name)
{
	return LOWER_BOUND(i, r->n_taps, strcmp(r->taps[i]->name, name) < 0);
}

const Hv__FilterTap *filter_record_tap(const Hv__FilterRecord *r, const char *name)
{
	const size_t at = place_of(r, name);

	return at < r->n_taps && strcmp(r->taps[at]->name, name) == 0 ? r->taps[at] : NULL;
}

/* An unfiltered VM's tap needs a port if its name would close it. */
static bool needs_port(const Hv__FilterRecord *r, const Hv__FilterTap *tap)
{
	return text_starts(tap->name, FIREWALL_TAP_PREFIX) || filter_record_vm(r, tap->uuid);
}

static bool renew(Hv__FilterTap **slot, const Hv__FilterTap *tap, uint64_t now_us)
{
	Hv__FilterTap *old = *slot;
	const bool same_vm = strcmp(old->uuid, tap->uuid) == 0;
	const bool same = same_vm && strcmp(old->mac, tap->mac) == 0 &&
			  strcmp(old->bridge, tap->bridge) == 0 &&
			  (nic_is_filter_tap(tap->name) || old->index == tap->index);

	/* Another domain with this name in its XML must not open the tap that is about to come. */
	if (!same_vm && !tap->expected_until_us && now_us < old->expected_until_us)
		return false;
	*slot = message_copy(&tap->base);
	if (!tap->expected_until_us) /* the sight may be of the former run */
		(*slot)->expected_until_us = old->expected_until_us;
	message_freep(&old);
	return !same;
}

bool filter_record_put(Hv__FilterRecord *r, const Hv__FilterTap *tap, uint64_t now_us)
{
	const size_t at = place_of(r, tap->name);

	if (filter_record_tap(r, tap->name))
		return renew(&r->taps[at], tap, now_us);
	if (!needs_port(r, tap))
		return false;
	MESSAGE_APPEND(r, taps, NULL);
	memmove(r->taps + at + 1, r->taps + at, (r->n_taps - 1 - at) * sizeof(void *));
	r->taps[at] = message_copy(&tap->base);
	return true;
}

/* libvirt gives a name such as vnet3 to another guest later, so only the index tells these apart. */
static bool exists(const Hv__FilterTap *tap, uint32_t index)
{
	return index &&
	       (index == tap->index || index == TAP_INDEX_UNKNOWN || nic_is_filter_tap(tap->name));
}

bool filter_record_prune(Hv__FilterRecord *r, uint32_t (*index_of)(const char *name),
			 uint64_t now_us)
{
	const size_t count = r->n_taps;

	r->n_taps = 0;
	for (size_t i = 0; i < count; i++) {
		Hv__FilterTap *tap = r->taps[i];

		if (needs_port(r, tap) &&
		    (now_us < tap->expected_until_us || exists(tap, index_of(tap->name))))
			r->taps[r->n_taps++] = tap;
		else
			message_freep(&tap);
	}
	return r->n_taps != count;
}

/* ---- the plan */

/* Gives the plan its ports' groups. A number that the policy lacks stays wrong. */
static void take_groups(Hv__FilterPlan *plan, const Hv__FilterPolicy *all)
{
	_cleanup_free_ uint32_t *places = hv_xcalloc(all->n_groups + 1, sizeof(*places));
	Hv__FilterPort **const end = plan->ports + plan->n_ports;

	for (Hv__FilterPort **p = plan->ports; p < end; p++)
		for (size_t i = 0; i < (*p)->n_groups; i++)
			places[MIN((*p)->groups[i], all->n_groups)] = 1;
	for (size_t i = 0; i < all->n_groups; i++) {
		if (!places[i])
			continue;
		places[i] = (uint32_t)plan->policy->n_groups;
		MESSAGE_APPEND(plan->policy, groups, message_copy(&all->groups[i]->base));
	}
	places[all->n_groups] = UINT32_MAX;
	for (Hv__FilterPort **p = plan->ports; p < end; p++)
		for (size_t i = 0; i < (*p)->n_groups; i++)
			(*p)->groups[i] = places[MIN((*p)->groups[i], all->n_groups)];
}

static Hv__FilterPlan *plan_without_peers(const Hv__FilterRecord *r)
{
	Hv__FilterPlan *plan = MESSAGE_NEW(filter_plan);

	texts_set(&plan->tunnel_hosts, &plan->n_tunnel_hosts, r->tunnel_hosts, r->n_tunnel_hosts);
	plan->guards_servers = r->guards_servers;
	plan->filters = filter_record_is_on(r);
	if (!plan->filters)
		return plan;
	plan->policy = MESSAGE_NEW(filter_policy);
	for (size_t i = 0; i < r->n_taps; i++) {
		const Hv__FilterTap *tap = r->taps[i];
		Hv__FilterPort *port = firewall_port_of(
		    r->wanted->policy, filter_record_vm(r, tap->uuid), tap->mac, tap->bridge);

		message_set(&port->tap, tap->name);
		MESSAGE_APPEND(plan, ports, port);
	}
	if (plan->n_ports)
		take_groups(plan, r->wanted->policy);
	return plan;
}

/* Ascending; a name may be there twice. */
struct peer_names {
	char **at;
	size_t n_at;
};

static void peer_names_done(struct peer_names *names)
{
	while (names->n_at)
		free(names->at[--names->n_at]);
	free(names->at);
}

static void add_peers_of(const Hv__FilterGroup *g, struct peer_names *names)
{
	for (enum firewall_action action = 0; action < RULE_ACTIONS; action++) {
		for (size_t i = 0; i < RULES_OF(g, action).count; i++) {
			struct firewall_rule rule;
			_cleanup_free_ char *fault =
			    firewall_rule_read(RULES_OF(g, action).at[i], &rule);
			char *name = fault ? NULL : firewall_peer_name(g->name, &rule);

			if (name)
				MESSAGE_APPEND(names, at, name);
		}
	}
}

static struct peer_names peers_needed(const Hv__FilterPlan *plan)
{
	struct peer_names names = {0};

	if (!plan->n_ports)
		return names;
	for (size_t i = 0; i < plan->n_ports; i++)
		MESSAGE_APPEND(&names, at,
			       hv_xasprintf(FIREWALL_BRIDGE_PEER "%s", plan->ports[i]->bridge));
	for (size_t i = 0; i < plan->policy->n_groups; i++)
		add_peers_of(plan->policy->groups[i], &names);
	qsort(names.at, names.n_at, sizeof(*names.at), by_text);
	return names;
}

Hv__FilterPlan *filter_record_plan(const Hv__FilterRecord *r)
{
	Hv__FilterPlan *plan = plan_without_peers(r);
	_cleanup_(peer_names_done) struct peer_names names = peers_needed(plan);

	for (size_t i = 0; i < names.n_at; i++) {
		const Hv__FilterPeer *peer = firewall_peer(r->wanted->policy, names.at[i]);

		if (peer && !firewall_peer(plan->policy, peer->name))
			MESSAGE_APPEND(plan->policy, peers, message_copy(&peer->base));
	}
	return plan;
}

/* ---- a change */

static bool plans_differ(const Hv__FilterPlan *a, const Hv__FilterPlan *b)
{
	const ProtobufCBinaryData x = message_pack(&a->base), y = message_pack(&b->base);
	const bool differ = x.len != y.len || memcmp(x.data, y.data, x.len) != 0;

	free(x.data);
	free(y.data);
	return differ;
}

static bool needs_any_of(const Hv__FilterPlan *plan, const struct firewall_news *news)
{
	_cleanup_(peer_names_done) struct peer_names names =
	    news->n_peers ? peers_needed(plan) : (struct peer_names){0};

	for (size_t i = 0; i < names.n_at; i++)
		if (bsearch(&names.at[i], news->peers, news->n_peers, sizeof(char *), by_text))
			return true;
	return false;
}

bool filter_record_change(Hv__FilterRecord *r, const Hv__HvFirewallChange *change,
			  struct firewall_news *news)
{
	_cleanup_message_ Hv__FilterPlan *before = NULL, *after = NULL;

	if (change->anew) {
		_cleanup_message_ Hv__FilterRecord *empty = filter_record_new();

		empty->wanted->peers_pending = change->peers_pending;
		if (firewall_change_apply(empty->wanted, change, news))
			filter_record_want(r, empty->wanted);
		return true;
	}
	before = plan_without_peers(r);
	firewall_change_apply(r->wanted, change, news);
	after = plan_without_peers(r);
	return plans_differ(before, after) || needs_any_of(after, news);
}
