/* SPDX-License-Identifier: GPL-2.0-or-later */
/* steer.h - follows a migration that is under way, and acts on its figures. */
#ifndef HV_HYPERVISOR_MIGRATION_STEER_H
#define HV_HYPERVISOR_MIGRATION_STEER_H

#include "hypervisor/job/job.h"
#include "hypervisor/migration/converge.h"
#include "hypervisor/migration/mirror_stall.h"

#include <libvirt/libvirt.h>

#define STEER_PATHLESS "not in the migration network, which has no path"
#define STEER_MIRRORS_MAX 64

/* Sizes are bytes. */
struct progress {
	bool known;				   /* libvirt has reported the VM's current job */
	bool migrating;				   /* the job is a migration to another host */
	unsigned long long total, remaining, sent; /* of memory and disks */
	unsigned long long memory_total, memory_sent, memory_remaining, dirty_per_s;
	int throttle_percent;
	unsigned long long pass; /* over the memory; 0: the disks are being copied */
};

enum steer_verdict {
	STEER_GO_ON,
	STEER_SILENT, /* nothing is carried, and there is a fallback: a failing target may not say so */
	STEER_CAPPED,	/* channels.h */
	STEER_TOO_BUSY, /* converge.h */
};

/* Plain data, which threads hand to each other by copying. */
struct steering {
	struct progress progress;
	enum steer_verdict verdict;
	struct converge converge;
	struct mirror_stall mirrors[STEER_MIRRORS_MAX]; /* in the order of QEMU's list */
	bool disks_stalled;
	uint64_t mirrors_us; /* when QEMU last told of them; 0: no disk is being copied */
	bool parallel, own_network, pathless, local_files; /* set by the call */
	uint64_t memory_bytes; /* the guest's; known only if disks are copied */
	bool may_be_capped, gives_up;
	bool fragile;	    /* steer_is_fragile() */
	uint64_t most_rate; /* the setting migration_bandwidth; 0: none */
	uint64_t accepted_us, aborted_us, sent_us;
	uint64_t advanced_us; /* when QEMU last sent something, in a pass after the first */
	uint64_t rate, rate_us,
	    rate_sent;		       /* bytes a second, and where the next measurement begins */
	uint64_t link_sum, link_count; /* of the rates of memory, times this host's migrations */
	uint64_t changed;	       /* the most that a pass with the longest pause had to send */
};

/* For each call to libvirt. */
void steer_init(struct steering *s, const struct job *j);
/* Counts the migrations that send from this host: +1 or -1. Any thread. */
void steer_count(int change);
/* May QEMU lose writes of this running guest? The version is as libvirt gives it. Pure. */
bool steer_is_fragile(const char *xml, unsigned long qemu_version);
/* Sets QEMU's allowed pause to the first one. Before the call. Blocks. */
void steer_first_pause(virDomainPtr d, struct steering *s);

/* Both block while libvirt clears up after a handover. */
void steer_read(virDomainPtr d, struct progress *ret);
/* Renews `progress`. Aborts the migration if `abort` or the verdict says so. */
void steer(virDomainPtr d, struct steering *s, bool abort);

enum steer_fallback {
	FALLBACK_NONE,
	FALLBACK_SINGLE,  /* one connection in place of parallel ones */
	FALLBACK_NETWORK, /* corosync's link in place of the migration network */
};
/* The next attempt after the call to `address` has ended with libvirt's `error`. Pure. */
enum steer_fallback steer_fallback(const struct steering *s, const char *error,
				   const char *address);

/* Sets the job's progress, and the measured rate in its answer. */
void steer_show(const struct steering *s, struct job *j);
/* For the answer of a migration that has succeeded; "": none. */
const char *steer_warning(const struct steering *s);
/* Ends the job with the verdict, and its remedy. */
enum job_step steer_fail(const struct steering *s, struct job *j);

#endif
