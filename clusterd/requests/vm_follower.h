/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_follower.h - shows its owner each VM that has changed (resource/state/vm_news.h).
 *
 * At first, and after more changes than the state remembers, a *pass* shows all VMs, some in each call.
 * A pass cannot show the VMs that have gone.
 */
#ifndef HV_CLUSTERD_REQUESTS_VM_FOLLOWER_H
#define HV_CLUSTERD_REQUESTS_VM_FOLLOWER_H

#include "resource/state/cluster.h"

#define FOLLOWER_WORK_A_CALL 512

/* Begins zeroed. */
struct vm_follower {
	uint64_t stamp;
	uint64_t passes; /* that have begun */
	bool in_pass;
	bool again; /* another pass is needed; the owner may set it */
	char passed[HV_NAME_MAX + 1];
};

/* `vm` is NULL if it has gone. Returns the work done, at least 1. */
typedef size_t (*vm_follower_look)(void *user, const char *uuid, const struct vm *vm);

/* False: not all were shown yet, call again in the next turn. */
bool vm_follow(struct vm_follower *f, const struct cluster *c, vm_follower_look look, void *user);

#endif
