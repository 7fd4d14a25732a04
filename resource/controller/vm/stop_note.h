/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stop_note.h - who stopped, saved or paused a VM, when and why.
 *
 * PURE. No decision depends on the note. Unlike the VM's reason, the note outlasts tasks and the loss
 * of a host.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_STOP_NOTE_H
#define HV_RESOURCE_CONTROLLER_VM_STOP_NOTE_H

#include "resource/state/cluster_priv.h"

/* `reason` may be "". Call before the VM's intent changes. */
void stop_note_set(struct cluster *c, struct vm *vm, const char *actor, const char *reason);
/* Call at the end of a step: drops the notes of VMs that are meant to run again. */
void stop_note_settle(struct cluster *c);

#endif
