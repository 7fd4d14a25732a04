/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_drain.h - the replicated part of `storage drain`, which its operation holds. PURE. */
#ifndef HV_RESOURCE_STATE_STORAGE_DRAIN_H
#define HV_RESOURCE_STATE_STORAGE_DRAIN_H

#include "base/base.h"
#include "proto/ids.h"

#define DRAIN_STAYING_MAX 64 /* that are named; with their texts they fit into one answer */

/* As StayingVm. */
struct staying_vm {
	char *name, *text, *hint;
	bool refused;
	bool moved; /* its other files */
};

struct storage_drain {
	char *actor;
	/* as in StorageDrain */
	char *storage, *to;
	bool keep_old, force;
	uint64_t bytes_per_s;

	uint32_t steps;	  /* that were accepted */
	char *reached;	  /* the VMs up to this name have had their turn; NULL: none */
	uint64_t turn_us; /* since when no move has run */
	hv_op_id move;	  /* the task that runs; 0: none */
	char *vm;	  /* of the latest move, until its turn is over */
	char *stays;	  /* as in the step of that move */
	uint32_t tries;	  /* the moves that were begun for `vm` */
	uint32_t moved, staying;
	struct staying_vm *vms; /* the first that stay */
	size_t n_vms;
	char *remarks; /* as in StorageDrainInfo; NULL: none */
};

#endif
