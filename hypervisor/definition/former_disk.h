/* SPDX-License-Identifier: GPL-2.0-or-later */
/* former_disk.h - a removed disk returns to its VM's definition, with the settings that it had. */
#ifndef HV_HYPERVISOR_DEFINITION_FORMER_DISK_H
#define HV_HYPERVISOR_DEFINITION_FORMER_DISK_H

#include "hypervisor/xml/tree.h"

/*
 * Inserts a copy of `former`, a <disk> in the definition of that time, at its former position.
 *
 * It takes the place of `plain`, which may be NULL: a disk of `doc` that has the present source, and a free
 * target in case the former one is taken. Returns a sentence about the settings that it cannot have again
 * (malloc'ed), or NULL.
 */
char *former_disk_insert(xmlDocPtr doc, xmlNodePtr former, xmlNodePtr plain);

#endif
