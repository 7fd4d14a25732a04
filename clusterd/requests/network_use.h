/* SPDX-License-Identifier: GPL-2.0-or-later */
/* network_use.h - named networks and VMs: names in requests become bridges, and which VMs use one. */
#ifndef HV_CLUSTERD_REQUESTS_NETWORK_USE_H
#define HV_CLUSTERD_REQUESTS_NETWORK_USE_H

#include "clusterd/requests/command.h"
#include "proto/change.pb-c.h"
#include "proto/query.pb-c.h"

/* For the plan of a new or restored VM, whose body is well-formed. Other queries stay as they are. */
void network_resolve_query(const struct cluster *c, Hv__Query *query);
/* For `nic add` and `nic set`. */
void network_resolve_change(const struct cluster *c, Hv__VmChange *change);

/* Refuses the change of a running VM that moves a NIC to another MTU. Its host, which knows the guest's own, checks again. */
enum hv_rc network_check_mtus(const struct cluster *c, const char *present, const char *planned,
			      struct command_plan *plan);

/* Does a VM's definition have this word as a bridge? */
bool network_name_is_used(const struct cluster *c, const char *name);
/* Refuses while a VM uses the network. */
enum hv_rc prepare_network_remove(const struct cluster *c, const Hv__NetworkRemove *remove,
				  struct command_plan *plan);

#endif
