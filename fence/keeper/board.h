/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * board.h - what clusterd and lease-keeper share: orders, a report, and the open watchdog.
 *
 * The board is a mapped file in /run. Neither process ever waits for the other, so that one may
 * hang or crash at any point. Orders that board_order() has returned from are what the keeper reads
 * next, which is how a mark reaches it before the log goes on.
 *
 * clusterd makes the file. It replaces one of another layout; the keeper of that one finds it
 * deleted, and grants nothing more.
 *
 * A watchdog can be opened only once, so the two pass its descriptor over datagram sockets. A keeper
 * that starts while no clusterd has it opens it by a link, which exists while the device runs.
 */
#ifndef HV_FENCE_KEEPER_BOARD_H
#define HV_FENCE_KEEPER_BOARD_H

#include "base/subnet.h"
#include "fence/keeper/probe_wire.h"
#include "fence/lease.h"
#include "fence/witness.h"

#define BOARD_FOLDER "/run/hvcluster-lease"
#define BOARD_LINKS 8 /* corosync's; the next address is in the migration network */

struct keeper_orders {
	struct lease_orders lease;
	struct probe_key key;
	struct ip_address addresses[HV_MAX_NODES]
				   [BOARD_LINKS + 1]; /* as lease.hosts; family 0: none */
	uint64_t device; /* names this opening of the watchdog; 0: the keeper is to close it */
	struct binding binding; /* only for the next clusterd */
};
struct keeper_report {
	struct lease_report lease;
	uint64_t fed_us;
	int port_error; /* errno of opening the port */
};

enum board_side { BOARD_CLUSTERD, BOARD_KEEPER };
struct board;
/* NULL: errno. After clusterd has failed, no board is left. */
struct board *board_open(const char *folder, enum board_side side);
void board_close(struct board *b);
bool board_is_deleted(const struct board *b);

void board_order(struct board *b, const struct keeper_orders *o);
void board_orders(const struct board *b, struct keeper_orders *ret);
void board_tell(struct board *b, const struct keeper_report *r);
void board_report(const struct board *b, struct keeper_report *ret);

/* Locks end with their process. */
enum board_lock {
	BOARD_FEEDING, /* from before the lease is checked until the watchdog is fed (fence/timing.h) */
	BOARD_DEVICE,  /* the keeper has the watchdog open */
	BOARD_RUNNING, /* there is only one keeper */
};
bool board_try_lock(struct board *b, enum board_lock lock);
void board_unlock(struct board *b, enum board_lock lock);
bool board_other_holds(const struct board *b, enum board_lock lock);

/* `fd` -1 asks for it. A message that cannot be sent is dropped. */
void board_send_device(struct board *b, uint64_t device, int fd);
/* False: no message waits. *ret_fd is the caller's, or -1. */
bool board_receive_device(struct board *b, uint64_t *ret_device, int *ret_fd);
/* Makes the link for this opening of the device; `path` NULL removes it. False: errno. */
bool board_link_device(const struct board *b, uint64_t device, const char *path);
/* Feeds the device, as every opening does. -1: somebody has it, or it is stopped. */
int board_open_device(const struct board *b, uint64_t device);
int board_socket(const struct board *b); /* to be polled */

#endif
