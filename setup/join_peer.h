/* SPDX-License-Identifier: GPL-2.0-or-later */
/* join_peer.h - tells members of the cluster from other clients of the join server. */
#ifndef HV_SETUP_JOIN_PEER_H
#define HV_SETUP_JOIN_PEER_H

#include "setup/join_wire.h"

/*
 * Checks the peer's certificate, and its name against the present node list below `root`: a removed
 * host may still have a certificate (HV_NOT_FOUND). The caller frees *ret_why.
 */
enum hv_rc join_peer_check(struct join_wire *w, const char *root, char **ret_why);
/* The same for a host whose certificate may have ended. */
enum hv_rc join_peer_check_undated(struct join_wire *w, const char *root,
				   char ret_name[HV_NAME_MAX + 1], char **ret_why);

#endif
