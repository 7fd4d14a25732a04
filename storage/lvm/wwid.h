/* SPDX-License-Identifier: GPL-2.0-or-later */
/* wwid.h - the spellings of a LUN's name. No I/O. */
#ifndef HV_STORAGE_LVM_WWID_H
#define HV_STORAGE_LVM_WWID_H

#include "base/base.h"

/* Multipath's spelling of what an array, vSphere or udev shows. Malloc'ed. NULL: it is no WWID. */
char *wwid_normalize(const char *text);
/* `wwid` has multipath's spelling, and `text` any. */
bool wwid_matches(const char *wwid, const char *text);
/* Is it among the WWIDs of a storage's source? */
bool wwid_listed(const char *source, const char *wwid);

#endif
