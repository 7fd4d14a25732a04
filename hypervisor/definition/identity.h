/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * identity.h - how a guest knows its machine, beside its MAC addresses: the UUID and serial number in SMBIOS.
 *
 * Two VMs of another product may have one UUID, as copies do. So an imported VM has a note in <metadata>
 * with a digest of its original's name and MAC addresses:
 *
 *   <hvcluster:import source="..."/>
 */
#ifndef HV_HYPERVISOR_DEFINITION_IDENTITY_H
#define HV_HYPERVISOR_DEFINITION_IDENTITY_H

#include "hypervisor/xml/xpath.h"

/* For a VM that is about to get another UUID: drops such serial numbers, and the note. */
void identity_forget(xmlDocPtr doc);

void identity_set_source(xmlDocPtr doc, const char *digest);

#endif
