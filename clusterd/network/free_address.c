/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/free_address.h"

#include "clusterd/network/nic_facts.h"
#include "clusterd/views/view_api.h"
#include "proto/message.h"

#include <sys/socket.h>

#define CHOICES 32

bool given_address_is_used(const struct cluster *c, const struct kept_cache *kept,
			   const struct given_address *given)
{
	const struct vm_nic *nic = vm_nics_find(kept_cache_nics(kept, given->vm), given->mac);

	return nic && strcmp(nic->bridge, cluster_network(c, given->network)->bridge) == 0;
}

bool addresses_hold(const struct name_list *list, const struct ip_address *ip, unsigned beyond)
{
	for (size_t i = 0; i < list->count; i++) {
		struct ip_address one;
		const unsigned prefix = subnet_or_address_read(list->at[i], &one);

		if (prefix > beyond && ip_same_prefix(&one, ip, prefix))
			return true;
	}
	return false;
}

static bool is_of_sibling(const struct address_search *s, const struct ip_address *ip)
{
	_cleanup_vm_facts_ struct vm_facts facts = {0};

	vm_facts_read(s->c, s->kept, s->vm, &facts);
	for (const struct vm_nic *nic = facts.nics->at; nic < facts.nics->at + facts.nics->count;
	     nic++) {
		_cleanup_nic_facts_ struct nic_facts n =
		    nic_facts_of(&facts, nic->mac, nic->bridge);

		if (n.net == s->net && strcmp(nic->mac, s->mac) != 0 &&
		    (addresses_hold(&nic->given, ip, 0) ||
		     addresses_hold(&n.addresses, ip, s->subnet.prefix)))
			return true;
	}
	return false;
}

/* A network in `addresses=` counts unless it is the whole subnet, as for IPv6's temporary addresses. */
static void find_listed(const struct address_search *s, const struct ip_address *ip,
			struct address_use *use)
{
	for (unsigned prefix = ip_bits(ip); prefix > s->subnet.prefix && !use->is_taken; prefix--) {
		const char *uuid;

		for (size_t n = 0;
		     !use->is_taken &&
		     (uuid = kept_cache_address_user(s->kept, s->net->bridge, ip, prefix, n));
		     n++)
			if (!s->vm || strcmp(uuid, s->vm->uuid) != 0 || is_of_sibling(s, ip))
				*use = (struct address_use){true, cluster_vm(s->c, uuid), NULL,
							    ip_with_host_bits(*ip, prefix, true)};
	}
}

static bool is_of_hosts(const struct cluster *c, const struct ip_address *ip)
{
	struct ip_address shared;

	return api_address_owner(c, ip_text(ip).text) ||
	       (cluster_api(c)->address && subnet_read(cluster_api(c)->address, &shared) &&
		ip_compare(ip, &shared) == 0);
}

struct address_use address_use_of(const struct address_search *s, const struct ip_address *ip)
{
	const struct given_address *given = given_address_find(s->c, s->net->name, ip);
	struct address_use use = {.last = *ip};

	if (given && given->vm == s->vm && strcmp(given->mac, s->mac) == 0)
		return use;
	if (given && (given->vm->task || given_address_is_used(s->c, s->kept, given)))
		return (struct address_use){true, given->vm, NULL, *ip};
	use.stale = given;
	use.is_taken = !s->net->vni && is_of_hosts(s->c, ip);
	find_listed(s, ip, &use);
	return use;
}

void address_choose(const struct address_search *s, const struct ip_address *ip,
		    Hv__AddressChoice *choice, Hv__NicWishes *wishes)
{
	const struct given_address *stale = address_use_of(s, ip).stale;

	MESSAGE_APPEND(choice, choices, hv_xstrdup(ip_text(ip).text));
	if (stale)
		MESSAGE_APPEND(wishes, stale, hv_xasprintf("%s %s", stale->vm->uuid, stale->mac));
}

/* From `ip` to `last`. Each step passes a taken address or finds a choice, so also a /64 takes few. */
static void choose_between(const struct address_search *s, struct ip_address ip,
			   const struct ip_address *last, bool of_stale, Hv__AddressChoice *choice,
			   Hv__NicWishes *wishes)
{
	while (choice->n_choices < CHOICES && ip_compare(&ip, last) <= 0) {
		const struct address_use use = address_use_of(s, &ip);

		if (!use.is_taken && !!use.stale == of_stale &&
		    subnet_offers(&s->net->subnets, &s->subnet, &ip))
			address_choose(s, &ip, choice, wishes);
		ip = ip_step(use.last, 1);
	}
}

void address_choose_next(const struct address_search *s, Hv__AddressChoice *choice,
			 Hv__NicWishes *wishes)
{
	const struct subnet_facts *f = &s->subnet;
	const char *mark = f->network.family == AF_INET ? s->net->last_given : s->net->last_given_6;
	struct ip_address last_given;

	if (!mark || !ip_read(mark, &last_given) || !ip_is_within(&last_given, &f->first, &f->last))
		last_given = f->last;
	choose_between(s, ip_step(last_given, 1), &f->last, false, choice, wishes);
	choose_between(s, f->first, &last_given, false, choice, wishes);
	choose_between(s, f->first, &f->last, true, choice, wishes);
}
