/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The last of two nodes (doc/internals/protocol.md, "The last of two nodes"). Its peer cannot lead
 * before both have promised one epoch, so until then it needs neither votes nor another proof.
 */
#include "quorum/replog_priv.h"

/* A peer with more votes would be a majority, which may lead without having been caught up. */
static bool is_pair(const struct replog *log, hv_node_id peer)
{
	const struct rl_node_cfg *own = node_list_find(&log->nodes, log->self);
	const struct rl_node_cfg *other = node_list_find(&log->nodes, peer);

	return log->nodes.n == 2 && own && other && own != other && own->votes &&
	       own->votes == other->votes;
}

bool alone_leads(const struct replog *log)
{
	bool intact = !log->needs_state && entries_effective(&log->log).number >= log->alone.epoch;

	return log->alone.epoch && intact;
}

void alone_resume(struct replog *log)
{
	const struct rl_alone *left = &log->cfg.alone;

	/* A later promise is that of a release which does not keep the note. */
	if (!left->epoch || log->promised > left->promised || !is_pair(log, left->peer))
		return;
	log->alone = *left;
	log->caught_up = alone_leads(log);
}

static void end(struct replog *log)
{
	log->alone = (struct rl_alone){0};
	log->status_dirty = true;
}

void alone_promises(struct replog *log)
{
	bool with_others = log->ep.members.n > 1;

	log->peer_unseen = log->peer_unseen || with_others;
	if (with_others)
		end(log);
	else if (log->alone.epoch)
		log->alone.promised = log->promised;
}

bool alone_ends_by_list(struct replog *log)
{
	if (!log->alone.epoch || is_pair(log, log->alone.peer))
		return false;
	end(log);
	return true;
}

void alone_count_votes(struct replog *log)
{
	log->votes = log->told;
	if (!log->told.known || log->told.quorate || !log->in_view || log->view.n != 1 ||
	    !alone_leads(log))
		return;
	log->votes.quorate = true;
	log->votes.quorum = node_list_votes(&log->nodes, &log->view);
	log->votes.device_votes = 0;
}

void rl_lead_alone(struct replog *log, hv_node_id peer)
{
	const struct epoch_state *ep = &log->ep;
	bool lifted = !ep->barrier.n && log->applied_index >= ep->first_index;

	if (alone_leads(log) || !ep->active || !ep->begun || ep->members.n != 1 || !lifted ||
	    !is_pair(log, peer))
		return;
	log->alone = (struct rl_alone){ep->id.number, log->promised, peer};
}
