/* SPDX-License-Identifier: GPL-2.0-or-later */
/* room_left.h - the hosts' figures for the room that a command needs. A *target* is a storage's name, or a folder. */
#ifndef HV_CLI_STORAGE_ROOM_LEFT_H
#define HV_CLI_STORAGE_ROOM_LEFT_H

#include "cli/cli.h"
#include "storage/room.h"

/* `bytes` is 0 if that is not known. */
struct space room_of_target(struct cli *cli, const char *target);

/*
 * Completes each effect "room-needed" with the room that is left when all of them have come about. A
 * command's own measurement, which is among the last `n_own`, replaces the trial's figure for its storage.
 * An effect "data-set-aside" is told if the trash has no room.
 */
void room_left_complete(struct cli *cli, Hv__Effects *all, size_t n_own);

/*
 * For a dry run: measures the disks that would move to `target`, and gives dry_run_effect() the sum.
 * `vms` has their VMs. With `device` only that disk counts, and with `from` only those in that storage.
 */
struct moved_disks {
	char **vms;
	size_t n_vms;
	const char *device, *from, *target;
};
void room_for_moved_disks(struct cli *cli, struct moved_disks moved);

#endif
