/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/keeper/crowding.h"

#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/firewall/keeper/tables.h"
#include "proto/message.h"

#define SHOWN_MS 300000 /* longer than a flow lasts */

struct crowded_tap {
	char *tap;
	uint64_t packets, until_ms;
};

static struct crowded_tap *taps;
static size_t n_taps;

/* A tap that is gone, or was never full, has no item. */
static void look(void)
{
	_cleanup_message_ Hv__FilterCounts *counts = tables_count();
	struct crowded_tap *now;
	size_t count = 0;

	if (!counts)
		return;
	now = hv_xcalloc(counts->n_ports + 1, sizeof(*now));
	for (size_t i = 0; i < counts->n_ports; i++) {
		const Hv__FilterPortCount *port = counts->ports[i];

		if (!port->crowded)
			continue;
		now[count] = (struct crowded_tap){hv_xstrdup(port->tap), port->crowded,
						  mono_ms() + SHOWN_MS};
		for (size_t k = 0; k < n_taps; k++)
			if (strcmp(taps[k].tap, port->tap) == 0 && taps[k].packets == port->crowded)
				now[count].until_ms = taps[k].until_ms;
		count++;
	}
	while (n_taps)
		free(taps[--n_taps].tap);
	free(taps);
	taps = now;
	n_taps = count;
}

void crowding_report(Hv__FilterReply *reply)
{
	static uint64_t seen;
	const uint64_t packets = tables_count_crowded();

	if (packets != seen)
		look();
	seen = packets;
	for (size_t i = 0; i < n_taps; i++)
		if (mono_ms() < taps[i].until_ms)
			MESSAGE_APPEND(reply, crowded_taps, hv_xstrdup(taps[i].tap));
}
