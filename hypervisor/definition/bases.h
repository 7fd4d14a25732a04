/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bases.h - the note in a thin clone's <metadata> that names the files below its disks:
 *
 *   <base overlay='/srv/vms/web1-1a2b3c4d.hvm/vda.qcow2' file='/srv/golden/vda.qcow2' format='qcow2'/>
 *
 * An imported VM has its originals there (originals.h).
 * A clone on Ceph has image='POOL/IMAGE' in place of `file`, which only `vm show` reads.
 *
 * The note tells placement the template's storage, and a host that cannot read the clone's disk
 * its base. A <backingStore> would not do: it must name the whole chain, and goes with each snapshot.
 * An entry counts while a disk has the file `overlay`, so it ends when the disk is moved or restored.
 */
#ifndef HV_HYPERVISOR_DEFINITION_BASES_H
#define HV_HYPERVISOR_DEFINITION_BASES_H

#include "hypervisor/xml/tree.h"

#define BASES_NAMESPACE "urn:hvcluster:bases"

/* The <base> of this <disk> that follows `after`, or with NULL its first. */
xmlNodePtr bases_next(xmlNodePtr disk, xmlNodePtr after);
/* The path, or "POOL/IMAGE". */
const char *bases_source(xmlNodePtr base);
/* Returns the new <base>. */
xmlNodePtr bases_add(xmlDocPtr doc, const char *overlay, const char *source, const char *format);
/* Call it before the disk gets another file of the same chain. */
void bases_follow(xmlNodePtr disk, const char *path);
/* The disk has become one file: drops its entries and its <backingStore>. False: it had no base. */
bool bases_forget(xmlNodePtr disk);
/* Gives the disk the entries of its like in another definition, unless it has some. */
void bases_copy(xmlNodePtr disk, xmlNodePtr from);
/* Replaces the note with the entries of `from` (may be NULL) that count for the disks of `doc`. */
void bases_take(xmlDocPtr doc, xmlDocPtr from);

#endif
