/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_copy.h - the replicated part of a *host copy*: the replica of a VM's local disks on another host
 * of the cluster (doc/internals/host-replica.md). PURE.
 */
#ifndef HV_RESOURCE_STATE_HOST_COPY_H
#define HV_RESOURCE_STATE_HOST_COPY_H

#include "proto/image.h"
#include "resource/state/replica.h"

enum copy_phase {
	COPY_KEPT,
	COPY_CLOSING,	 /* a failover that can still be called off */
	COPY_INSTALLING, /* the copy counts, and is getting the names of the VM's files */
};

/* A host that has chores or old disks. */
struct copy_holder {
	hv_node_id node;
	uint32_t chores; /* proto/host_copy.h */
	uint64_t serial; /* of their duty */
	uint64_t term;	 /* of the copy that they concern */
	bool has_old_disks;
	bool no_room; /* the new copy has not fitted on that host */
	char *problem;
	/* The VM as it left that host, whose files may have other names by now. NULL: as it is now. */
	struct content *xml, *changes;
	char **snapshot_files;
	size_t n_snapshot_files;
};

/* A copy that replaces one on another host, until it is whole. */
enum new_copy { NEW_COPY_NONE, NEW_COPY_QUEUED, NEW_COPY_SENT };

/* The replaced copy, as the log knew it last. It gets no rounds. */
struct former_copy {
	hv_node_id host; /* 0: there is none */
	uint64_t term, round_serial, whole_s;
	bool whole;
};

struct host_copy {
	/* Settings, sender and figures as between sites. The term is an index of the log, and `refusal` the keeper's problem. */
	struct vm_replica rounds;
	hv_node_id source; /* its disks count */
	hv_node_id host;   /* keeps the copy; 0: the replication has ended, and `holders` remain */
	uint32_t max_loss_s;
	enum copy_phase phase;
	bool asked;		/* CLOSING: by an administrator */
	bool covered;		/* a failover would be within `max_loss_s` */
	bool waits;		/* the journal has said that the VM waits for a decision */
	uint64_t definition;	/* vm_definition(); 0: a task is at work */
	uint64_t changed_index; /* of its latest change; earlier rounds may not fit the VM */
	uint64_t round_serial, round_id; /* as in ReplicaSeen */
	uint64_t rests_us;     /* since when nothing writes to the disks; 0: something may */
	uint64_t loss_ms;      /* from the copy's round until then */
	uint64_t rests_serial; /* rounds from this serial on have all writes; 0: none has */
	uint64_t shutdown_us;  /* since when `source` goes or is down on purpose; 0: it does not */
	uint64_t away_us;      /* since when the absence of `host` counts; 0: it does not */
	enum new_copy new_copy;
	struct former_copy former;
	hv_node_id rescuer; /* is to start the VM on disks that were brought there; 0: none */
	struct copy_holder *holders;
	size_t n_holders;
};

#endif
