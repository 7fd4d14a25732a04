/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host_cpu.h - the CPUs and machine types for guests of this host. Not for the main loop. */
#ifndef HV_HYPERVISOR_COMPAT_HOST_CPU_H
#define HV_HYPERVISOR_COMPAT_HOST_CPU_H

#include "hypervisor/conn.h"

/* As in HostSetup (proto/log.proto). */
struct host_cpu {
	char models[HV_OPTION_MAX], features[HV_TEXT_MAX], machines[HV_OPTION_MAX];
	char address_bits[12];
	char vendor[HV_NAME_MAX], flags[HV_CPU_LIST_MAX], offers[HV_CPU_LIST_MAX];
};

bool host_has_kvm(void);
/* Has the administrator of this test host turned the warnings of emulation off? */
bool host_allows_emulation(void);
bool host_has_io_uring(void);
/* Of physical addresses; 0: not known. */
unsigned host_address_bits(void);
/* False: libvirt did not tell, and `ret` is unchanged. */
bool host_cpu_read(virConnectPtr v, struct host_cpu *ret);
/* The host's own CPU with all features that migrate, as a <cpu> element, or NULL. The caller frees. */
char *host_cpu_xml(virConnectPtr v, const char *domain_type);

#endif
