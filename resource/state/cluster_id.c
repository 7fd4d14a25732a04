/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/cluster_id.h"

#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"

bool cluster_has_id(const struct cluster *c)
{
	return c->identity && gate_open(c, GATE_RECORDS);
}

char *cluster_id_text(const struct cluster *c)
{
	return hv_xasprintf("%016llx", (unsigned long long)c->identity);
}

/* The hosts' boot ids are random, and the clocks tell apart two clusters of the same boots. */
void cluster_id_make(struct cluster *c)
{
	uint64_t h = record_mix(record_mix(c->index, c->now_us), c->wall_ms);

	if (c->identity)
		return;
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->boot_id)
			h = record_hash_bytes(h, c->nodes[i]->boot_id,
					      strlen(c->nodes[i]->boot_id));
	c->identity = h | 1;
}

void cluster_id_settle(struct cluster *c)
{
	for (size_t i = 0; !c->identity && i < c->n_nodes; i++)
		if (c->nodes[i]->boot_id && gate_open(c, GATE_RECORDS))
			cluster_id_make(c);
}
