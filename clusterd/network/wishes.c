/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/wishes.h"

#include "clusterd/network/free_address.h"
#include "clusterd/network/prepare.h"
#include "proto/granted.h"
#include "proto/message.h"
#include "resource/controller/network/network.h"

#include <sys/socket.h>

#define SHOW_NETWORK "hvcluster network show %s"

/* A NIC's wish for an IPv4 or an IPv6 address. */
struct wish {
	struct wishing *w;
	const struct vm_nic *nic;
	const struct nic_ask *ask;
	struct address_search search;
	Hv__AddressChoice *choice;
};

static bool is_bound(const struct wishing *w, const struct network *net)
{
	return w->by_owner && !network_is_own(net, w->project);
}

/* Owners learn no names of other projects' VMs. The caller frees. */
static char *user_text(const struct wishing *w, const struct address_use *use)
{
	if (!use->vm)
		return hv_xstrdup("a host");
	return !w->by_owner ||
		       (use->vm->project && w->project && strcmp(use->vm->project, w->project) == 0)
		   ? hv_xasprintf("VM %s", use->vm->name)
		   : hv_xstrdup("another VM");
}

/* An administrator's addresses= on a shared network. An owner adds none to them (F5). NULL: there are none. */
static const struct name_list *pinned_of(const struct wish *x, struct nic_guards *all)
{
	const struct name_list *list;

	if (!x->w->vm || !is_bound(x->w, x->search.net) ||
	    !nic_guards_read(&x->w->vm->firewall, all))
		return NULL;
	list = &nic_guards_get(all, x->nic->mac)->addresses;
	return list->count ? list : NULL;
}

/* Why the NIC cannot have this address; NULL: it can. The caller frees. */
static char *obstacle_of(const struct wish *x, const struct ip_address *ip, enum hv_rc *ret_rc)
{
	const struct address_search *s = &x->search;
	const struct address_use use = address_use_of(s, ip);
	const struct given_address *given = given_address_find(s->c, s->net->name, ip);
	_cleanup_free_ char *user = use.is_taken ? user_text(x->w, &use) : NULL;
	_cleanup_nic_guards_ struct nic_guards guards = {0};
	const struct name_list *pinned = pinned_of(x, &guards);

	*ret_rc = user ? HV_EXISTS : HV_BAD_INPUT;
	if (ip_compare(ip, &s->subnet.server) == 0)
		return hv_xstrdup("it is that of the network's DHCP server");
	if (!subnet_can_give(&s->subnet, ip))
		return hv_xasprintf("it is no machine's address in %s/%u",
				    ip_text(&s->subnet.network).text, s->subnet.prefix);
	if (user)
		return hv_xasprintf("%s has it", user);
	*ret_rc = HV_NOT_PERMITTED;
	if (is_bound(x->w, s->net) && (!given || use.stale) &&
	    !subnet_offers(&s->net->subnets, &s->subnet, ip))
		return hv_xstrdup("no grant allows an address outside the network's range");
	if (pinned && (!given || use.stale) && !addresses_hold(pinned, ip, 0))
		return hv_xstrdup("no grant allows an address outside the NIC's addresses=");
	return NULL;
}

static enum hv_rc choose_asked(const struct wish *x, const struct asked_address *asked)
{
	const struct address_search *s = &x->search;
	enum hv_rc rc;
	_cleanup_free_ char *why = obstacle_of(x, &asked->ip, &rc);

	if (!why && !x->ask->gateway && ip_compare(&asked->ip, &s->subnet.gateway) == 0 &&
	    !given_address_find(s->c, s->net->name, &asked->ip)) {
		why =
		    hv_xstrdup("it is the gateway's, which a router asks for by the word gateway");
		rc = HV_BAD_INPUT;
	}
	if (!why && asked->prefix && asked->prefix != s->subnet.prefix) {
		why = hv_xasprintf("the subnet's prefix is /%u", s->subnet.prefix);
		rc = HV_BAD_INPUT;
	}
	if (!why) {
		address_choose(s, &asked->ip, x->choice, x->w->wishes);
		return HV_OK;
	}
	command_plan_text(x->w->plan, "the address " SUBJECT " cannot be had on network %s: %s",
			  ip_text(&asked->ip).text, s->net->name, why);
	command_plan_hint(x->w->plan, SHOW_NETWORK, s->net->name);
	return rc;
}

void warn_of_lost_address(struct wishing *w, const struct ip_address *ip, const char *network,
			  const char *why)
{
	command_plan_warn(
	    w->plan,
	    hv_xasprintf("VM %s cannot keep %s on network %s, because %s: a guest that has "
			 "this as a fixed address needs 'hvcluster vm cloud-init set %s --ip "
			 "auto' or a change by hand before it starts",
			 w->name, ip_text(ip).text, network, why, w->name));
}

/* Chooses the guest's former address. False: the guest must have another one. */
static bool choose_known(const struct wish *x, const struct ip_address *ip, bool may_be_gateway)
{
	enum hv_rc rc;
	_cleanup_free_ char *why = obstacle_of(x, ip, &rc);

	if (!why && !may_be_gateway && ip_compare(ip, &x->search.subnet.gateway) == 0)
		why = hv_xstrdup("it is the gateway's");
	if (!why)
		address_choose(&x->search, ip, x->choice, x->w->wishes);
	else
		warn_of_lost_address(x->w, ip, x->search.net->name, why);
	return !why;
}

static bool noted_address(const struct wish *x, struct ip_address *ret)
{
	const struct subnet_facts *f = &x->search.subnet;

	for (size_t i = 0; i < x->nic->given.count; i++)
		if (ip_read(x->nic->given.at[i], ret) &&
		    ip_same_prefix(ret, &f->network, f->prefix))
			return true;
	return false;
}

static enum hv_rc refuse_owner(const struct wish *x, const char *what)
{
	command_plan_text(
	    x->w->plan, "no grant allows %s on network " SUBJECT ", which is not the project's own",
	    what, x->search.net->name);
	x->w->plan->hint = GRANTED_HINT;
	return HV_NOT_PERMITTED;
}

static enum hv_rc choose_next(const struct wish *x)
{
	const struct network *net = x->search.net;
	_cleanup_nic_guards_ struct nic_guards guards = {0};

	if (pinned_of(x, &guards))
		return x->ask->any ? refuse_owner(x, "an address beside the NIC's addresses=")
				   : HV_OK;
	address_choose_next(&x->search, x->choice, x->w->wishes);
	if (x->choice->n_choices)
		return HV_OK;
	/* Without its address an owner's guest could pass for any machine that the cluster does not know. */
	if (x->w->returns && !is_bound(x->w, net)) {
		command_plan_warn(x->w->plan, hv_xasprintf("VM %s gets no address on network %s, "
							   "whose range is full",
							   x->w->name, net->name));
		return HV_OK;
	}
	command_plan_text(x->w->plan, "network " SUBJECT " has no free address in its range %s-%s",
			  net->name, ip_text(&x->search.subnet.first).text,
			  ip_text(&x->search.subnet.last).text);
	command_plan_hint(x->w->plan, "hvcluster network set %s --range FIRST-LAST", net->name);
	return HV_LIMIT;
}

static bool is_new(const struct wishing *w, const struct vm_nic *nic)
{
	const struct vm_nic *before = vm_nics_find(w->present_nics, nic->mac);

	return !before || strcmp(before->bridge, nic->bridge) != 0;
}

/* Leaves x->choice empty, and returns false, if the NIC keeps what it has. */
static bool choose(const struct wish *x, enum hv_rc *ret_rc)
{
	const struct address_search *s = &x->search;
	const struct nic_ask *ask = x->ask;
	const struct nic_address *has = nic_addresses_find(&x->w->present, s->mac, s->net),
				 *had = nic_addresses_find(&x->w->former, s->mac, s->net);
	const size_t family = x->choice->ipv6;
	const bool has_one = has && has->ip[family].family, had_one = had && had->ip[family].family;
	struct ip_address noted;

	for (size_t i = 0; i < ask->count; i++) {
		if (ask->at[i].ip.family == s->subnet.network.family) {
			*ret_rc = choose_asked(x, &ask->at[i]);
			return true;
		}
	}
	if (ask->gateway && s->subnet.gateway.family) {
		*ret_rc = choose_asked(x, &(struct asked_address){.ip = s->subnet.gateway});
		return true;
	}
	if (ask->none || (ask->uses_dhcp && !ask->any && !s->net->subnets.dhcp)) {
		/* Without its address the NIC's guard would let it use any unknown one. */
		if (is_bound(x->w, s->net) && (ask->none || has_one))
			*ret_rc = refuse_owner(x, "a NIC without an address");
		return true;
	}
	/* A guest that is restored in place comes back with its former address. */
	if (has_one)
		return had_one && ip_compare(&has->ip[family], &had->ip[family]) != 0 &&
		       choose_known(x, &had->ip[family], true);
	if (had_one) {
		choose_known(x, &had->ip[family], true);
	} else if (!ask->any && !ask->count && !is_new(x->w, x->nic)) {
		return false;
	} else {
		const bool is_kept = noted_address(x, &noted) && choose_known(x, &noted, false);

		if (x->w->returns && !is_kept)
			return false;
	}
	*ret_rc = choose_next(x);
	return true;
}

static enum hv_rc refuse(struct wishing *w, const struct network *net, const char *lacks)
{
	command_plan_text(w->plan, "the NIC's network " SUBJECT " has no %s", net->name, lacks);
	command_plan_hint(w->plan, "hvcluster help network set");
	return HV_BAD_INPUT;
}

/* An address of a family without a subnet is the guest's own matter only if cloud-init sets it. */
static enum hv_rc check_ask(struct wishing *w, const struct vm_nic *nic, const struct network *net,
			    const struct nic_ask *ask)
{
	struct subnet_facts f;
	bool has_gateway = false;

	if (!(ask->any || ask->serves || (ask->count && !ask->is_seeded)))
		return HV_OK;
	if (!net || !*nic->mac) {
		command_plan_text(w->plan,
				  net ? "the NIC on " SUBJECT " has no fixed MAC address"
				      : SUBJECT " is not one of the cluster's networks",
				  nic->bridge);
		command_plan_hint(w->plan, "hvcluster network list");
		return HV_BAD_INPUT;
	}
	if ((ask->gateway || ask->serves) && is_bound(w, net)) {
		command_plan_text(w->plan,
				  "no grant allows a router or a DHCP server on network " SUBJECT
				  ", which is not the project's own",
				  net->name);
		w->plan->hint = GRANTED_HINT;
		return HV_NOT_PERMITTED;
	}
	for (size_t i = 0; i < ask->count && !ask->is_seeded; i++)
		if (!subnet_facts(&net->subnets, ask->at[i].ip.family, &f))
			return refuse(w, net, "subnet for this address");
	for (size_t i = 0; i < net->subnets.n_of; i++)
		has_gateway |= net->subnets.of[i].gateway != NULL;
	if (ask->any && !net->subnets.n_of)
		return refuse(w, net, "subnet");
	return ask->gateway && !has_gateway ? refuse(w, net, "gateway") : HV_OK;
}

/* DHCP knows a NIC only by its MAC address, so the other one would get this one's lease. */
static bool has_namesake(const struct wishing *w, const struct vm_nic *nic,
			 const struct network *net)
{
	const char *uuid;

	for (size_t n = 0; (uuid = kept_cache_mac_user(kept_cache_main(), nic->mac, n)); n++) {
		const struct vm *other = cluster_vm(w->c, uuid);
		struct nic_addresses all;

		nic_addresses_read(other->nic_addresses, &all);
		if (other != w->vm && nic_addresses_find(&all, nic->mac, net))
			return !nic_addresses_find(&w->present, nic->mac, net);
	}
	return false;
}

static void warn_of_twins(struct wishing *w, const struct vm_nic *nic, const struct nic_ask *ask)
{
	for (const struct asked_address *a = ask->at; a < ask->at + ask->count; a++) {
		const char *uuid = kept_cache_address_user(kept_cache_main(), nic->bridge, &a->ip,
							   ip_bits(&a->ip), 0);
		const struct address_use use = {.vm = uuid ? cluster_vm(w->c, uuid) : NULL};
		_cleanup_free_ char *user =
		    use.vm && use.vm != w->vm && !use.vm->is_template ? user_text(w, &use) : NULL;

		if (user)
			command_plan_warn(w->plan, hv_xasprintf("%s has %s on the same network",
								user, ip_text(&a->ip).text));
	}
}

enum hv_rc wish_for_nic(struct wishing *w, const struct vm_nic *nic, uint32_t number,
			const struct nic_ask *ask)
{
	const struct network *net = cluster_network_on(w->c, nic->bridge);
	const struct nic_address *had = nic_addresses_find(&w->former, nic->mac, net);
	Hv__NicWish *wish = MESSAGE_NEW(nic_wish);
	enum hv_rc rc = check_ask(w, nic, net, ask);

	MESSAGE_APPEND(w->wishes, nics, wish);
	wish->mac = hv_xstrdup(nic->mac);
	wish->network = hv_xstrdup(net ? net->name : "");
	wish->number = number;
	wish->sets_serves = ask->sets_serves || (had && had->serves && !w->vm && !is_bound(w, net));
	wish->serves = ask->sets_serves ? ask->serves : wish->sets_serves ? had->serves : 0;
	if (rc == HV_OK && net && *nic->mac && has_namesake(w, nic, net)) {
		if (ask->any || ask->count)
			return refuse(w, net, "address for a second NIC with that MAC address");
		command_plan_warn(w->plan, hv_xasprintf("VM %s gets no address on network %s, "
							"where another NIC has its MAC address",
							w->name, net->name));
		return HV_OK;
	}
	for (int is_6 = 0; rc == HV_OK && net && *nic->mac && is_6 <= 1; is_6++) {
		_cleanup_message_ Hv__AddressChoice *choice = MESSAGE_NEW(address_choice);
		struct wish x = {w,
				 nic,
				 ask,
				 {w->c, kept_cache_main(), net, .vm = w->vm, .mac = nic->mac},
				 choice};

		choice->ipv6 = is_6;
		if (subnet_facts(&net->subnets, is_6 ? AF_INET6 : AF_INET, &x.search.subnet) &&
		    choose(&x, &rc))
			MESSAGE_APPEND(wish, addresses, steal_ptr(choice));
	}
	if (rc == HV_OK)
		warn_of_twins(w, nic, ask);
	if (rc == HV_OK && is_new(w, nic))
		warn_of_second_project(w->c, net, w->project, w->plan);
	return rc;
}
