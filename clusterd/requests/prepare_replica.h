/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prepare_replica.h - checks of the commands about replicas that need a VM's XML (command.h). */
#ifndef HV_CLUSTERD_REQUESTS_PREPARE_REPLICA_H
#define HV_CLUSTERD_REQUESTS_PREPARE_REPLICA_H

#include "clusterd/requests/command.h"

enum hv_rc prepare_replica_add(const struct cluster *c, const Hv__ReplicaAdd *add,
			       struct command_plan *plan);
enum hv_rc prepare_replica_set(const struct cluster *c, const Hv__ReplicaSet *set,
			       struct command_plan *plan);
enum hv_rc prepare_replica_remove(const struct cluster *c, const Hv__ReplicaRemove *remove,
				  struct command_plan *plan);
enum hv_rc prepare_replica_restore(const struct cluster *c, const Hv__ReplicaRestore *cmd,
				   struct command_plan *plan);
enum hv_rc prepare_replica_switch(const struct cluster *c, const Hv__ReplicaSwitch *cmd,
				  struct command_plan *plan);
enum hv_rc prepare_site_remove(const struct cluster *c, const Hv__SiteRemove *remove,
			       struct command_plan *plan);
enum hv_rc prepare_vm_start(const struct cluster *c, const Hv__VmStart *start,
			    struct command_plan *plan);
/* For a change of a VM: a disk in the new XML that is not replicated. Malloc'ed, or NULL. */
char *replica_disk_warning(const struct cluster *c, const struct vm *vm, const char *before,
			   const char *xml);
/* Why a VM of this definition cannot be replicated; NULL: it can. The caller frees. */
char *replica_disks_fault(const struct cluster *c, const char *xml, char *const *skipped,
			  size_t n_skipped);

#endif
