/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot_xml.h - reads and changes the disks in a domain XML, for snapshots. Texts are malloc'ed. */
#ifndef HV_HYPERVISOR_SNAPSHOT_SNAPSHOT_XML_H
#define HV_HYPERVISOR_SNAPSHOT_SNAPSHOT_XML_H

#include "base/base.h"
#include "proto/ids.h"
#include "proto/snapshot.pb-c.h"

/*
 * Appends the writable disks (files, and RBD images) to ret->disks. Returns why a snapshot of the VM is not
 * possible, or NULL. With ret->compares, disks with snapshot='no' and LUNs are left out.
 */
char *snapshot_xml_disks(const char *xml, Hv__SnapshotTask *ret);

/* The place of a file in the backing chains of a running domain. */
struct chain_place {
	bool found;
	bool top; /* the guest writes to the file */
	char target[HV_NAME_MAX + 1];
	bool mirrored, ready; /* the disk has an active commit; both files have the same data */
};
struct chain_place snapshot_xml_locate(const char *xml, const char *path);

/* A snapshot's XML without the files that moves have left (moved_since.h). NULL: too large. */
char *snapshot_xml_after_moves(const char *xml, const char *present, const Hv__SnapshotTask *d);
/* The XML of the VM `name` with each of d->disks on its overlay. NULL: a disk is missing. */
char *snapshot_xml_on_overlays(const char *xml, const char *name, const Hv__SnapshotTask *d);
/*
 * The XML of a revert, with each writable disk that is not in d->disks on its source in `present`:
 * its former one may be the base of a later snapshot. Lists these in d->staying. A disk that was
 * detached since is dropped; *ret_gone begins as NULL, and gets the first target.
 */
char *snapshot_xml_with_present_disks(const char *xml, const char *present, Hv__SnapshotTask *d,
				      char **ret_gone);
/* The XML with empty drives where the media are gone. *ret_lost begins as NULL, and gets the first. */
char *snapshot_xml_without_lost_media(const char *xml, char **ret_lost);
/* The XML with a new value in its <genid>, if it has one: this tells Windows that it has gone back. */
char *snapshot_xml_next_generation(const char *xml);
/* The XML with the base in place of the overlay. NULL: no disk is on the overlay. */
char *snapshot_xml_on_base(const char *xml, const Hv__SnapshotDisk *disk);
/* The <domainsnapshot> that puts a running domain on the overlays. `memory` is a path, or "". */
char *snapshot_xml_request(const char *xml, const Hv__SnapshotTask *d, const char *memory);

#endif
