/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * saved.h - a VM's memory in a file, which its next start restores.
 *
 * PURE. A file fits the disks only as long as the guest has not run since it was written:
 *
 *   save      The host pauses the guest and never resumes it by itself. The file counts when the
 *             host reports the VM absent and the file complete. After any other result the file is
 *             a leftover, and the VM is resumed or started again.
 *   restore   The host leaves the VM paused. The entry that lets it resume also drops the file, so
 *             a crash before that entry keeps the saved state, and after it the VM boots.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_SAVED_H
#define HV_RESOURCE_CONTROLLER_VM_SAVED_H

#include "resource/state/cluster_priv.h"

/* The VM runs nowhere. `cpu_vendor` may be NULL. */
void saved_set(struct cluster *c, struct vm *vm, const char *file, enum saved_kind kind,
	       const char *cpu_vendor);
/* The next start boots the VM. */
void saved_drop(struct cluster *c, struct vm *vm);
/* Called before each change of the VM's state. */
void saved_state_changes(struct cluster *c, struct vm *vm, enum vm_state to);
/* The operation that saves the VM has begun: saved.leftover names its file. */
void saved_begin(struct cluster *c, struct vm *vm);
/* A host has deleted the leftover, and has set the clock if the guest runs. */
void saved_cleaned_up(struct cluster *c, struct vm *vm);

/* ---- save_result.c */
void save_result(struct cluster *c, struct vm *vm, const struct operation *op,
		 const Hv__OpResult *res);

#endif
