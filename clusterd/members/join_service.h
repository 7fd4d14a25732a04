/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_service.h - the two programs that connect this host with hosts outside of corosync's reach.
 *
 * join-server carries host queries. Once the cluster keeps the node list, it answers hosts that join.
 * ring-fetch gets today's corosync.conf from another host. It runs while this host has no quorum: with
 * a node list from before a change corosync ends, or hears nobody.
 */
#ifndef HV_CLUSTERD_MEMBERS_JOIN_SERVICE_H
#define HV_CLUSTERD_MEMBERS_JOIN_SERVICE_H

#include "base/base.h"

#include <qb/qbloop.h>

struct join_service_ops {
	bool (*keeps_list)(
	    void *user); /* the cluster has changed its node list, or let a host join */
	bool (*quorate)(void *user);
};

struct join_service;
/* The programs are beside hypervisord. `corosync_control` must outlive the service. */
struct join_service *join_service_new(qb_loop_t *loop, const char *hypervisord,
				      const char *corosync_control, bool answer,
				      const struct join_service_ops *ops, void *user);
/* Entries may have been applied: a host may join from now on. NULL is fine. */
void join_service_look(struct join_service *s);
/* join-server is to listen on this address of the migration network, too; "": on none. */
void join_service_listen(struct join_service *s, const char *address);
void join_service_free(struct join_service *s);

#endif
