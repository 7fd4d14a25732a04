/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/departure.h"

enum { LOW, HIGH, AGO_MS, WORDS };

_Static_assert(LEASE_GUESTS >= WORDS * DEPARTURES_MAX, "all departures fit into a probe");

static void identify(hv_op_id op, const char *uuid, uint32_t ret[WORDS])
{
	uint32_t sum = lease_name_sum(uuid);

	ret[LOW] = sum ^ (uint32_t)op;
	ret[HIGH] = ~sum ^ (uint32_t)(op >> 32);
}

void departure_add(struct lease_guests *g, const struct departure *d, uint64_t now_us)
{
	uint64_t ago_ms = now_us > d->left_us ? (now_us - d->left_us) / HV_US_PER_MS : 0;
	uint32_t *words = g->names + g->count;

	hv_assert(g->count + WORDS <= LEASE_GUESTS);
	identify(d->op, d->uuid, words);
	words[AGO_MS] = ago_ms < UINT32_MAX ? (uint32_t)ago_ms : UINT32_MAX;
	g->count += WORDS;
	g->living += WORDS;
}

bool departure_find(const struct lease_guests *g, hv_op_id op, const char *uuid,
		    uint64_t *ret_ago_us)
{
	uint32_t wanted[WORDS];

	identify(op, uuid, wanted);
	for (size_t i = 0; i + WORDS <= g->count; i += WORDS) {
		if (g->names[i + LOW] != wanted[LOW] || g->names[i + HIGH] != wanted[HIGH])
			continue;
		*ret_ago_us = (uint64_t)g->names[i + AGO_MS] * HV_US_PER_MS;
		return true;
	}
	return false;
}
