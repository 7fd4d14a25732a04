/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * machine.h - the machine type of an x86 VM. "q35" and "pc" mean the newest version of the host that
 * starts the VM, so its hardware would change with each upgrade and it could not move to an older host.
 */
#ifndef HV_HYPERVISOR_DEFINITION_MACHINE_H
#define HV_HYPERVISOR_DEFINITION_MACHINE_H

#include "hypervisor/xml/tree.h"

#define MACHINE_Q35 "pc-q35-"
#define MACHINE_PC "pc-i440fx-"

/* "" if the XML names none. Borrowed. */
const char *machine_of(xmlDocPtr doc);
/* How the versions of its type begin; NULL: the type has a version, or is of another architecture. */
const char *machine_unversioned(xmlDocPtr doc);
/* The XML with this type, and otherwise the same text. Malloc'ed; NULL: that is not possible. */
char *machine_set(const char *xml, const char *machine);

#endif
