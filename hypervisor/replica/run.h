/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run.h - one run of vm-replica, watched by a thread of its own, which also clears up after it.
 *
 * The program leads a process group. RUN_DIR/replica/UUID.group names the group for as long as a member
 * may live, so the next hypervisord finds what a killed one has left. Main loop only.
 */
#ifndef HV_HYPERVISOR_REPLICA_RUN_H
#define HV_HYPERVISOR_REPLICA_RUN_H

#include "hypervisor/conn.h"
#include "proto/replicawire.pb-c.h"

#define RUN_GROUP_SUFFIX ".group"

struct run_host {
	struct mailbox *mailbox;
	struct conn *conn;
	const char *uri, *state_dir, *run_dir;
};

/* Called in this order, the last two once. */
struct run_hooks {
	/* Takes the message. */
	void (*seen)(Hv__ReplicaSeen *seen, void *user);
	/* The program does nothing more, libvirt's job is ended, and the guest is thawed. */
	void (*stopped)(const char *why, uint32_t codes, void *user);
	/* The program and its children have ended. The run is freed. */
	void (*ended)(void *user);
};

/*
 * A withdrawn duty starts no program: its run only clears up, and with `ended` removes the bitmaps.
 * `host` and `hooks` are borrowed. NULL: errno says why.
 */
struct run *run_start(const struct run_host *host, const Hv__ReplicaDuty *duty,
		      const struct run_hooks *hooks, void *user);
/* False: the program does not read. */
bool run_hand_on(struct run *r, const Hv__ReplicaDuty *duty);
/* Ends the program's input, and kills it a moment later. */
void run_stop(struct run *r);

#endif
