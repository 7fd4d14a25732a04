/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_list.h - corosync's node list as the cluster changes it: what corosync.conf is to say, and the
 * change in progress.
 *
 * PURE, no policy: resource/controller/members/list_change.h changes it. The nodes' own part (address, votes,
 * which version of the file they have) is in struct node.
 */
#ifndef HV_RESOURCE_STATE_HOST_LIST_H
#define HV_RESOURCE_STATE_HOST_LIST_H

#include "proto/ids.h"

#include <stdbool.h>
#include <stddef.h>

#define LIST_LINKS 8	    /* of corosync's knet */
#define LIST_BASE_MAX 16384 /* bytes of corosync.conf without its nodes; usual are 500 */

enum list_change { LIST_STILL, LIST_JOIN, LIST_LEAVE, LIST_ADDRESS, LIST_DEVICE, LIST_TIMERS };

/* name, word, what happens */
#define LIST_PHASE_LIST(X)                                                                         \
	X(NONE, "", "")                                                                            \
	X(LISTING, "listing",                                                                      \
	  "every host gets the node list with the new host, still without a vote")                 \
	X(LISTED, "listed", "the new host may start, and the cluster waits for it")                \
	X(VOTING, "voting", "the new host is online and gets its vote")                            \
	X(DRAINING, "draining", "its VMs leave")                                                   \
	X(UNVOTING, "unvoting", "it loses its vote")                                               \
	X(STOPPING, "stopping", "its clusterd and corosync stop")                                  \
	X(UNLISTING, "unlisting", "every other host gets the node list without it")                \
	X(UNDOING, "undoing", "the change is undone: every host gets the former list back")        \
	X(PREPARING, "preparing", "the host checks the address and adds it to its certificate")    \
	X(ADDING_SPARE, "adding-spare", "every host gets a spare link with the new address")       \
	X(UNLINKING, "unlinking", "every host drops the link with the old address")                \
	X(RELINKING, "relinking", "every host gets the link back, with the new address")           \
	X(DROPPING_SPARE, "dropping-spare", "every host drops the spare link")                     \
	X(DISTRIBUTING, "distributing", "every host gets the certificate for the witness")         \
	X(CONFIGURING, "configuring", "every host gets corosync.conf with the device")             \
	X(CONNECTING, "connecting", "every host connects to the witness")                          \
	X(DISCONNECTING, "disconnecting", "every host disconnects from the witness")               \
	X(UNCONFIGURING, "unconfiguring", "every host gets corosync.conf without the device")      \
	X(TUNING, "tuning", "every host gets corosync.conf with the new timers")                   \
	X(UNTUNING, "untuning", "every host gets the former timers back")
enum list_phase {
#define X(name, text, meaning) PHASE_##name,
	LIST_PHASE_LIST(X)
#undef X
};

/* Whoever knows the secret may join once. */
struct join_token {
	char *id, *secret; /* SHA-256 of the secret, in hexadecimal */
	uint64_t until_us;
	char *host, *key; /* which has used it; its key's SHA-256; NULL: nobody yet */
};

struct host_list {
	char *base;  /* corosync.conf without version, two_node and nodes; NULL: never asked for */
	bool device; /* it has a quorum device */
	uint32_t version, loaded; /* of the file that is wanted; that corosync has taken */
	hv_node_id last_id;	  /* highest that there ever was: ids are not used again */
	enum list_change change;
	enum list_phase phase;
	hv_node_id node;      /* which joins or leaves, or was the latest to do so */
	char *name;	      /* its name */
	uint32_t votes;	      /* that it has before it leaves */
	uint64_t deadline_us; /* of the phase, 0: none */
	uint64_t retry_us;    /* something has failed: tried again then */
	hv_op_id op;	      /* reload, or stop, in progress */
	hv_op_id request;     /* what an administrator waits for */
	char *problem;	      /* of the change in progress, or why the latest one was undone */
	struct join_token tokens[HV_MAX_TOKENS];
	size_t n_tokens;
	uint32_t link;			 /* LIST_ADDRESS: the link that changes */
	char *old_address, *new_address; /* of `node` on that link */
	/* LIST_DEVICE (resource/controller/members/quorum_device.h); LIST_TIMERS uses the two texts */
	char *other_base;	  /* `base` with the change if that lacks it, else without */
	hv_node_id device_source; /* the node that has the certificate */
	hv_node_id device_done;	  /* nodes up to this id have done the phase's job */
	bool device_undoing;
	char *device_failure; /* why the change is being undone */
	char *device_zone;    /* (zone.h); NULL: none */
};

#endif
