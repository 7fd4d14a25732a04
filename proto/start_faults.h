/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * start_faults.h - the obstacles of a host's verdict on a VM, as bits. Pure.
 *
 * The verdict's sentence is for people, and is cut short if there are many obstacles. Decisions use
 * these bits. They are stored, so their values never change.
 */
#ifndef HV_PROTO_START_FAULTS_H
#define HV_PROTO_START_FAULTS_H

#include <stddef.h>
#include <stdint.h>

#define START_FAULT_ANY UINT64_C(1)	/* missing in a verdict from before GATE_START_FAULTS */
#define START_FAULT_MISSING UINT64_C(2) /* a file, an interface or a device does not exist */
#define START_FAULT_CHANGED UINT64_C(4) /* an original has changed since the import */

/* The original of the VM's nth disk that has one cannot be read. The last bit stands for all later ones. */
static inline uint64_t start_fault_original(size_t nth)
{
	return UINT64_C(1) << (nth < 55 ? 8 + nth : 63);
}

#endif
