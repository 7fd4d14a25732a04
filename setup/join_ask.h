/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_ask.h - asks the members of a cluster, one after the other, until one answers
 * (proto/join.proto).
 */
#ifndef HV_SETUP_JOIN_ASK_H
#define HV_SETUP_JOIN_ASK_H

#include "setup/join_wire.h"

struct join_members {
	const char *root;	 /* this host's certificate is below it; NULL: it has none yet */
	uint8_t ca[PKI_ID_LEN];	 /* by which they are known */
	const char *const *list; /* addresses */
	size_t n_list;
	unsigned port;	 /* 0: JOIN_PORT */
	bool unverified; /* `ca` is not known yet: send no secret, and authenticate the answer */
};

struct join_answered {
	char address[HV_NAME_MAX + 1]; /* of the member that has answered */
	char own[HV_NAME_MAX + 1];     /* of this host, by which it was reached */
};

static inline void join_response_freep(Hv__JoinResponse **r)
{
	if (*r)
		hv__join_response__free_unpacked(*r, NULL);
}
#define _cleanup_answer_ _cleanup_(join_response_freep)

struct ring_conf;
/* The addresses in corosync.conf that are not this host's. Returns how many. */
size_t join_other_addresses(const struct ring_conf *conf, const char *list[HV_MAX_NODES]);

/*
 * HV_OK: `*ret` is the answer, which may be a no; the caller frees it with
 * hv__join_response__free_unpacked(). Otherwise none of them could be asked, and *ret_why says of
 * each why not.
 */
enum hv_rc join_ask(const struct join_members *members, const Hv__JoinRequest *request,
		    unsigned timeout_ms, Hv__JoinResponse **ret, struct join_answered *ret_who,
		    char **ret_why);

/* A TCP connection, or -1 after `ms` at most. */
int tcp_connect(const char *address, unsigned port, int ms, char **ret_why);
/* The same with a few seconds. */
int join_connect(const char *address, unsigned port, char **ret_why);
/* Does somebody listen for joining hosts at this address within `ms`? */
bool join_listens(const char *address, unsigned ms);
/* Tries a TCP connection to `port`, without a retry. */
bool tcp_reachable(const char *address, unsigned port, char **ret_why);

#endif
