/* SPDX-License-Identifier: GPL-2.0-or-later */
/* migrate_call.h - the libvirt call of a migration (migrate.h), and the threads that watch it. */
#ifndef HV_HYPERVISOR_MIGRATION_MIGRATE_CALL_H
#define HV_HYPERVISOR_MIGRATION_MIGRATE_CALL_H

#include "base/thread.h"
#include "hypervisor/conn.h"
#include "hypervisor/job/job.h"
#include "hypervisor/migration/reach.h"
#include "hypervisor/migration/steer.h"
#include "proto/compat.pb-c.h"

/* A call to libvirt, shared by its threads and its job; the last user frees it. */
struct call {
	atomic_uint users;
	struct conn *conn;
	char *uri;
	char *host; /* the host in `uri` */
	char port[REACH_PORT_LEN];
	char *name;	    /* the name that the certificate of the target's QEMU must have */
	char *memory;	    /* the URI to which QEMU sends the guest; NULL: libvirt chooses it */
	char *listen;	    /* for the target's QEMU; NULL: as its qemu.conf says */
	Hv__Carry *carry;   /* carry.h; NULL: the VM has no local files */
	char *target_xml;   /* NULL: the guest's own */
	int channels;	    /* channels.h */
	uint32_t mib_per_s; /* 0: no limit */
	bool clear_text, repeat;
	unsigned int flags;
	char uuid[HV_UUID_LEN + 1], vm_name[HV_NAME_MAX + 1];
	atomic_bool handed_over; /* handover.h */
	atomic_bool abort;
	_Atomic uint64_t paused_us; /* when QEMU stopped the guest; 0: it has not */
	pthread_mutex_t lock;	    /* of the next */
	struct steering steering;
	/* written by the thread, valid once `ended` is set */
	atomic_bool ended;
	bool ok, rpc; /* rpc: a libvirtd has ended or could not be reached */
	bool exists;  /* the target's libvirt still has a domain of this VM */
	char error[HV_TEXT_MAX];
	uint64_t began_us, ended_us;
};

struct call_wishes {
	bool defined;  /* the VM has a definition in libvirt */
	bool repeat;   /* an earlier call has failed */
	bool single;   /* parallel connections have failed */
	bool pathless; /* the migration network has failed */
};

/* Is there a migration network, and is corosync's link another one? */
bool migrate_has_two_networks(const struct job *j);
/*
 * Takes `carry`. NULL: the job has failed. The job is woken when the call has ended or handed over.
 */
struct call *migrate_call_start(struct job *j, struct conn *c, virDomainPtr d,
				struct call_wishes wishes, Hv__Carry *carry);
/* NULL is fine. */
void migrate_call_put(struct call *call);

#endif
