/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Timers for other sites: the alarm, and the end of tokens, refusals and removed sites. */
#include "base/deadline.h"
#include "resource/controller/replica/replica.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

static void settle_site(struct cluster *c, struct peer_site *s)
{
	s->used_bytes = 0;
	EACH_REPLICA (vm, c)
		if (vm_is_replica_copy(vm) && vm_replica_at(vm, s))
			s->used_bytes += vm->replica->counted_bytes;
	for (size_t i = 0; i < s->n_notes; i++)
		if (s->notes[i].retry_us <= c->now_us)
			s->notes[i].retry_us = 0;
	if (s->problem && !s->told && site_is_paired(s) &&
	    s->since_us + SITE_PATIENCE_US <= c->now_us) {
		s->told = true;
		journal(c, SEV_WARNING, "peer site", s->name, "connected", "unreachable",
			s->problem);
	}
}

void peer_sites_settle(struct cluster *c)
{
	struct peer_sites *all = &c->sites;

	for (size_t i = all->n_peers; i-- > 0;) {
		struct peer_site *s = &all->peers[i];

		if (s->forget_us && (s->forget_us <= c->now_us || (s->ended && !s->n_notes)))
			record_list_remove(all->peers, &all->n_peers, &record_peer_site, s);
		else
			settle_site(c, s);
	}
	for (size_t i = all->n_tokens; i-- > 0;)
		if (all->tokens[i].until_us <= c->now_us)
			record_list_remove(all->tokens, &all->n_tokens, &record_site_token,
					   &all->tokens[i]);
}

uint64_t peer_sites_deadline_us(const struct cluster *c)
{
	uint64_t first = 0;

	for (size_t i = 0; i < c->sites.n_tokens; i++)
		first = deadline_sooner(first, c->sites.tokens[i].until_us);
	for (size_t i = 0; i < c->sites.n_peers; i++) {
		const struct peer_site *s = &c->sites.peers[i];

		first = deadline_sooner(first, s->forget_us);
		if (s->problem && !s->told && site_is_paired(s))
			first = deadline_sooner(first, s->since_us + SITE_PATIENCE_US);
		for (size_t k = 0; k < s->n_notes; k++)
			first = deadline_sooner(first, s->notes[k].retry_us);
	}
	return first;
}
