/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/dhcp_mirror.h"

#include "clusterd/network/dhcp_message.h"
#include "proto/message.h"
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

void dhcp_mirror_send(struct dhcp_mirror *m, const struct cluster *c, struct kept_cache *kept,
		      hv_node_id self, void (*request)(void *user, const Hv__HvRequest *req),
		      void *user)
{
	const struct node *n = cluster_node(c, self);
	const bool serves = has_server(c);
	_cleanup_(dhcp_message_freep) Hv__HvDhcp *message = NULL;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	const struct dhcp_mirror before = *m;
	ProtobufCBinaryData packed;

	if (!n || (serves && !kept_cache_fill(kept, c)))
		return;
	m->stamp = serves ? stamp_of(c, kept) : 0;
	if (before.sent && m->stamp == before.stamp)
		return;
	message = dhcp_message(c, kept, n->name);
	packed = message_pack(&message->base);
	m->hash = record_hash_bytes(1, packed.data, packed.len);
	m->sent = true;
	free(packed.data);
	if (before.sent && m->hash == before.hash)
		return;
	req.body_case = HV__HV_REQUEST__BODY_DHCP;
	req.dhcp = message;
	request(user, &req);
}
