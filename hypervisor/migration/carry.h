/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * carry.h - the files on local storage that a live migration takes along.
 *
 * The source *offers* them, and the target *receives* the offer: it makes empty disks, which QEMU
 * fills, and writes the small files. Afterwards the cluster lets one of the two *drop* its copy
 * (resource/controller/vm/carry.h). Layers go ahead, through carry_send.h.
 * vm_files/carry.c does the work on files. All of this blocks.
 */
#ifndef HV_HYPERVISOR_MIGRATION_CARRY_H
#define HV_HYPERVISOR_MIGRATION_CARRY_H

#include "hypervisor/conn.h"
#include "proto/compat.pb-c.h"

struct carry_request {
	virDomainPtr domain;
	const char *definition; /* of its next start */
	char *const *places;	/* those on local storage */
	size_t n_places;
	uint64_t migration;	      /* 0: only a check */
	const char *stopped_uuid;     /* NULL: the VM must run */
	const Hv__CarryScope *scope;  /* NULL: layers are refused */
	const Hv__NeedQuestion *need; /* about other users of its layers, or NULL */
};

/* Both return an obstacle (malloc'ed), or NULL. This one sets needs->carry, if there are places. */
char *carry_offer(const struct carry_request *r, Hv__CanRunQuery *needs);
char *carry_receive(const Hv__Carry *offer);

/* Replaces the former sweep (vm_files/base_copies.h), and does not wait for the new one. */
void carry_sweep_bases(const Hv__BaseSweep *request);

#endif
