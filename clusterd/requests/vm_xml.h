/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_xml.h - a VM's domain XML as its administrator gave it, joined with the disks and interfaces
 * that it has got since (hypervisor/definition/changes.h).
 */
#ifndef HV_CLUSTERD_REQUESTS_VM_XML_H
#define HV_CLUSTERD_REQUESTS_VM_XML_H

#include "hypervisor/xml/xpath.h"
#include "resource/state/cluster.h"

/* The XML of the VM's next start, malloc'ed: byte for byte as it was given where nothing differs.
 * False: the texts cannot be joined; *ret_why says why. */
bool vm_xml(const struct vm *vm, char **ret, size_t *ret_len, char **ret_why);
/* The bridges of its next start. */
struct xpath_values vm_xml_bridges(const struct vm *vm);
/* The comparison for definition_mirror.h. */
Hv__VmDefinition *vm_xml_compare(const struct cluster *c, const struct vm *vm, const char *devices);
/* Clears the conditions of that comparison for VMs that have left, or were edited while stopped. */
void vm_xml_end_conditions(const struct cluster *c, hv_node_id self);
/* VmAdd.media_places for the places that the VM has now. */
uint32_t vm_xml_media_places(const struct vm *vm);

#endif
