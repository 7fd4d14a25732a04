/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_query.h - asks libvirt about one guest: does its agent answer, does it do I/O, what is
 * wrong with its disks. Worker threads; each function may take some seconds, or as long as libvirtd
 * hangs.
 *
 * The agent's answer comes from the guest and is not trusted: libvirtd reads it, with its limits
 * (qemu_agent.c), and here it only counts that there is one.
 */
#ifndef HV_HYPERVISOR_GUEST_GUEST_QUERY_H
#define HV_HYPERVISOR_GUEST_GUEST_QUERY_H

#include "hypervisor/guest/beat.h"
#include "proto/ids.h"

#include <libvirt/libvirt.h>

#define GUEST_ASK_S 3 /* libvirt itself waits up to 5 s for an agent that was silent before */
/* An ask that took longer shows a slow host, not a silent guest. */
#define GUEST_ASK_MOST_US (8 * HV_US_PER_S)

struct guest_heard {
	enum beat_answer answer;
	bool io_known; /* read only if the agent was silent */
	uint64_t io;
};
/* `v` NULL: the answer is BEAT_NOBODY_KNOWS. */
void guest_query_agent(virConnectPtr v, const char *uuid, struct guest_heard *ret);

/* Reads the counters of the guest's I/O (beat_count_io). False: they cannot be read. */
bool guest_query_io(virDomainPtr d, uint64_t *ret_io);

struct guest_disks {
	bool known;    /* QEMU has paused the guest for an error of a disk, and the rest is valid */
	bool no_space; /* the disk's storage is full; false: another error */
	bool told;     /* the storage can be tested; false: only a trial shows whether it works */
	bool back;     /* the storage works again, as far as it can be tested */
	char text[HV_TEXT_MAX];
};
/* `probe`: the path of storage-probe. */
void guest_query_disks(virConnectPtr v, const char *uuid, const char *probe,
		       struct guest_disks *ret);

#endif
