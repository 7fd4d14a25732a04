/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inventory.h - all that runs on this host, by one call to libvirt and one look at /proc.
 *
 * Either libvirt has answered and the list is complete, or nothing is known. Shut off domains run
 * nothing and are left out. QEMU processes that libvirt does not know are listed as UNKNOWN: an
 * administrator (or DESTROY) has to settle them. So are VMs of the start register that do not exist
 * yet.
 */
#ifndef HV_HYPERVISOR_RUNNING_INVENTORY_H
#define HV_HYPERVISOR_RUNNING_INVENTORY_H

#include "hypervisor/running/observe.h"

struct inventory_item {
	char uuid[HV_UUID_LEN + 1], name[256];
	Hv__Observed observed;
	Hv__Cause cause;
};
struct inventory {
	bool complete;
	uint64_t number;	/* given by whoever asked for it (refresh.h) */
	bool settling;		/* some VMs are unknown for the moment only */
	char text[HV_TEXT_MAX]; /* incomplete: why; else what is unusual */
	struct inventory_item *items;
	size_t count;
};

/* `c` may be NULL. Worker threads. The caller frees the result with inventory_done(). */
void inventory_take(virConnectPtr c, struct inventory *ret);
void inventory_done(struct inventory *inv);
const struct inventory_item *inventory_find(const struct inventory *inv, const char *uuid);

#endif
