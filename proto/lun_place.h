/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lun_place.h - where a storage on shared LUNs lies (doc/internals/lun.md). PURE. */
#ifndef HV_PROTO_LUN_PLACE_H
#define HV_PROTO_LUN_PLACE_H

/* With the storage's name, its place. Its source is "WWID[,WWID...]", and the first never changes. */
#define LUN_PLACES "/var/lib/hvcluster-lun/"
#define LUN_RUN "/run/hvcluster-lun/"
/* Replaces LUN_PLACES in the path of a file's device. libvirt would give QEMU its own copy of a node in /dev. */
#define LUN_DEVICES LUN_RUN "dev/"

/* With the storage's name, where one process sees an array's snapshot of it. */
#define LUN_COPY LUN_RUN "copy/"
/* Of one storage. LVM's time for a change grows faster than their number. */
#define LUN_MAX_VOLUMES 1000
#define MAX_LUNS 8

#endif
