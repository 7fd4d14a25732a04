/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_nics.h - what the firewall needs to know of a definition's NICs. */
#ifndef HV_CLUSTERD_FIREWALL_VM_NICS_H
#define HV_CLUSTERD_FIREWALL_VM_NICS_H

#include "hypervisor/xml/tree.h"
#include "resource/state/name_list.h"

struct vm_nics {
	struct vm_nic {
		char *mac;    /* in small letters; "": libvirt chooses one at each start */
		char *bridge; /* or libvirt's network */
		struct name_list given, gateways; /* of `--ip` and `--gateway` */
	} *at;
	size_t count;
	char *obstacle; /* why one of them cannot be filtered, or NULL */
};

/* A NULL document has none. */
struct vm_nics vm_nics_of(xmlDocPtr doc);
/* By its MAC address or its number; NULL: there is none. */
const struct vm_nic *vm_nics_find(const struct vm_nics *nics, const char *word);
/* 0 without NICs. */
uint64_t vm_nics_hash(const struct vm_nics *nics, const char *uuid, const char *name);
void vm_nics_done(struct vm_nics *nics);
#define _cleanup_vm_nics_ _cleanup_(vm_nics_done)

#endif
