/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_reader.h - lease-keeper's child, which finds out whose disks hang while the host is apart,
 * and which guests have left by migration (departure_watch.h).
 *
 * The child is a fork with locked memory, so it works while the system disk hangs. It is a process
 * of its own, because one with a thread that hangs in the kernel cannot end. It reads only when it is
 * asked, and no function here waits for it. No fresh answer means that nothing hangs.
 */
#ifndef HV_FENCE_KEEPER_DISK_READER_H
#define HV_FENCE_KEEPER_DISK_READER_H

#include "base/child.h"
#include "fence/departure.h"

#define DISK_HANG_US (8 * HV_US_PER_S) /* as long as hypervisord waits for a storage */
#define DISK_ANSWER_COUNTS_US (4 * HV_US_PER_S)

/* A question, and with `disks` and `departed` its answer. */
struct disk_round {
	uint64_t asked_us;
	uint32_t count;
	struct disk_guest {
		char name[HV_NAME_MAX + 1];
		pid_t pid;
		enum lease_disks disks;
	} guests[LEASE_GUESTS];
	struct departures departed;
};

/* Begins with the first three members. */
struct disk_reader {
	const char *status_folder; /* libvirt's */
	const char
	    *lock_folder; /* the board's; a child does not begin while an earlier one still hangs */
	uint64_t hang_us;
	struct child *child;
	int socket; /* only with a child */
	uint64_t started_us;
	struct disk_round question, answer;
};

/* Starts the child if none runs. `prepare` is called there, with no descriptor above 2; it may be NULL. */
void disk_reader_keep(struct disk_reader *r, void (*prepare)(void *user), void *user);

/* Takes the latest answer, and begins the next question. */
void disk_reader_begin(struct disk_reader *r, uint64_t now_us);
/* Adds a guest to the question, and returns what that answer says of it. */
enum lease_disks disk_reader_add(struct disk_reader *r, const char *name, pid_t pid);
void disk_reader_ask(struct disk_reader *r);

#endif
