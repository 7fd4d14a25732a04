/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_layers.h - chores for a VM whose disks have layers: snapshots, or a thin clone's base.
 *
 * The copy has one file for each disk. Each function can be repeated after a crash at any point.
 */
#ifndef HV_HYPERVISOR_VM_REPLICA_HOST_LAYERS_H
#define HV_HYPERVISOR_VM_REPLICA_HOST_LAYERS_H

#include "hypervisor/vm_replica/host_files.h"

/* `path` is one of the file's. */
bool host_is_overlay(const struct host_file *f, const char *path);
/* The room that the chain's files take, as far as they are there. */
uint64_t host_chain_bytes(const char *top);
/*
 * Makes the copy's disk from the chain below `top`, and calls progress_beat() meanwhile. Without room,
 * or with a damaged layer, it makes nothing. Fails if the work stalls.
 */
void host_flatten(const Hv__ReplicaDuty *duty, const struct host_file *f, const char *top);
/* After a migration, which has taken the chains along: merges or flattens them, and deletes the rest. */
void host_turn_layers(const Hv__ReplicaDuty *duty, const struct host_files *files,
		      const char *state_dir);
/*
 * Moves the VM's files and those of its snapshots among the old disks, where the chains stay readable.
 * Returns what the administrator should know (malloc'ed), or NULL.
 */
char *host_set_aside(const Hv__ReplicaDuty *duty, const struct host_files *files);
/*
 * Before a file makes way for a VM's disk: the overlays beside it get its new path, or they would lie on
 * that disk. One that cannot be changed does not hold up the failover.
 */
void host_rebase_overlays(const char *from, const char *to);
/* Takes the bases of the installed disks out of the definition. Returns whether it named any. */
bool host_forget_bases(xmlDocPtr doc, const struct host_files *files);

#endif
