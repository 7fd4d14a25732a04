/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall_types.h - the firewall's parts of the replicated state (firewall.h). PURE. */
#ifndef HV_RESOURCE_STATE_FIREWALL_TYPES_H
#define HV_RESOURCE_STATE_FIREWALL_TYPES_H

#include "resource/state/set.h"

#include <stdint.h>

/* A VM's attributes firewall, guard and nic_guards. NULL: none. */
struct vm_firewall {
	char *groups, *guard, *nics;
};

struct firewall {
	struct firewall_group *groups; /* ascending name */
	size_t n_groups;
	/* derived: */
	struct set uses; /* of tags, projects and groups by the groups */
	uint64_t hash;
	uint64_t vms_hash; /* the sum of the VMs' firewall_hash */
	bool touched;
};

#endif
