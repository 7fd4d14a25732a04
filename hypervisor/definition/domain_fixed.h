/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * domain_fixed.h - what in a domain XML keeps the VM from being migrated live.
 *
 * Source: qemuMigrationSrcIsAllowed() of libvirt 9.0, which Debian 12 has, and QEMU 7.2's own
 * blockers (9p, SEV). Later releases migrate some of these: live_migration=on is for them.
 */
#ifndef HV_HYPERVISOR_DEFINITION_DOMAIN_FIXED_H
#define HV_HYPERVISOR_DEFINITION_DOMAIN_FIXED_H

#include "hypervisor/definition/domain_xml.h"

/* Sets info->fixed. Called by domain_xml_parse(). */
struct _xmlNode;
void domain_fixed_note(struct _xmlNode *root, struct domain_info *info);

#endif
