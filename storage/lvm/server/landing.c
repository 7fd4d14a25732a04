/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The writes of a file that were answered early, and are on their way to the LUN. They end in the order of their beginning. */
#include "storage/lvm/server/files.h"

#define UNDER_WAY_MAX 4

static void await_count(struct landing *g, uint64_t count)
{
	while (g->ended < count)
		pthread_cond_wait(&g->changed, &g->mutex);
}

void landing_await(struct landing *g)
{
	GUARD(&g->mutex);

	await_count(g, g->begun);
}

bool landing_goes_on_at(struct landing *g, uint64_t at)
{
	GUARD(&g->mutex);

	return g->ended < g->begun && g->end == at;
}

uint64_t landing_begin(struct landing *g, uint64_t end)
{
	GUARD(&g->mutex);

	if (g->begun >= UNDER_WAY_MAX)
		await_count(g, g->begun - UNDER_WAY_MAX + 1);
	g->end = end;
	return g->begun++;
}

void landing_await_turn(struct landing *g, uint64_t turn)
{
	GUARD(&g->mutex);

	await_count(g, turn);
}

void landing_end(struct landing *g)
{
	GUARD(&g->mutex);

	g->ended++;
	pthread_cond_broadcast(&g->changed);
}
