/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tunnel.h - connects to the query socket of a hypervisord (proto/query_kind.h): on this host
 * directly, on another one through its join-server. Both hosts show their certificates.
 */
#ifndef HV_SETUP_QUERY_TUNNEL_H
#define HV_SETUP_QUERY_TUNNEL_H

#include "proto/rc.h"

/* A connection that does not block, to a socket in the run directory. -1: see errno. */
int tunnel_connect(const char *root, const char *name);
/* Both block for some seconds at most. The caller closes *ret_fd, or frees *ret_why. */
enum hv_rc tunnel_open_local(const char *root, int *ret_fd, char **ret_why);
enum hv_rc tunnel_open(const char *node, int *ret_fd, char **ret_why);

#endif
