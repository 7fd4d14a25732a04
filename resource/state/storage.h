/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage.h - the storages of the cluster, and what each host has shown of them.
 *
 * PURE. A *place* is a folder, a device, or a pool of libvirt or Ceph; vm->storage has the places of
 * what a VM keeps. The storage of a place is the one at that place, else the innermost added one
 * above it. Where there is neither, an *automatic* storage is made, which goes with its last VM. So
 * each place of a VM has exactly one storage, once GATE_STORAGES is open.
 *
 * A folder holds a *marker*: a random number in a file, which the first host writes that finds none.
 * Hosts that read the same number have the same folder; one with the bare mount point reads another.
 * controller/storage/storage_shown.h decides which marker is the storage's, and placement/storage.h which
 * hosts have it. Size and free space change all the time, and are not in the state.
 */
#ifndef HV_RESOURCE_STATE_STORAGE_H
#define HV_RESOURCE_STATE_STORAGE_H

#include "base/base.h"
#include "proto/nfs.h"
#include "proto/storage_kind.h"

/* A new storage's wait for the first probe of all hosts. A probe that hangs takes 8 s. */
#define STORAGE_LOOK_US (5 * HV_US_PER_S)

/* A storage stays nearly full until its use is so many points below storage_warn_percent. */
#define STORAGE_WARN_BAND 5

#define STORAGE_FORMER_MAX 64

/* The result of a host's latest look at the storage's place. */
struct storage_sight {
	hv_node_id node;
	bool current;		    /* it has looked since it booted */
	bool works;		    /* that look has succeeded */
	char *text;		    /* why not; else a warning, or NULL */
	char *address;		    /* of the host, as Ceph sees it; NULL: not known */
	uint64_t marker;	    /* of the latest look that succeeded; 0: none has */
	enum redundancy redundancy; /* of that look, too */
	enum nfs_state nfs_state;   /* likewise, but only of this boot */
	char *nfs_server;	    /* NULL with NFS_NONE */
	uint32_t nfs_lease_s;
	bool remote, empty; /* as in StorageSight */
	bool inherited;	    /* VMs could use this folder before the upgrade, whatever its marker */
	bool had;	    /* it has shown the storage's marker at some time */
	bool differs;	    /* the journal has said that it shows another */
	uint32_t
	    full_percent; /* the use when it saw the storage become nearly full; 0: it is not */
};

struct storage {
	char *name, *place;
	enum storage_kind kind;
	char *source; /* of a kind that is attached, and of a Ceph pool that was added; else NULL */
	char *key;    /* of such a pool; else NULL */
	char **hosts; /* names of the only hosts that use it; none: all */
	size_t n_hosts;
	char **former_sources; /* which VMs' definitions may still have; latest first */
	size_t n_former_sources;
	char *zone; /* (zone.h); NULL: none */
	bool automatic;
	bool blocklist;	  /* fenced hosts are put on that of Ceph */
	bool full_size;	  /* its volumes are not thin */
	bool unmaps;	  /* its array is told of the room that becomes free */
	bool nearly_full; /* a host that has it says so */
	uint64_t marker;  /* 0: no host has shown that it is shared */
	uint64_t look_us; /* it is new, and gets no VMs before all hosts have looked, or then */
	struct storage_sight *sights; /* ascending node */
	size_t n_sights;
	/* derived: */
	uint32_t users; /* places of VMs */
	uint64_t hash;
};

struct cluster;
size_t cluster_storage_count(const struct cluster *c);
const struct storage *cluster_storage_at(const struct cluster *c, size_t i); /* ascending name */
/* The first i whose name is above `name`. */
size_t cluster_storage_after(const struct cluster *c, const char *name);
const struct storage *cluster_storage_by_name(const struct cluster *c, const char *name);
const struct storage *cluster_storage_by_place(const struct cluster *c, const char *place);
/* The storage that a place belongs to; NULL: none. */
const struct storage *cluster_storage_of(const struct cluster *c, const char *place);
/* For a proposal: frees the Ceph pools of an ascending list, as long as some host cannot read them. */
void cluster_places_trim(const struct cluster *c, char **places, size_t *count);
/* The name that an automatic storage at this place would get now. Malloc'ed. */
char *cluster_storage_name_for(const struct cluster *c, const char *place);

/* NULL: the node has never looked. */
const struct storage_sight *storage_sight(const struct storage *s, hv_node_id node);
uint32_t cluster_storage_warn_percent(const struct cluster *c);
/* Is the storage nearly full at this use, for a host that has had this sight? */
bool storage_sees_full(const struct cluster *c, const struct storage_sight *before,
		       uint32_t used_percent);
bool storage_is_for(const struct storage *s, const char *host);

#endif
