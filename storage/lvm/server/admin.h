/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin.h - the steps of admin.c that repair.c needs, too. */
#ifndef HV_STORAGE_LVM_SERVER_ADMIN_H
#define HV_STORAGE_LVM_SERVER_ADMIN_H

#include "storage/lvm/server/files.h"

#define LVM_HEADER_BYTES 4608 /* its label, and the head of an empty area for metadata */

struct found {
	Hv__LunLabel *label; /* or NULL */
	char *device;
	uint64_t bytes;
	int sector_bytes;
};

void found_done(struct found *f);
bool examine(const char *wwid, struct found *ret);
/* Our label may outlast somebody else's formatting. */
bool has_nothing_foreign(const char *wwid, const char *group, size_t lun);
bool write_label(const char *wwid, const char *group, size_t lun, bool unfinished);
/* Zeros follow the header, because LVM does not overwrite metadata that it cannot read. */
bool write_lvm_header(const Hv__LunMember *m, size_t len);
/* An array's replica has WWIDs of its own, and its catalog names the original's further LUNs. */
bool adopt_wwid(Hv__LunCatalog *t);
/* The log forgets its sizes, because the catalog may be older. */
bool reset_log(struct change *c);

#endif
