/* SPDX-License-Identifier: GPL-2.0-or-later */
/* attribute_needs.h - what a VM's attributes need of its definition. Asked when either changes. */
#ifndef HV_HYPERVISOR_DEFINITION_ATTRIBUTE_NEEDS_H
#define HV_HYPERVISOR_DEFINITION_ATTRIBUTE_NEEDS_H

#include "hypervisor/definition/domain_xml.h"
#include "proto/snapshot.pb-c.h"

/* The device that is missing, in words; NULL: none. */
const char *attribute_lacks(const struct domain_info *info, const char *key, const char *value);
/* Which attribute holds with the old definition and not with the new one? Malloc'ed, or NULL. */
char *attribute_broken(const Hv__VmAttributes *a, const char *old_xml, const char *new_xml);

#endif
