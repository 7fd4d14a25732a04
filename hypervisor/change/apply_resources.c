/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes the weights, vCPUs and memory of a running VM, and says what the guest has afterwards. */
#include "base/clock.h"
#include "base/size.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/guest/agent.h"

#include <inttypes.h>
#include <stdio.h>

#define DEFAULT_WEIGHT 100		   /* of cgroup v2 */
#define BALLOON_STILL_US (5 * HV_US_PER_S) /* without progress: the guest gives no more */
#define BALLOON_STEPS 200		   /* of the whole change: less is no progress */
#define VCPUS_ONLINE_US (3 * HV_US_PER_S)
#define MIB_TEXT(mib) HV_SIZE_TEXT((mib) * HV_MIB)

static uint64_t weight(uint64_t value)
{
	return value ? value : DEFAULT_WEIGHT;
}

enum apply_result apply_weights(struct apply *a)
{
	struct resources old = resources_of(a->old), r = resources_of(a->new);
	virTypedParameter shares = {
	    VIR_DOMAIN_SCHEDULER_CPU_SHARES, VIR_TYPED_PARAM_ULLONG, {.ul = weight(r.cpu_weight)}};
	virTypedParameter io = {
	    VIR_DOMAIN_BLKIO_WEIGHT, VIR_TYPED_PARAM_UINT, {.ui = (unsigned)weight(r.io_weight)}};
	virTypedParameter quota[] = {
	    {VIR_DOMAIN_SCHEDULER_GLOBAL_PERIOD, VIR_TYPED_PARAM_ULLONG, {.ul = CPU_PERIOD_US}},
	    {VIR_DOMAIN_SCHEDULER_GLOBAL_QUOTA,
	     VIR_TYPED_PARAM_LLONG,
	     {.l = r.cpu_limit ? (long long)r.cpu_limit * CPU_PERIOD_US / 100 : -1}},
	};
	const struct {
		const char *key;
		int (*set)(virDomainPtr, virTypedParameterPtr, int, unsigned);
		virTypedParameterPtr list;
		int n;
		bool changed;
	} rows[] = {
	    {"io_weight", virDomainSetBlkioParameters, &io, 1, r.io_weight != old.io_weight},
	    {"cpu_weight", virDomainSetSchedulerParametersFlags, &shares, 1,
	     r.cpu_weight != old.cpu_weight},
	    {"cpu_limit", virDomainSetSchedulerParametersFlags, quota, 2,
	     r.cpu_limit != old.cpu_limit},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		if (!rows[i].changed)
			continue;
		if (rows[i].set(a->step->domain, rows[i].list, rows[i].n, VIR_DOMAIN_AFFECT_LIVE) !=
		    0)
			return apply_failed(a, "%s cannot be set on this host", rows[i].key);
		apply_say(a->now, "%s", rows[i].key);
	}
	return APPLY_DONE;
}

/* ---- vCPUs */

/* Guests without a udev rule leave new vCPUs offline. */
static enum apply_result bring_online(struct apply *a, unsigned count, bool had_them)
{
	virDomainPtr d = a->step->domain;
	bool again;
	int online;

	virDomainAgentSetResponseTimeout(d, AGENT_TIMEOUT_S, 0);
	online = virDomainGetVcpusFlags(d, VIR_DOMAIN_VCPU_GUEST);
	again = online >= 0 && online < (int)count && mono_us() - a->asked_us < VCPUS_ONLINE_US;
	if (again)
		virDomainSetVcpusFlags(d, count, VIR_DOMAIN_VCPU_GUEST);
	/* The limit holds for all of libvirt's clients. */
	virDomainAgentSetResponseTimeout(d, VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK, 0);
	if (again)
		return APPLY_WAIT;
	if (had_them)
		return APPLY_DONE;
	if (online < 0)
		apply_say(a->now, "vcpus %u (no guest agent tells whether all are online)", count);
	else
		apply_say(a->now, "vcpus %u (%d online in the guest)", count, online);
	return APPLY_DONE;
}

/* vCPUs are never unplugged: guests often do not let go of them. */
enum apply_result apply_vcpus(struct apply *a)
{
	struct resources old = resources_of(a->old), r = resources_of(a->new),
			 live = resources_of(a->live);
	bool wanted = r.vcpus != old.vcpus || change_setting(a->change, "vcpus");
	bool had_them = !a->asked_us && r.vcpus == old.vcpus && r.vcpus == live.vcpus;

	if (r.max_vcpus != old.max_vcpus && r.max_vcpus != live.max_vcpus)
		apply_say(a->later, "max_vcpus %" PRIu64, r.max_vcpus);
	if (!wanted)
		return APPLY_DONE;
	if (r.vcpus < live.vcpus || r.vcpus > live.max_vcpus) {
		apply_say(a->later, "vcpus %" PRIu64 " (now %" PRIu64 ")", r.vcpus, live.vcpus);
		return APPLY_DONE;
	}
	if (r.vcpus > live.vcpus && virDomainSetVcpusFlags(a->step->domain, (unsigned)r.vcpus,
							   VIR_DOMAIN_AFFECT_LIVE) != 0) {
		apply_say(a->later, "vcpus %" PRIu64 " (%s)", r.vcpus, conn_error());
		return APPLY_DONE;
	}
	if (!a->asked_us)
		a->asked_us = mono_us();
	return bring_online(a, (unsigned)r.vcpus, had_them);
}

/* ---- memory */

/* In KiB; 0: not known. */
static uint64_t balloon_statistic(virDomainPtr d, int tag)
{
	virDomainMemoryStatStruct stats[VIR_DOMAIN_MEMORY_STAT_NR];
	int n = virDomainMemoryStats(d, stats, ARRAY_SIZE(stats), 0);

	for (int i = 0; i < n; i++)
		if (stats[i].tag == tag)
			return stats[i].val;
	return 0;
}

/* NULL: the balloon was asked. A balloon that takes memory in use makes the guest kill processes. */
static const char *ask_balloon(const struct apply *a, uint64_t kib, uint64_t actual_kib)
{
	uint64_t usable_kib = balloon_statistic(a->step->domain, VIR_DOMAIN_MEMORY_STAT_USABLE);

	if (kib > resources_of(a->live).max_memory * 1024)
		return "above the running VM's max_memory";
	if (!actual_kib)
		return "the VM has no balloon";
	if (usable_kib && kib + usable_kib < actual_kib)
		return "the guest uses more now";
	return virDomainSetMemoryFlags(a->step->domain, kib, VIR_DOMAIN_AFFECT_LIVE) == 0
		   ? NULL
		   : conn_error();
}

/* The step cannot be cancelled, so a guest that gives a trickle must not hold it for hours. */
static bool balloon_advances(struct apply *a, uint64_t kib, uint64_t actual_kib)
{
	uint64_t left_kib = kib > actual_kib ? kib - actual_kib : actual_kib - kib,
		 now_us = mono_us();

	if (!a->asked_us) {
		a->asked_us = now_us;
		a->balloon_step_kib = left_kib / BALLOON_STEPS + 1;
		stall_begin(&a->balloon, now_us);
	}
	if (stall_note(&a->balloon, left_kib / a->balloon_step_kib, now_us))
		job_advanced(a->step->job, now_us);
	return stall_lasted_us(&a->balloon, now_us) < BALLOON_STILL_US;
}

enum apply_result apply_memory(struct apply *a)
{
	struct resources old = resources_of(a->old), r = resources_of(a->new);
	bool same = !a->asked_us && r.memory == old.memory;
	const char *obstacle;
	uint64_t actual_kib;

	if (r.max_memory != old.max_memory && r.max_memory != resources_of(a->live).max_memory)
		apply_say(a->later, "max_memory %s", MIB_TEXT(r.max_memory));
	if (r.memory == old.memory && !change_setting(a->change, "memory"))
		return APPLY_DONE;
	actual_kib = balloon_statistic(a->step->domain, VIR_DOMAIN_MEMORY_STAT_ACTUAL_BALLOON);
	obstacle = a->asked_us ? NULL : ask_balloon(a, r.memory * 1024, actual_kib);
	if (obstacle) {
		apply_say(a->later, "memory %s (%s)", MIB_TEXT(r.memory), obstacle);
		return APPLY_DONE;
	}
	if (same && actual_kib == r.memory * 1024)
		return APPLY_DONE;
	if (actual_kib == r.memory * 1024)
		apply_say(a->now, "memory %s", MIB_TEXT(r.memory));
	else if (balloon_advances(a, r.memory * 1024, actual_kib))
		return APPLY_WAIT;
	else
		apply_say(a->now, "the guest was asked for memory %s and still has %s",
			  MIB_TEXT(r.memory), MIB_TEXT(actual_kib / 1024));
	return APPLY_DONE;
}
