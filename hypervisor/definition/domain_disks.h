/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * domain_disks.h - which disks a domain XML writes to, and its MAC addresses: what no two VMs may
 * have in common.
 *
 * A disk is known by its source. Two paths name the same disk if they differ in slashes, "." and
 * ".." only, or are the two names of a logical volume (/dev/VG/LV and /dev/mapper/VG-LV). Symbolic
 * links are not followed: nothing is read but the XML.
 *
 * Strings are malloc'ed. Safe to call from several threads.
 */
#ifndef HV_HYPERVISOR_DEFINITION_DOMAIN_DISKS_H
#define HV_HYPERVISOR_DEFINITION_DOMAIN_DISKS_H

#include "proto/base.h"

struct domain_disk {
	char *target;  /* "vda"; NULL: not said */
	char *source;  /* "/srv/web1.qcow2", "rbd pool/image on mon1", "volume web1 of pool vms" */
	char *word;    /* occurs in each XML that names this source, however the path is written */
	bool shared;   /* <shareable/>, <readonly/>, <transient/> or a CD */
	bool detached; /* since the XML was given */
};
struct domain_disks {
	struct domain_disk *disks;
	size_t n_disks;
	char **macs; /* lower case */
	size_t n_macs;
};

/* An XML that cannot be read has no disks. */
void domain_disks_read(const void *xml, size_t len, struct domain_disks *ret);
/*
 * Adds the disks that the VM has got since (<changes>, changes.h), and marks those that were
 * detached. A disk that was replaced stays, because it may be the base of the new one.
 */
void domain_disks_change(const void *changes, size_t len, struct domain_disks *d);
/* Adds a file or device that is written to. */
void domain_disks_add_file(const char *path, struct domain_disks *d);
void domain_disks_done(struct domain_disks *d);
#define _cleanup_disks_ _cleanup_(domain_disks_done)

#endif
