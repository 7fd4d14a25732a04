/* SPDX-License-Identifier: GPL-2.0-or-later */
/* foreign_settings.h - gives a definition of `vm create` the topology, boot order, clock and SMBIOS of spec->foreign. */
#ifndef HV_HYPERVISOR_VM_FILES_FOREIGN_SETTINGS_H
#define HV_HYPERVISOR_VM_FILES_FOREIGN_SETTINGS_H

#include "hypervisor/xml/tree.h"
#include "proto/foreign_vm.h"

void foreign_settings_apply(xmlDocPtr doc, const Hv__VmSpec *spec);

#endif
