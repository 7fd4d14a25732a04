/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * new_member.h - a host that joins a cluster: what it gets from a member, and the way back.
 *
 * Until the host takes part, its key and what it got are in a folder of their own. As long as that is
 * there the join has begun and is not over.
 */
#ifndef HV_SETUP_NEW_MEMBER_H
#define HV_SETUP_NEW_MEMBER_H

#include "proto/join.pb-c.h"
#include "setup/member.h"

#define JOINING_DIR "/etc/hvcluster/joining"

bool new_member_begun(const char *root);
/* Makes this host's key and the request for its certificate, which the caller frees. */
enum hv_rc new_member_request(const struct member *m, char **ret_request, char **ret_why);
/* Keeps what the member has answered, for the steps. */
enum hv_rc new_member_receive(struct member *m, const Hv__JoinResponse *r, char **ret_why);
/* For an adopted host, which needs nothing else of the answer. */
enum hv_rc new_member_install_certificate(const struct member *m, const Hv__JoinResponse *r,
					  char **ret_why);
/* In this order. The list ends with a NULL. */
extern const struct member_step new_member_steps[];
/* The host takes part, and can now sign certificates itself: the end of the join. */
enum hv_rc new_member_finish(const struct member *m, const char *ca_key, char **ret_why);
/* The cluster does not take this host: what this try and earlier ones have changed is as it was
 * before. Not for a host that takes part. */
void new_member_undo(const char *root);

#endif
