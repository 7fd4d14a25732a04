/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/firewall_policy.h"

#include "base/sorted.h"
#include "base/text.h"
#include "proto/message.h"

const Hv__FilterPeer *firewall_peer(const Hv__FilterPolicy *policy, const char *name)
{
	const size_t count = policy ? policy->n_peers : 0;
	const size_t at = LOWER_BOUND(i, count, strcmp(policy->peers[i]->name, name) < 0);

	return at < count && strcmp(policy->peers[at]->name, name) == 0 ? policy->peers[at] : NULL;
}

const Hv__FilterPeer *firewall_bridge_peer(const Hv__FilterPolicy *policy, const char *bridge)
{
	_cleanup_free_ char *name = hv_xasprintf(FIREWALL_BRIDGE_PEER "%s", bridge);

	return firewall_peer(policy, name);
}

struct rule_texts firewall_peer_placed(const Hv__FilterPeer *peer, const char *bridge)
{
	_cleanup_free_ char *start = hv_xasprintf("%s ", bridge);
	const size_t len = strlen(start), count = peer->n_placed;
	const size_t first = LOWER_BOUND(i, count, strncmp(peer->placed[i], start, len) < 0);
	const size_t end = LOWER_BOUND(i, count, strncmp(peer->placed[i], start, len) <= 0);

	return (struct rule_texts){first < end ? peer->placed + first : NULL, end - first};
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

struct peer_list firewall_peer_list(Hv__FilterPeer *peer, unsigned number)
{
#define LIST(name) {&peer->name, &peer->n_##name}
	const struct peer_list all[PEER_LISTS] = {
	    LIST(macs),	  LIST(addresses), LIST(banned_macs), LIST(banned_addresses),
	    LIST(placed), LIST(routed),	   LIST(subnets)};
#undef LIST

	return all[number];
}

void firewall_peer_sort(Hv__FilterPeer *peer)
{
	for (unsigned i = 0; i < PEER_LISTS; i++) {
		const struct peer_list list = firewall_peer_list(peer, i);

		if (*list.count)
			qsort(*list.at, *list.count, sizeof(char *), by_text);
	}
}

/* Digits and colons have the bit of small letters already. */
bool firewall_same_mac(const char *a, const char *b)
{
	for (; *a && *b && (*a | ' ') == (*b | ' '); a++)
		b++;
	return !*a && !*b;
}

bool firewall_nic_is_free(const Hv__FilterNic *nic, bool is_6)
{
	return !nic->n_addresses || (is_6 ? nic->free_ipv6 : nic->free_ipv4);
}

static const Hv__FilterNic *nic_on(const Hv__FilterVm *vm, const char *mac, const char *bridge)
{
	const Hv__FilterNic *nic = vm->other_nics;

	for (size_t i = 0; i < vm->n_nics; i++) {
		if (!firewall_same_mac(vm->nics[i]->mac, mac))
			continue;
		if (!*vm->nics[i]->bridge)
			nic = vm->nics[i];
		else if (strcmp(vm->nics[i]->bridge, bridge) == 0)
			return vm->nics[i];
	}
	return nic;
}

/* A number that the policy lacks stays, and is refused later. */
static bool is_for(const Hv__FilterPolicy *policy, uint32_t group, const char *bridge)
{
	const Hv__FilterGroup *g = group < policy->n_groups ? policy->groups[group] : NULL;

	return !g || !g->n_bridges || texts_have(g->bridges, g->n_bridges, bridge);
}

Hv__FilterPort *firewall_port_of(const Hv__FilterPolicy *policy, const Hv__FilterVm *vm,
				 const char *mac, const char *bridge)
{
	Hv__FilterPort *port = MESSAGE_NEW(filter_port);
	const Hv__FilterNic *nic = vm ? nic_on(vm, mac, bridge) : NULL;

	port->nic = nic ? message_copy(&nic->base) : MESSAGE_NEW(filter_nic);
	message_set(&port->nic->mac, mac);
	message_set(&port->bridge, bridge);
	port->closed = vm && vm->closed;
	if (vm && vm->n_groups)
		port->groups = hv_xcalloc(vm->n_groups, sizeof(*port->groups));
	for (size_t i = 0; vm && i < vm->n_groups; i++)
		if (is_for(policy, vm->groups[i], bridge))
			port->groups[port->n_groups++] = vm->groups[i];
	return port;
}
