/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_source.h - the source of a Ceph storage, "USER@MONITOR,MONITOR", and its key. PURE. */
#ifndef HV_PROTO_RBD_SOURCE_H
#define HV_PROTO_RBD_SOURCE_H

#include "base/base.h"
#include "proto/storage_kind.h"

#define RBD_KEY_MAX 128
/* A copy's keeper has images whose names are a disk's, this, and "round" or "layer". */
#define RBD_OVERLAY ".hvcluster-"
/* With the pool's name, the usage of libvirt's secret in the disks that the cluster defines. */
#define RBD_SECRET_USAGE "hvcluster-"
/* The names of the cluster's own snapshots in Ceph begin so. */
#define RBD_SNAPSHOT_OF_VM "hvcluster-snapshot-"
#define RBD_SNAPSHOT_OF_BACKUP "hvcluster-backup-"
#define RBD_SNAPSHOT_OF_REPLICA "hvcluster-replica-"
#define RBD_SNAPSHOT_OF_BASE "hvcluster-base-"
/* With an image's name, the small file that has its VM's record (storage/records/record_file.h). */
#define RBD_RECORD "/.hvcluster-record"
#define RBD_ADD_COMMAND                                                                            \
	"hvcluster storage add NAME rbd --pool %.64s --monitors HOST,... --user USER --key-file "  \
	"FILE"
#define RBD_NO_STORAGE "%s is in no Ceph storage of this host: see 'hvcluster storage list'"
#define RBD_NO_OBJECT UINT64_MAX /* the version of an object that is missing */
/* With its name, the RBD image that has the bytes of an ISO or a disk image (proto/image_name.h). */
#define RBD_STORED_IMAGE "hvcluster-image-"

struct rbd_monitor {
	char host[HV_NAME_MAX + 1];
	char port[sizeof("65535")]; /* "": Ceph's two usual ones */
};

/* Reads HOST, HOST:PORT or [IPV6]:PORT at *list, and goes past it and its comma. False: there is none. */
bool rbd_monitor_next(const char **list, struct rbd_monitor *ret);
bool rbd_source_valid(const char *source);
/* Of a valid source. The first is malloc'ed. */
char *rbd_source_user(const char *source);
const char *rbd_source_monitors(const char *source);

bool rbd_key_valid(const char *key);
/* The user's key in a keyring, or the text itself if it is only a key. Malloc'ed; NULL: none. */
char *rbd_key_find(const char *text, const char *user);

#endif
