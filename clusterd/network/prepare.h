/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prepare.h - the checks of subnets and addresses that need VMs' definitions. */
#ifndef HV_CLUSTERD_NETWORK_PREPARE_H
#define HV_CLUSTERD_NETWORK_PREPARE_H

#include "clusterd/requests/command_plan.h"
#include "proto/change.pb-c.h"
#include "resource/state/network.h"

/* ---- prepare_subnets.c */
enum hv_rc prepare_network_add(const struct cluster *c, const Hv__NetworkAdd *add,
			       struct command_plan *plan);

/* For a NIC that a VM of this project gets on `net`. Both may be NULL. */
void warn_of_second_project(const struct cluster *c, const struct network *net, const char *project,
			    struct command_plan *plan);
/* The same for any prepared command, if it assigns VMs to a project, or lists networks for one. */
void warn_of_shared_networks(const struct cluster *c, const Hv__Command *cmd,
			     struct command_plan *plan);

/* ---- prepare_addresses.c */
/* The settings ip= and serves= of `nic add` and `nic set`. NULL: not given. */
struct nic_settings {
	char *ip, *serves;
};
/* Takes them out of the change, before that is planned. */
struct nic_settings nic_settings_take(Hv__VmChange *change);
void nic_settings_done(struct nic_settings *s);
/* All three write the command's NicWishes. This one is for a planned change. */
enum hv_rc prepare_addresses_of_change(const struct cluster *c, Hv__VmTask *task,
				       Hv__VmChange *change, const struct nic_settings *settings,
				       struct command_plan *plan);
/* For a revert to a snapshot with this definition. */
enum hv_rc prepare_addresses_of_revert(const struct cluster *c, const struct vm *vm,
				       Hv__VmTask *task, const char *xml,
				       struct command_plan *plan);
/* For any prepared command, if it adds a VM or restores one in place. */
enum hv_rc prepare_addresses_of_vm(const struct cluster *c, Hv__Command *cmd,
				   struct command_plan *plan);
/* For a command after which the network has no DHCP server. */
void warn_of_ending_leases(const struct cluster *c, const struct network *net,
			   struct command_plan *plan);

#endif
