/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/mirror.h"

#include "base/condition.h"
#include "proto/message.h"
#include "resource/state/firewall.h"
#include "resource/state/network.h"

bool firewall_mirror_is_busy(const struct firewall_mirror *m)
{
	return m->shares.n_stale || (m->is_cut && !firewall_shares_are_too_large(&m->shares));
}

bool firewall_mirror_lags(const struct firewall_mirror *m, const struct kept_cache *kept)
{
	return firewall_mirror_is_busy(m) || m->lacks_nics ||
	       (m->needs_nics && m->nics_stamp != kept->nics_stamp);
}

void firewall_mirror_forget(struct firewall_mirror *m)
{
	firewall_shares_done(&m->shares);
	*m = (struct firewall_mirror){0};
}

/* A change that was under way must not go on: the state may not be current. */
void firewall_mirror_start_over(struct firewall_mirror *m)
{
	if (firewall_mirror_is_busy(m) || m->is_cut)
		firewall_mirror_forget(m);
	m->begun = false;
	m->index = 0;
}

/* Marks the stale shares. Returns whether all are to be sent anew. */
static bool look(struct firewall_mirror *m, const struct cluster *c, struct kept_cache *kept)
{
	const uint64_t stamp = cluster_firewall(c)->hash + cluster_firewall(c)->vms_hash +
			       cluster_networks_hash(c) + cluster_feature(c);
	const bool changed = !m->begun || stamp != m->stamp;
	const bool was_whole = kept->whole;
	bool settled, anew;

	if (changed)
		m->needs_nics = firewall_needs_nics(c);
	settled = !m->needs_nics || kept_cache_fill(kept, c);
	/* The cache's last round and the new look at all VMs do not share a turn. */
	if (m->needs_nics && m->pending && !was_whole && kept->must_pause && kept->must_pause())
		settled = false;
	anew = !m->begun || (m->pending && settled) ||
	       (m->is_cut && !m->shares.n_stale && !firewall_shares_are_too_large(&m->shares));
	if (anew) {
		firewall_shares_forget(&m->shares);
		m->pending = !settled;
		m->is_cut = false;
	}
	if (anew || changed ||
	    (settled && (m->lacks_nics || (m->needs_nics && m->nics_stamp != kept->nics_stamp))))
		firewall_shares_look(&m->shares, c, m->needs_nics ? kept : NULL, settled);
	else if (settled)
		firewall_shares_keep_up(&m->shares, c);
	m->begun = true;
	m->lacks_nics = !settled;
	m->stamp = stamp;
	m->nics_stamp = kept->nics_stamp;
	return anew;
}

static void send_cut(const struct firewall_mirror *m, const struct cluster *c,
		     const struct kept_cache *kept,
		     void (*request)(void *user, const Hv__HvRequest *req), void *user)
{
	_cleanup_message_ Hv__HvFirewall *message = firewall_message(c, kept);
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	message->peers_pending = m->pending;
	condition_set(CONDITION_FIREWALL_TOO_LARGE, "",
		      firewall_message_fit(c, message, FIREWALL_MESSAGE_MAX) ? NULL : "");
	req.body_case = HV__HV_REQUEST__BODY_FIREWALL;
	req.firewall = message;
	request(user, &req);
}

void firewall_mirror_send(struct firewall_mirror *m, const struct cluster *c,
			  struct kept_cache *kept,
			  void (*request)(void *user, const Hv__HvRequest *req), void *user)
{
	const uint64_t groups_stamp = cluster_firewall(c)->hash + cluster_networks_hash(c);
	const bool was_busy = m->shares.n_stale, anew = look(m, c, kept);
	const bool has_groups = anew || groups_stamp != m->groups_stamp;
	_cleanup_message_ Hv__HvFirewallChange *change = NULL;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	if (!m->shares.n_stale && !has_groups)
		return;
	change = MESSAGE_NEW(hv_firewall_change);
	firewall_shares_renew(&m->shares, c, m->needs_nics ? kept : NULL, kept->must_pause, change);
	m->groups_stamp = groups_stamp;
	m->is_cut |= firewall_shares_are_too_large(&m->shares);
	if (m->is_cut && !firewall_mirror_is_busy(m))
		send_cut(m, c, kept, request, user);
	if (m->is_cut || (!has_groups && !change->n_come && !was_busy))
		return;
	condition_set(CONDITION_FIREWALL_TOO_LARGE, "", NULL);
	change->anew = anew;
	change->peers_pending = m->pending;
	if (has_groups)
		firewall_shares_renew_groups(&m->shares, c, change);
	change->more = m->shares.n_stale;
	req.body_case = HV__HV_REQUEST__BODY_FIREWALL_CHANGE;
	req.firewall_change = change;
	request(user, &req);
}

void firewall_mirror_confirm(struct firewall_mirror *m, const struct cluster *c,
			     void (*request)(void *user, const Hv__HvRequest *req), void *user)
{
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	if (!cluster_firewall(c)->n_groups || m->index == cluster_index(c) ||
	    firewall_mirror_is_busy(m))
		return;
	req.body_case = HV__HV_REQUEST__BODY_FIREWALL_INDEX;
	req.firewall_index = m->index = cluster_index(c);
	request(user, &req);
}
