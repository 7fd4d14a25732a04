/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tunnel.h - connects to the query socket of a hypervisord (proto/query_kind.h): on this host
 * directly, on another one through its join-server. Both hosts show their certificates.
 */
#ifndef HV_SETUP_QUERY_TUNNEL_H
#define HV_SETUP_QUERY_TUNNEL_H

#include "base/base.h"
#include "proto/rc.h"
#include "proto/replicawire.pb-c.h"

/* A connection that does not block, to a socket in the run directory. -1: see errno. */
int tunnel_connect(const char *root, const char *name);
/* The same to the keeper of that VM's copy, which is told who calls. */
int tunnel_to_keeper(const char *root, const char *uuid, const Hv__ReplicaCaller *caller);
/* Both block for some seconds at most. The caller closes *ret_fd, or frees *ret_why. */
enum hv_rc tunnel_open_local(const char *root, int *ret_fd, char **ret_why);
/* `address`: the node's in the migration network, which is tried before corosync's links; or "". */
enum hv_rc tunnel_open(const char *node, const char *address, int *ret_fd, char **ret_why);

struct tunnel_line {
	struct join_wire *wire;
	bool fell_back; /* from `address` to one of corosync's links */
};
/* The bare connection. `keeper` as in JoinTunnel. */
enum hv_rc tunnel_dial(const char *node, const char *address, const char *keeper,
		       struct tunnel_line *ret, char **ret_why);
/* Does the node answer at this very address? Blocks for some seconds at most. */
bool tunnel_reaches(const char *node, const char *address);

#endif
