/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/dhcp_mirror.h"

#include "clusterd/network/dhcp_message.h"
#include "resource/state/record.h"

static bool has_server(const struct cluster *c)
{
	for (size_t i = 0; i < cluster_network_count(c); i++)
		if (cluster_network_at(c, i)->subnets.dhcp)
			return true;
	return false;
}

static uint64_t stamp_of(const struct cluster *c, const struct kept_cache *kept)
{
	return cluster_networks_hash(c) + kept->leases_stamp + kept->nics_stamp;
}

bool dhcp_mirror_lags(const struct dhcp_mirror *m, const struct cluster *c,
		      const struct kept_cache *kept)
{
	return has_server(c) && (!m->sent || m->stamp != stamp_of(c, kept));
}

static uint64_t hash_text(uint64_t hash, const char *text)
{
	return record_hash_bytes(hash, text, strlen(text) + 1);
}

/* Packing the message would take several times as long. */
static uint64_t hash_of(const struct cluster *c, const Hv__HvDhcp *message)
{
	uint64_t hash = message->n_networks ? cluster_networks_hash(c) : 0;

	for (size_t n = 0; n < message->n_networks; n++) {
		const Hv__DhcpNetwork *net = message->networks[n];

		hash = hash_text(hash, net->name);
		for (size_t i = 0; i < net->n_leases; i++) {
			hash = hash_text(hash_text(hash, net->leases[i]->mac),
					 net->leases[i]->host_name);
			for (size_t k = 0; k < net->leases[i]->n_addresses; k++)
				hash = hash_text(hash, net->leases[i]->addresses[k]);
		}
	}
	return hash;
}

void dhcp_mirror_send(struct dhcp_mirror *m, const struct cluster *c, struct kept_cache *kept,
		      hv_node_id self, void (*request)(void *user, const Hv__HvRequest *req),
		      void *user)
{
	const struct node *n = cluster_node(c, self);
	const bool serves = has_server(c);
	_cleanup_(dhcp_message_freep) Hv__HvDhcp *message = NULL;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	const struct dhcp_mirror before = *m;

	if (!n || (serves && !kept_cache_fill(kept, c)))
		return;
	m->stamp = serves ? stamp_of(c, kept) : 0;
	if (before.sent && m->stamp == before.stamp)
		return;
	message = dhcp_message(c, kept, n->name);
	m->hash = hash_of(c, message);
	m->sent = true;
	if (before.sent && m->hash == before.hash)
		return;
	req.body_case = HV__HV_REQUEST__BODY_DHCP;
	req.dhcp = message;
	request(user, &req);
}
