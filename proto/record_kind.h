/* SPDX-License-Identifier: GPL-2.0-or-later */
/* record_kind.h - constants of VMs' records (proto/vmrecord.proto, doc/internals/records.md). */
#ifndef HV_PROTO_RECORD_KIND_H
#define HV_PROTO_RECORD_KIND_H

#include "proto/vmrecord.pb-c.h"

#define RECORD_ROLE(name) HV__VM_RECORD__ROLE__##name
#define RECORD_FAULT(name) HV__FOUND_RECORD__FAULT__##name

#define RECORD_PROGRAM "vm-records"
#define RECORD_FILE_MAX (512 << 10) /* twice the largest definition, changes and snapshot tree */
#define RECORD_PLACES_MAX 32	    /* in one query */

/* "vm-records write" prints RECORD_LINE, one of these and a text for each order. */
#define RECORD_LINE "record "
enum record_outcome {
	RECORD_DIFFERS = '~', /* no outcome yet: it is being written */
	RECORD_CURRENT = '=', /* as it was, or written */
	RECORD_TAKEN = '+',   /* written over another cluster's, which the text names */
	RECORD_FOREIGN = '!', /* that one stays */
	RECORD_AHEAD = '>',   /* this cluster's record there has a higher index */
	RECORD_NO_DISK = '-', /* none of the disks is there, so nothing is written */
};

#endif
