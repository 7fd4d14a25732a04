/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lease-keeper: exchanges probes, and feeds the watchdog while this host has a lease (fence/lease.h).
 *
 * A service of its own, so that it outlives clusterd. It has neither the log nor the brain, and
 * once it runs it touches only /run and /proc. clusterd reports its faults, because even a line for
 * the journal can block. Guests' disks are read by its child (disk_reader.h).
 */
#include "base/clock.h"
#include "fence/keeper/keeper.h"
#include "fence/grant_note.h"
#include "hypervisor/running/qemu_proc.h"

#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <unistd.h>

static void wait_for_next_round(struct keeper *k)
{
	struct pollfd wait = {.fd = board_socket(k->board), .events = POLLIN};
	uint64_t due_us = k->lease.report.at_us + LEASE_PROBE_US;

	do {
		uint64_t now_us = boot_us(), left_us = due_us > now_us ? due_us - now_us : 0;

		if (poll(&wait, 1, (int)(left_us / HV_US_PER_MS) + 1) > 0)
			keeper_exchange_device(k);
	} while (boot_us() < due_us);
}

static void outrank_guests(void)
{
	struct sched_param priority = {.sched_priority = sched_get_priority_max(SCHED_RR)};

	if (mlockall(MCL_CURRENT | MCL_FUTURE) < 0)
		perror("lease-keeper: its memory cannot be locked, so swapping may stall it");
	if (sched_setscheduler(0, SCHED_RR, &priority) < 0 && nice(-20) == -1)
		perror("lease-keeper: its priority cannot be raised, so load may stall it");
}

/* A mapping would keep the board's locks alive in a reader that outlasts this process. */
static void leave_board(void *board)
{
	board_close(board);
}

int main(int argc, char **argv)
{
	static struct keeper k = {.folder = BOARD_FOLDER,
				  .port = PROBE_PORT_CLOSED,
				  .dog = -1,
				  .reader = {.status_folder = QEMU_PID_FOLDER,
					     .lock_folder = BOARD_FOLDER,
					     .hang_us = DISK_HANG_US}};

	if (argc > 1) {
		fputs("usage: lease-keeper\nhvcluster-lease.service runs it; see clusterd(8).\n",
		      stderr);
		return 2;
	}
	if (getrandom(&k.lease.nonce, sizeof(k.lease.nonce), 0) != sizeof(k.lease.nonce)) {
		perror("lease-keeper: getrandom");
		return 1;
	}
	outrank_guests();
	while (!(k.board = board_open(BOARD_FOLDER, BOARD_KEEPER)))
		usleep(LEASE_PROBE_US);
	board_report(k.board, &k.report);
	k.lease.report = k.report.lease;
	for (;;) {
		keeper_round(&k);
		grant_note_write(BOARD_FOLDER, grant_note_of(&k.lease, &k.orders.lease));
		disk_reader_keep(&k.reader, leave_board, k.board);
		wait_for_next_round(&k);
	}
}
