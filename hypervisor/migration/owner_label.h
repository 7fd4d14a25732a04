/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * owner_label.h - keeps the copy that a migration makes from taking the files from the guest.
 *
 * libvirt gives a VM's files to QEMU's user at the start, and back to root when QEMU ends. It does
 * so also for a complete copy that is destroyed after its migration has failed, while the guest goes
 * on at the source. NFS checks rights at each write, so that guest would get I/O errors.
 *
 * The *label* <seclabel model='dac' relabel='no'/> in a <source> tells libvirt to leave the owner of
 * that file and its chain alone. The target's hook adds it to the arriving XML. It belongs to that
 * run only: a later start needs libvirt to hand the files over again. A host of release 0.4.0 would
 * take it into the stored definition, so there are no labels before the cluster has level 5.
 */
#ifndef HV_HYPERVISOR_MIGRATION_OWNER_LABEL_H
#define HV_HYPERVISOR_MIGRATION_OWNER_LABEL_H

#include "hypervisor/xml/tree.h"

/*
 * Labels each disk and the NVRAM, if QEMU's user has these files already. Opens them, so it may hang
 * with their storage. `pools` is as for pool_place(). False: no label has changed.
 */
bool owner_label_add(xmlDocPtr doc, const char *pools);
/* Takes the labels from a <disk> or <nvram>, unless the definition's (`given`, may be NULL) has one. */
void owner_label_drop(xmlNodePtr device, xmlNodePtr given);
/* The same for a whole domain. */
void owner_label_drop_all(xmlDocPtr doc, xmlDocPtr given);

#endif
