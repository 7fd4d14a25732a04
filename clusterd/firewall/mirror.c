/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/mirror.h"

#include "base/condition.h"
#include "proto/message.h"
#include "resource/state/firewall.h"
#include "resource/state/network.h"
#include "resource/state/record.h"

static uint64_t hash_of(const Hv__HvFirewall *message)
{
	ProtobufCBinaryData packed = message_pack(&message->base);
	uint64_t hash = record_hash_bytes(1, packed.data, packed.len);

	free(packed.data);
	return hash;
}

bool firewall_mirror_lags(const struct firewall_mirror *m, const struct kept_cache *kept)
{
	return m->needs_nics && (m->pending || m->nics_stamp != kept->nics_stamp);
}

void firewall_mirror_send(struct firewall_mirror *m, const struct cluster *c,
			  struct kept_cache *kept,
			  void (*request)(void *user, const Hv__HvRequest *req), void *user)
{
	const uint64_t stamp = cluster_firewall(c)->hash + cluster_firewall(c)->vms_hash +
			       cluster_networks_hash(c) + cluster_feature(c);
	const struct firewall_mirror before = *m;
	const bool changed = !m->sent || stamp != m->stamp;
	_cleanup_message_ Hv__HvFirewall *message = NULL;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;
	bool pending;

	if (changed)
		m->needs_nics = firewall_needs_nics(c);
	pending = m->needs_nics && !kept_cache_fill(kept, c);
	if (!changed && (pending || !firewall_mirror_lags(m, kept)))
		return;
	message = firewall_message(c, kept);
	message->peers_pending = pending;
	condition_set(CONDITION_FIREWALL_TOO_LARGE, "",
		      firewall_message_fit(c, message, FIREWALL_MESSAGE_MAX) ? NULL : "");
	m->sent = true;
	m->pending = pending;
	m->stamp = stamp;
	m->nics_stamp = kept->nics_stamp;
	m->hash = hash_of(message);
	if (before.sent && m->hash == before.hash)
		return;
	req.body_case = HV__HV_REQUEST__BODY_FIREWALL;
	req.firewall = message;
	request(user, &req);
}

void firewall_mirror_confirm(struct firewall_mirror *m, const struct cluster *c,
			     void (*request)(void *user, const Hv__HvRequest *req), void *user)
{
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	if (!cluster_firewall(c)->n_groups || m->index == cluster_index(c))
		return;
	req.body_case = HV__HV_REQUEST__BODY_FIREWALL_INDEX;
	req.firewall_index = m->index = cluster_index(c);
	request(user, &req);
}
