/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * openings.h - finds the VMs that a command opens although they keep a group, and warns of them.
 *
 * A VM's groups add up, so one rule for all ports voids the narrower rules of its other groups. And with
 * its last allowing rule that has to=, a VM loses all limits on where it connects.
 */
#ifndef HV_CLUSTERD_FIREWALL_OPENINGS_H
#define HV_CLUSTERD_FIREWALL_OPENINGS_H

#include "clusterd/requests/command_plan.h"
#include "resource/state/firewall.h"

/* The VMs that a warning is about. */
struct some_vms {
	struct buffer names;
	size_t count;
};
void some_vms_add_if(struct some_vms *some, const char *name, bool counts);
/* Warns with "WHAT: NAMES" if there are any, and empties `some`. */
void some_vms_warn(struct some_vms *some, const char *what, struct command_plan *plan);

enum opening { OPEN_TO_ALL, OPEN_TO_PEERS, OPEN_OUTWARDS, STAYS_OPEN, OPENING_KINDS };

struct openings {
	const struct cluster *c;
	const struct firewall_group *planned; /* replaces its namesake afterwards; may be NULL */
	/* private: */
	struct group_reach *known;
	struct some_vms vms[OPENING_KINDS];
};

/* `before` and `after` are all of the VM's groups. */
void openings_add(struct openings *o, const char *vm, const struct name_list *before,
		  const struct name_list *after);
/* The same from the VM and its draft. `vm` NULL: it is new. */
void openings_add_draft(struct openings *o, const struct vm *vm, const struct vm *draft);
/* Also frees what `o` holds. */
void openings_warn(struct openings *o, struct command_plan *plan);

#endif
