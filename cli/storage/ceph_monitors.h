/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ceph_monitors.h - monitors as ceph.conf and `ceph mon dump` spell them. */
#ifndef HV_CLI_STORAGE_CEPH_MONITORS_H
#define HV_CLI_STORAGE_CEPH_MONITORS_H

/* The list in the form of proto/rbd_source.h, which still has to check it. Malloc'ed. */
char *ceph_monitors_normalize(const char *text);

#endif
