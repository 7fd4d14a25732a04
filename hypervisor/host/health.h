/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health.h - is the hypervisor layer of this host fit for work? One sentence when it is not.
 *
 * libvirt counts as ill when there has been no connection for HEALTH_DOWN_US (a restart of libvirtd
 * is no illness), when a call that should be instant hangs (conn.h), or when so many calls hang
 * that no worker is left. Ill says nothing about the VMs: the sentence says how many of their QEMU
 * processes are alive.
 */
#ifndef HV_HYPERVISOR_HOST_HEALTH_H
#define HV_HYPERVISOR_HOST_HEALTH_H

#include "base/base.h"
#include "proto/ids.h"

#define HEALTH_DOWN_US (HV_US_PER_S / 2)

struct health_signs {
	bool connected;
	bool was_ill;	     /* then only a connection shows health, not a short interruption */
	uint64_t down_us;    /* for how long there has been no connection */
	uint64_t pending_us; /* for how long opening or the watchdog call hangs */
	bool exhausted;	     /* no worker left */
	unsigned stuck;	     /* calls that do not return */
	const char *why;     /* why there is no connection; "" unknown */
};
/* False: libvirt is ill, and *text says why. Pure. */
bool health_judge(const struct health_signs *s, char text[HV_TEXT_MAX]);
/* Appends how many QEMU processes are alive. */
void health_add_processes(char text[HV_TEXT_MAX]);
/* The same for one VM, of which libvirt cannot tell what became of it. */
void health_add_process_of(const char *vm, char text[HV_TEXT_MAX]);

/* Memory for VMs: all but `reserve_mib` (0: 5 %, at least 512 MiB, at most half). */
struct health_size {
	uint64_t mem_mib;
	uint64_t huge_mib; /* of it: reserved for huge pages */
	uint32_t cpus;
};
struct health_size health_size(uint64_t reserve_mib);
/* From /proc/meminfo's text. 0 also where the kernel makes more huge pages when they are asked for:
 * then no limit is known. */
uint64_t health_huge_mib(const char *meminfo, const char *overcommit);
uint64_t health_memory_rest(uint64_t total_mib, uint64_t reserve_mib); /* the calculation. Pure */
uint32_t health_cpus(void);
/* Processors that were idle since the last call, rounded. Main loop. */
uint32_t health_idle_cpus(void);

#endif
