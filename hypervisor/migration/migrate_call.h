/* SPDX-License-Identifier: GPL-2.0-or-later */
/* migrate_call.h - the libvirt call of a migration (migrate.h), and the threads that watch it. */
#ifndef HV_HYPERVISOR_MIGRATION_MIGRATE_CALL_H
#define HV_HYPERVISOR_MIGRATION_MIGRATE_CALL_H

#include "hypervisor/conn.h"
#include "hypervisor/job/job.h"
#include "hypervisor/migration/reach.h"
#include "proto/compat.pb-c.h"
#include "proto/thread.h"

#define MIGRATE_NO_THREAD "no thread could be made for the migration"

struct progress {
	bool known;	/* libvirt has reported the VM's current job */
	bool migrating; /* the job is a migration to another host */
	unsigned long long total, remaining, bps;
	unsigned long long iteration;
};

/* A call to libvirt, shared by its threads and its job; the last user frees it. */
struct call {
	atomic_uint users;
	struct conn *conn;
	char *uri;
	char *host; /* the host in `uri` */
	char port[REACH_PORT_LEN];
	char *name;	  /* the name that the certificate of the target's QEMU must have */
	char *memory;	  /* the URI to which QEMU sends the guest; NULL: libvirt chooses it */
	Hv__Carry *carry; /* carry.h; NULL: the VM has no local files */
	bool clear_text, repeat;
	unsigned int flags;
	char uuid[HV_UUID_LEN + 1], vm_name[HV_NAME_MAX + 1];
	atomic_bool handed_over; /* handover.h */
	atomic_bool abort;
	pthread_mutex_t lock; /* of the next */
	struct progress progress;
	/* written by the thread, valid once `ended` is set */
	atomic_bool ended;
	bool ok, rpc; /* rpc: a libvirtd has ended or could not be reached */
	bool exists;  /* the target's libvirt still has a domain of this VM */
	char error[HV_TEXT_MAX];
	uint64_t began_us, ended_us;
};

/*
 * Takes `carry`. NULL: there is no thread for it. The job is woken when the call has ended or handed
 * over.
 */
struct call *migrate_call_start(struct job *j, struct conn *c, bool defined, bool repeat,
				Hv__Carry *carry);
/* NULL is fine. */
void migrate_call_put(struct call *call);

/* Both block while libvirt clears up after a handover. */
void migrate_progress(virDomainPtr d, struct progress *ret);
/* Does nothing within a second after *last_us, which it sets. */
void migrate_abort(virDomainPtr d, uint64_t *last_us);

#endif
