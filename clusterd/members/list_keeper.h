/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * list_keeper.h - this host's part when the cluster changes corosync's node list: writes
 * corosync.conf, has corosync read it, and stops both when the host leaves the cluster.
 *
 * Level-triggered like executor.h: the running operations in the state say what is to be done
 * (resource/controller/members/list_change.h). One at a time, by the program that also stops corosync
 * (clusterd's option --corosync-control):
 *
 *   PROGRAM write   the new corosync.conf on standard input
 *   PROGRAM device  with the arguments of setup/qdevice_control.c
 *   PROGRAM reload  every corosync of the ring reads its file
 *   PROGRAM prepare reads "OLD NEW": this host gets ready for its new address
 *   PROGRAM check   reads "VERSION LINK HOSTS": corosync has that file, and the link connects the hosts
 *   PROGRAM leave   stops clusterd and corosync, which do not start again at the next boot
 *
 * Its exit status is the result, and what it prints the reason. It is killed after 20 s.
 */
#ifndef HV_CLUSTERD_MEMBERS_LIST_KEEPER_H
#define HV_CLUSTERD_MEMBERS_LIST_KEEPER_H

#include "resource/brain.h"

#include <qb/qbloop.h>

struct list_keeper;
struct list_keeper_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* mark, or 0 */
	bool (*pending)(void *user, uint64_t mark);
	void (*wake)(void *user); /* the program has ended: look again */
};
/* `program` is kept, not copied. */
struct list_keeper *list_keeper_new(qb_loop_t *loop, hv_node_id self, const char *program,
				    const struct list_keeper_ops *ops, void *user);
/* A program that stops this process is left running. */
void list_keeper_free(struct list_keeper *k);
/* Entries may have been applied. `current`: this node may act. */
void list_keeper_look(struct list_keeper *k, const struct cluster *c, bool current);

/* corosync.conf as the state wants it. The caller frees. */
char *list_keeper_file(const struct cluster *c);

#endif
