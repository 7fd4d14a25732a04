/* SPDX-License-Identifier: GPL-2.0-or-later */
/* portal.h - the names of iSCSI. PURE. */
#ifndef HV_PROTO_PORTAL_H
#define HV_PROTO_PORTAL_H

#include "base/base.h"
#include "proto/arrays.pb-c.h"
#include "proto/ids.h"

#define ARRAYS_MAX 16
#define ARRAY_PORTALS_MAX 16
#define ARRAY_TARGETS_MAX 64

/* "10.1.0.10:3260" or "[fd00::10]:3260", as the kernel spells them. */
bool portal_valid(const char *portal);
/* "iqn.2003-01.org.example:vms". It becomes the name of a folder. */
bool iscsi_target_valid(const char *target);
/* Why the cluster cannot keep it; NULL: it can. */
const char *array_add_fault(const Hv__ArrayAdd *add);

#endif
