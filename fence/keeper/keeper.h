/* SPDX-License-Identifier: GPL-2.0-or-later */
/* keeper.h - the steps of lease-keeper's loop. Both end the process if the board is deleted. */
#ifndef HV_FENCE_KEEPER_KEEPER_H
#define HV_FENCE_KEEPER_KEEPER_H

#include "fence/keeper/board.h"
#include "fence/keeper/disk_reader.h"
#include "fence/keeper/large_probes.h"
#include "fence/keeper/probe_port.h"

struct keeper {
	const char *folder; /* of the board */
	struct board *board;
	struct keeper_orders orders;
	struct keeper_report report;
	struct lease lease;
	struct probe_port port;
	struct lease_guests guests;
	uint64_t counted_us;
	struct disk_reader reader;
	struct large_probes large;
	uint32_t mtus[HV_MAX_NODES]
		     [BOARD_LINKS]; /* of the latest large probes, as orders.addresses */
	int dog;
	uint64_t device; /* which opening `dog` is */
};

/* Receives and sends probes, feeds the watchdog if a lease allows it, and reports. */
void keeper_round(struct keeper *k);
/* When the board's socket is readable: takes the watchdog from clusterd, or gives it. */
void keeper_exchange_device(struct keeper *k);

#endif
