/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps HvFirewall within one frame. The rules and all VMs' UUIDs always fit. */
#include "clusterd/firewall/message.h"
#include "proto/message.h"
#include "resource/state/firewall.h"

static size_t size_of(const void *message)
{
	return protobuf_c_message_get_packed_size(message);
}

/*
 * The bytes of the peer at *at, which then moves on. A project's peers stand together and count as one,
 * so that many small ones do not push out the administrators'.
 */
static size_t take_share(const Hv__FilterPolicy *policy, size_t *at)
{
	const char *name = policy->peers[*at]->name, *slash = strchr(name, '/');
	size_t bytes = size_of(policy->peers[(*at)++]);

	while (slash && *at < policy->n_peers &&
	       strncmp(policy->peers[*at]->name, name, (size_t)(slash - name) + 1) == 0)
		bytes += size_of(policy->peers[(*at)++]);
	return bytes;
}

/* Marks the groups whose rules name a peer that goes. */
static void drop_peers(const struct firewall *all, Hv__FilterPolicy *policy, size_t above,
		       bool *broken)
{
	size_t kept = 0, next = 0, bytes = 0;

	for (size_t i = 0; i < policy->n_peers; i++) {
		Hv__FilterPeer *peer = policy->peers[i];

		if (i == next)
			bytes = take_share(policy, &next);
		if (bytes <= above) {
			policy->peers[kept++] = peer;
			continue;
		}
		for (size_t k = 0; k < all->uses.count; k++) {
			const struct firewall_use *use = all->uses.items[k];

			if (use->how != FIREWALL_SELECTS && strcmp(use->key, peer->name) == 0)
				broken[use->group - all->groups] = true;
		}
		message_freep(&peer);
	}
	policy->n_peers = kept;
}

static void close_vms(Hv__HvFirewall *m, size_t above, const bool *broken)
{
	for (size_t i = 0; i < m->n_vms; i++) {
		Hv__FilterVm *vm = m->vms[i];
		bool closes = size_of(vm) > above;

		for (size_t k = 0; k < vm->n_groups; k++)
			closes |= broken[vm->groups[k]];
		if (!closes)
			continue;
		m->vms[i] = MESSAGE_NEW(filter_vm);
		m->vms[i]->uuid = hv_xstrdup(vm->uuid);
		m->vms[i]->closed = true;
		message_freep(&vm);
	}
}

bool firewall_message_fit(const struct cluster *c, Hv__HvFirewall *message, size_t max_bytes)
{
	bool broken[FIREWALL_GROUPS_MAX] = {0};

	if (size_of(message) <= max_bytes)
		return true;
	for (size_t above = max_bytes / 2; above && size_of(message) > max_bytes; above /= 2) {
		drop_peers(cluster_firewall(c), message->policy, above, broken);
		close_vms(message, above, broken);
	}
	return false;
}
