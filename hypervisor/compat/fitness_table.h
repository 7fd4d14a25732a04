/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fitness_table.h - the VMs that fitness_watch checks, the needs that they share, and the verdicts
 * that follow. No I/O and no clock; times are CLOCK_MONOTONIC.
 */
#ifndef HV_HYPERVISOR_COMPAT_FITNESS_TABLE_H
#define HV_HYPERVISOR_COMPAT_FITNESS_TABLE_H

#include "hypervisor/compat/needs.h"
#include "proto/hypervisor.pb-c.h"

#define FITNESS_UNMET_US (5 * HV_US_PER_S)
#define FITNESS_MET_US (20 * HV_US_PER_S)
#define FITNESS_SILENT_US (10 * HV_US_PER_S) /* after a probe that storage did not answer */
#define FITNESS_MISSES 3		     /* such probes in a row make a path an obstacle */
#define FITNESS_LANES 24		     /* probes at a time, each of another lane */

/*
 * Servers of network disks log each connection, so they are tried seldom, and not again for each VM.
 * An outage counts when it has lasted: a restart of a server must not change where VMs may go.
 */
#define FITNESS_SERVER_UP_US (60 * HV_US_PER_S)
#define FITNESS_SERVER_DOWN_US (10 * HV_US_PER_S)
#define FITNESS_OUTAGE_US (30 * HV_US_PER_S)

/* A definition as it was parsed. */
struct fitness_vm {
	Hv__HvVerdict *verdict; /* its obstacle is set if the XML cannot be read */
	struct need_list needs;
	bool gone, wants_kvm;
};

/* Needs that one thread probes, because they may hang together. */
struct fitness_probe {
	char *lane;
	struct need_list needs;
	uint64_t began_us;
};

struct fitness_table;
struct fitness_table *fitness_table_new(void);
void fitness_table_free(struct fitness_table *t);
/* NEED_FIREWALL counts for these VMs only. To be called again when they have changed. */
void fitness_table_set_filtered(struct fitness_table *t, bool (*is_filtered)(const char *uuid));
/* Instead of that, if only this VM has changed. */
void fitness_table_judge_again(struct fitness_table *t, const char *uuid);
/* Takes `vm->verdict`. */
void fitness_table_set(struct fitness_table *t, struct fitness_vm *vm, uint64_t now_us);
/*
 * The probes to begin now; each stays the table's, and must come back. Returns how many. Without
 * `may_hang`, paths are left out whose latest probe has hung.
 */
size_t fitness_table_due(struct fitness_table *t, uint64_t now_us, bool may_hang,
			 struct fitness_probe *ret[FITNESS_LANES]);
void fitness_table_probed(struct fitness_table *t, struct fitness_probe *probe, uint64_t now_us);
/* Verdicts that are new since the last call, `most` at a time. They are borrowed. */
size_t fitness_table_news(struct fitness_table *t, Hv__HvVerdict **ret, size_t most);

/* Is it a VM of the cluster? Does its definition ask for KVM? */
bool fitness_table_has(const struct fitness_table *t, const char *uuid);
bool fitness_table_wants_kvm(const struct fitness_table *t, const char *uuid);
/* Has a VM of the cluster a writable disk in that place? */
bool fitness_table_writes_to(const struct fitness_table *t, const char *place);

#endif
