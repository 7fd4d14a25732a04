/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_sample.h - the libvirt calls for one VM's figures and for its balloon. May block for ever.
 *
 * libvirtd knows processor time, size and network counters by itself. Disk counters and the
 * guest's memory report come from QEMU, which is asked only while its monitor is free. The bulk
 * call's block group is avoided: it makes QEMU look at the disks' files, which may hang.
 */
#ifndef HV_HYPERVISOR_STATS_VM_SAMPLE_H
#define HV_HYPERVISOR_STATS_VM_SAMPLE_H

#include "hypervisor/conn.h"
#include "hypervisor/stats/series.h"

#define VM_SAMPLE_HUNG_MS 2000
#define BALLOON_RELEASE UINT64_MAX /* a target: all of the VM's memory */

struct vm_sample_request {
	bool counters; /* processor, disks and network */
	bool ask_qemu;
	bool ask_type;
	bool dynamic;	      /* the balloon is steered */
	unsigned checked_run; /* the run whose balloon has been checked; 0: none */
	uint64_t target_mib;  /* for the balloon of that run; 0: no change */
};

struct vm_sample {
	struct readings readings;
	unsigned run; /* libvirt's id of the domain; 0: not found */
	uint32_t vcpus;
	bool hung;	      /* another call has waited for QEMU for VM_SAMPLE_HUNG_MS */
	uint64_t balloon_mib; /* the guest's size by QEMU's word; 0: not known */
	uint64_t usable_mib, report_stamp; /* the guest's report; stamp 0: none */
	bool checked, steerable;	   /* the balloon was checked now, and the result */
	bool target_set;
	bool type_known, emulated;
};

/* `c` may be NULL. */
void vm_sample(virConnectPtr c, const char *uuid, const struct vm_sample_request *request,
	       struct vm_sample *ret);

#endif
