/* SPDX-License-Identifier: GPL-2.0-or-later */
/* added_mark.h - the comment in the definition of a VM that `apply` has added on existing disks. */
#ifndef HV_PROTO_ADDED_MARK_H
#define HV_PROTO_ADDED_MARK_H

#define ADDED_MARK " hvcluster: added on disks that existed "

#endif
