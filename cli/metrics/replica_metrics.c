/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Metrics of other sites and replicated VMs. */
#include "cli/metrics/cluster_metrics.h"

#include <string.h>

static void put_summary(struct exposition *e, const Hv__ReplicaSummary *s)
{
	exposition_single(e, "sites", s->sites, "Other sites with which the cluster is paired.");
	exposition_single(e, "sites_unreachable", s->unreachable_sites,
			  "Paired sites that do not answer.");
	exposition_begin(e, "replica_vms", "Replicated VMs in this state.");
	exposition_sample(e, LABELS("state", "ok"), s->ok);
	exposition_sample(e, LABELS("state", "behind"), s->behind);
	exposition_sample(e, LABELS("state", "first-copy"), s->first_copy);
	exposition_sample(e, LABELS("state", "paused"), s->paused);
	exposition_sample(e, LABELS("state", "refused"), s->refused);
	exposition_sample(e, LABELS("state", "ended"), s->ended);
	exposition_sample(e, LABELS("state", "waiting"), s->waiting);
	exposition_sample(e, LABELS("state", "decide"), s->decide);
}

/* clang-format off */
/* name, condition, value of `vm`, help */
#define VM_METRICS(X) \
	X("vm_replica_behind_seconds", vm->whole, (vm->behind_ms + 999) / 1000, "Age of the VM's replica, once it is complete.") \
	X("vm_replica_late", 1, strcmp(vm->state, "behind") == 0, "Whether the VM's replica is much older than its interval.") \
	X("vm_replica_damaged", 1, strcmp(vm->state, "damaged") == 0, "Whether the VM's replica is damaged.") \
	X("vm_replica_automatic", *vm->copy_host, vm->automatic, "Whether the VM would fail over to its replica on a host by itself.") \
	X("vm_replica_old_disks", !*vm->site, vm->n_old_disks, "Hosts that keep disks of the VM from before a failover.") \
	X("vm_replica_interval_seconds", vm->settings, vm->settings->interval_s, "Time between two syncs of the VM.") \
	X("vm_replica_round_bytes", 1, vm->sent_bytes, "Bytes that the VM's latest sync has sent.") \
	X("vm_replica_test_timestamp_seconds", 1, vm->tested_wall_ms / 1000, "Date of the VM's latest test failover, or 0.")
/* clang-format on */

void metrics_of_replicas(struct exposition *e, const Hv__ReplicaSummary *s,
			 const Hv__ReplicaListResponse *list)
{
	static const Hv__ReplicaSummary no_site = HV__REPLICA_SUMMARY__INIT;

	put_summary(e, s ? s : &no_site);
#define X(metric, condition, value, help)                                                          \
	exposition_begin(e, metric, help);                                                         \
	for (size_t i = 0; list && i < list->n_vms; i++) {                                         \
		const Hv__ReplicaInfo *vm = list->vms[i];                                          \
		if (condition)                                                                     \
			exposition_sample(e, LABELS("vm", vm->name, "site", vm->site), value);     \
	}
	VM_METRICS(X)
#undef X
}
