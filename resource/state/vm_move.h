/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_move.h - the members of struct vm for saved memory and for moves. Enums are stored as numbers. */
#ifndef HV_RESOURCE_STATE_VM_MOVE_H
#define HV_RESOURCE_STATE_VM_MOVE_H

#include "base/base.h"
#include "proto/ids.h"

enum saved_kind {
	SAVED_BY_ADMIN,
	SAVED_TO_MOVE,	/* if no host can restore it, the VM boots */
	SAVED_SNAPSHOT, /* the file belongs to a snapshot, and is not deleted */
};

/* See resource/controller/vm/saved.h. Relative file names: hypervisor/running/save.h. */
struct vm_saved {
	char *file; /* the next start restores it; NULL: the VM boots */
	enum saved_kind kind;
	char *cpu_vendor; /* of the host on which the guest in `file` ran; NULL: not known */
	char *
	    leftover; /* a file that is being written or is used up: the next start or resume deletes it */
	bool set_clock; /* at the next resume */
	bool for_moves; /* the attribute offline_move */
	bool failed;	/* since the VM was started: the cluster's own moves shut it down instead */
};

/* How a VM with `relocating` leaves its host. */
enum vm_departure {
	DEPART_STOP,
	DEPART_CHECKED, /* stops if `prefer` can run it */
	DEPART_SAVE,
};

/* See resource/controller/vm/obstacle.h. */
struct obstacle {
	hv_node_id node;
	char *text;
};

#endif
