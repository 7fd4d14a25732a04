/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_vms.h - the ports that open or close for single VMs as peers: those that a rule names, and those whose tags,
 * groups, addresses or guards change. They are matched as the hosts match them, by network and address.
 */
#ifndef HV_CLUSTERD_EFFECTS_PEER_VMS_H
#define HV_CLUSTERD_EFFECTS_PEER_VMS_H

#include "clusterd/effects/ports.h"
#include "resource/effects/comparison.h"

struct peer_vms {
	struct comparison *cmp;
	struct set changed, named; /* of struct peer_vm, by name */
	struct name_list keys;	   /* of the changed ones */
	bool addresses_change;
	size_t looks;
};

/* Does a NIC get other addresses from the log, or another role? */
bool nic_entries_change(const struct comparison *cmp, const struct vm *was, const struct vm *is);

void peer_vms_begin(struct peer_vms *all, struct comparison *cmp);
/* May the ports of a VM with this group change for a single VM? */
bool peer_vms_concern(const struct peer_vms *all, const struct firewall_group *g,
		      bool rules_change);

/* The rules and the bridge of the NIC whose ports are compared, before and after the command. */
struct filtered_nic {
	const struct vm_rules *rules[2];
	const char *bridge[2];
};
/* Adds what ports_compare() does not tell. */
void peer_vms_compare(struct peer_vms *all, const struct filtered_nic *nic,
		      struct port_changes *ret);
void peer_vms_done(struct peer_vms *all);

#endif
