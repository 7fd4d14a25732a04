/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * network.h - the decisions about subnets and NICs' addresses (doc/internals/addresses.md). PURE.
 *
 * The brain reads no XML. So clusterd lists a VM's NICs in the command, with some addresses for each that no guest is
 * known to use. The brain gives the first one that is still free.
 */
#ifndef HV_RESOURCE_CONTROLLER_NETWORK_NETWORK_H
#define HV_RESOURCE_CONTROLLER_NETWORK_NETWORK_H

#include "resource/controller/answer.h"
#include "resource/state/nic_addresses.h"

/* ---- subnet_change.c */
/* Checks the command's subnets, and makes them as they would be. `ret` must be freed in any case. */
struct answer subnets_check(const struct cluster *c, const Hv__NetworkAdd *cmd,
			    struct subnets *ret);
/* Takes `planned`, which may be NULL for a network that goes. NICs lose the addresses that do not fit. */
void subnets_put(struct cluster *c, const char *actor, const char *network,
		 struct subnets *planned);

/* ---- giving.c */
/* Is the network the own one of this project, which may be NULL? There an owner may do what an administrator may. */
bool network_is_own(const struct network *net, const char *project);
/* The addresses that the command gives. Without wishes `ret` stays empty. */
struct answer nic_wishes_plan(const struct cluster *c, const Hv__Command *cmd,
			      struct nic_addresses *ret);
/* After the command was carried out. */
void nic_wishes_fulfil(struct cluster *c, const char *actor, const Hv__Command *cmd,
		       const struct nic_addresses *planned);
/* For `vm set`, which may name only addresses that are free. */
struct answer nic_addresses_check_set(const struct cluster *c, const struct vm *vm,
				      const Hv__VmSet *cmd);

/* ---- nic_setup.c */
/* Writes the VM's addresses into the data of its new task, if that makes a seed for cloud-init. */
void nic_setups_write(const struct cluster *c, struct vm *vm, const Hv__NicWishes *wishes);

/* ---- nic_undo.c */
/* A VM's attributes nic_guards and nic_addresses. NULL: the command is no task of a VM that exists. */
struct nic_undo {
	char *guards, *addresses;
};
struct nic_undo nic_undo_before(const struct cluster *c, const Hv__Command *cmd);
void nic_undo_done(struct nic_undo *undo);
/* After the command was carried out: notes them in the data of its task, if that is a change. */
void nic_undo_keep(struct cluster *c, const Hv__Command *cmd, const struct nic_undo *before);
/* As any task ends. An attribute that another command has changed meanwhile stays. */
void nic_undo_if_failed(struct cluster *c, struct vm *vm);

#endif
