/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * whereabouts.h - does a new VM run already, and where?
 *
 * PURE. A VM that was just added may run under plain libvirt, or because 'vm remove' has left it
 * running. So every host that was not seen off is asked for it: vm->sought lists the hosts that have
 * not answered yet. Until that list is empty, the VM is not started.
 *
 *   - A host asks its libvirt after it has seen the VM in the state. Its answer is ABSENT (VmsAbsent)
 *     or what the VM does there (VmObserved, NodeReport). A VM that runs or is paused is adopted as
 *     it is, also one that was added with --stopped: only 'vm stop' ends it.
 *   - A host that is away, or whose libvirt hangs, has not answered. Proof that it is off is an
 *     answer. No host is fenced for this question alone.
 *   - 'vm start --force' gives the other hosts WHEREABOUTS_PATIENCE_US, then starts the VM.
 *   - That never passes over a *former owner*: a host whose VM was removed, and which has not shown
 *     since that it knows. It may restart that guest in place (clusterd/jobs/own_guests.h), so a guest that
 *     is missing there proves nothing. The new VM may be the same one under another name and UUID.
 *
 * A host that never joined counts as one that is away. One that went down as announced is off.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_WHEREABOUTS_H
#define HV_RESOURCE_CONTROLLER_VM_WHEREABOUTS_H

#include "resource/state/cluster_priv.h"

#define WHEREABOUTS_PATIENCE_US (2 * HV_US_PER_S) /* a host that is well answers in 0.1 s */

/* Begins the search for a new VM, before vm_index(). */
void whereabouts_seek(const struct cluster *c, struct vm *vm);
/* An administrator says what is to happen when the VM is found, or if some hosts do not answer. */
void whereabouts_wish(struct cluster *c, struct vm *vm, enum sought_wish wish);
/* Says why a PENDING VM still waits; ends the search when 'vm start --force' has waited enough. */
void whereabouts_settle(struct cluster *c, struct vm *vm);

/* The VM is about to be deleted, perhaps while it has an owner. */
void whereabouts_disown(struct cluster *c, const struct vm *vm);
void whereabouts_absent(struct cluster *c, const Hv__VmsAbsent *ev);
/* A node tells what it has of a VM. False: the search for that VM is over, others decide. */
bool whereabouts_seen(struct cluster *c, struct vm *vm, hv_node_id node, Hv__Observed observed);

/* The state of the node has changed: a joining one is asked, too. */
void whereabouts_node(struct cluster *c, const struct node *n);
/* What the node says from now on tells nothing of the VMs that it ran before. */
void whereabouts_rebooted(struct cluster *c, const struct node *n);
void whereabouts_node_off(struct cluster *c, const struct node *n);

/* Only a person can end the wait. */
bool whereabouts_held(const struct cluster *c, const struct vm *vm);
/* "host2, host3": the hosts that have not answered; the caller frees. */
char *whereabouts_names(const struct cluster *c, const struct vm *vm);

#endif
