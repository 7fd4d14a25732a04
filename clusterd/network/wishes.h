/* SPDX-License-Identifier: GPL-2.0-or-later */
/* wishes.h - chooses addresses for the NICs of one command (resource/controller/network/network.h). */
#ifndef HV_CLUSTERD_NETWORK_WISHES_H
#define HV_CLUSTERD_NETWORK_WISHES_H

#include "clusterd/firewall/vm_nics.h"
#include "clusterd/network/asks.h"
#include "clusterd/requests/command_plan.h"
#include "resource/state/nic_addresses.h"

struct wishing {
	const struct cluster *c;
	const struct vm *vm; /* NULL: it is new */
	const char *name, *project;
	bool by_owner;
	/* A guest that comes back has its own settings, so a NIC that had no address gets none. */
	bool returns;
	struct nic_addresses present, former;
	const struct vm_nics *present_nics;
	Hv__NicWishes *wishes;
	struct command_plan *plan;
};

/* Adds the wish of the planned definition's NIC with this number. */
enum hv_rc wish_for_nic(struct wishing *w, const struct vm_nic *nic, uint32_t number,
			const struct nic_ask *ask);
void warn_of_lost_address(struct wishing *w, const struct ip_address *ip, const char *network,
			  const char *why);

#endif
