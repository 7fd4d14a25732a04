/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_acts.h - clusterd's side of the disk witness (fence/witness.h): it has witness-io do the rounds. */
#ifndef HV_CLUSTERD_FENCE_WITNESS_ACTS_H
#define HV_CLUSTERD_FENCE_WITNESS_ACTS_H

#include "base/child.h"
#include "clusterd/fence/lease/witness_note.h"
#include "fence/witness.h"
#include "quorum/view.h"

struct clusterd;
struct witness_acts {
	struct witness_note note;
	struct witness watcher; /* from a boot until this host is a member: does the peer live? */
	struct child *child;
	int socket;	     /* to that child */
	uint32_t id;	     /* of the witness that the rest is about */
	uint64_t started_us; /* of the latest child */
	uint64_t asked_us;   /* 0: no round is under way */
	char *error;	     /* of the latest child, until a write succeeds */
	const char *server;  /* storage_server_find() */
	uint64_t searched_us;
	unsigned failing_s;
	struct node_set living; /* hosts that are heard, or write to the witness */
};

void clusterd_witness_start(struct clusterd *d);
void clusterd_witness_look(struct clusterd *d);	      /* after each turn */
void clusterd_witness_work(struct clusterd *d);	      /* with each round of probes */
void clusterd_witness_conditions(struct clusterd *d); /* once a second */
void clusterd_witness_stop(struct clusterd *d);
/* As executor_ops; `user` is the struct clusterd. */
bool clusterd_host_lives(void *user, hv_node_id node);
uint32_t clusterd_witness_won(void *user);

#endif
