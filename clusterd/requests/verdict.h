/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict.h - what a host's verdict on a VM says about its files (resource/state/vm_fitness.h).
 *
 * The answers come from the verdict's codes. Hosts before GATE_START_FAULTS gave only a sentence,
 * which is read here and nowhere else. All are false for a host that has not checked the VM.
 */
#ifndef HV_CLUSTERD_REQUESTS_VERDICT_H
#define HV_CLUSTERD_REQUESTS_VERDICT_H

#include "resource/state/cluster.h"

/* Does a file, an interface or a device of the VM not exist on that host? */
bool verdict_misses(const struct vm *vm, const struct node *n);
bool verdict_has_changed_original(const struct vm *vm, const struct node *n);
/* Can the host not read `file`, the VM's nth original? A changed one can be read. */
bool verdict_lacks_original(const struct vm *vm, const struct node *n, size_t nth,
			    const char *file);

#endif
