/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nodelist.h - the cmap client: who we are, which nodes are configured, with which names and votes;
 * follows changes (corosync-cfgtool -R). Same four moments as cpg_link.h.
 */
#ifndef HV_QUORUM_NODELIST_H
#define HV_QUORUM_NODELIST_H

#include "base/subnet.h"
#include "quorum/replog.h"

#include <qb/qbloop.h>

#define NODELIST_LINKS 8

struct nodelist_node {
	hv_node_id id;
	uint32_t votes;
	char name[HV_NAME_MAX + 1];
	struct ip_address links[NODELIST_LINKS]; /* as corosync has resolved them; family 0: none */
};
struct nodelist {
	hv_node_id self; /* 0: this node is not in the list */
	char cluster[HV_NAME_MAX + 1];
	uint32_t version; /* totem.config_version; 0: the file has none */
	uint32_t token_ms, consensus_ms;
	uint32_t device_ms;  /* how long a quorum device may leave a host that is cut off its vote;
			       0: there is none */
	bool sample;	     /* corosync runs with the file that Debian's package brings */
	bool two_node;	     /* and no device: both go on when they do not hear each other */
	bool minority_rules; /* fewer than half of the hosts can be quorate */
	char keyfile[256];
	bool no_votequorum; /* corosync.conf names no provider of quorum: there never is one */
	struct nodelist_node nodes[HV_MAX_NODES];
	size_t n_nodes; /* ascending id */
};
/*
 * One-shot read. HV_OK, HV_COROSYNC_DOWN, HV_NOT_CONFIGURED (nodelist is usable, self is 0),
 * HV_BAD_INPUT (a node without nodeid or name, more than HV_MAX_NODES). *ret_text is malloc'ed.
 */
enum hv_rc nodelist_read(struct nodelist *ret, char **ret_text);

struct nodelist_watch;
/*
 * `changed` is called on the loop with the first list that can be read, and whenever the list
 * differs from the last one given. A list that is not usable is logged and the one before stays:
 * see nodelist_watch_trouble().
 */
struct nodelist_watch *nodelist_watch_new(qb_loop_t *loop,
					  void (*changed)(void *user, const struct nodelist *list),
					  void *user);
/* Grows whenever corosync may have read its file: at its start, and with each reload. */
unsigned nodelist_watch_loads(const struct nodelist_watch *w);
/* Why corosync's present list cannot be used; NULL: it can. */
const char *nodelist_watch_trouble(const struct nodelist_watch *w);
/*
 * For a host of a two_node pair that has just lost its peer: did corosync reload a moment ago, without
 * a change here? Then the peer has probably read a file that no longer lists this host.
 */
bool nodelist_watch_left_out(const struct nodelist_watch *w);
void nodelist_watch_free(struct nodelist_watch *w);

#endif
