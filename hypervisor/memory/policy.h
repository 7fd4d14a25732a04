/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * policy.h - decides the next balloon size of each guest with dynamic memory. doc/reference/guests.md
 * has the rules with their numbers.
 *
 * Pure. A guest's *minimum* is the memory that it uses plus a small reserve, its *goal* has room
 * for caches as well. Guests grow to their goal at once and shrink to it slowly. A host that is
 * short of memory shrinks them to their minimum.
 */
#ifndef HV_HYPERVISOR_MEMORY_POLICY_H
#define HV_HYPERVISOR_MEMORY_POLICY_H

#include "base/base.h"

#define MEMORY_FRESH_MS 5000  /* older reports are not used */
#define MEMORY_SETTLE_MS 5000 /* a guest has this long to follow a step */
#define MEMORY_SHRINK_EVERY_MS 10000
#define MEMORY_CALM_MS 30000 /* no slow shrinking for this long after growth */

#define MEMORY_REASONS(X)                                                                          \
	X(NONE, "")                                                                                \
	X(FLOOR, "the guest was below its floor")                                                  \
	X(CEILING, "the guest was above its ceiling")                                              \
	X(DEMAND, "the guest needed memory")                                                       \
	X(IDLE, "the guest had unused memory")                                                     \
	X(PRESSURE, "the host was short of memory")                                                \
	X(CRITICAL, "the host was out of memory")

enum memory_reason {
#define X(name, text) MEMORY_##name,
	MEMORY_REASONS(X)
#undef X
};

struct memory_guest {
	int64_t floor_mib, ceiling_mib;
	int32_t priority;
	bool hold; /* counts against the pool, but is not changed */
	/* set by memory_observe() */
	int64_t size_mib; /* 0: not known */
	int64_t used_mib;
	uint64_t stamp;		 /* of the guest's latest report */
	uint64_t fresh_until_ms; /* used_mib may be used until then */
	/* set by memory_plan() */
	int64_t target_mib; /* of the latest step; 0: none */
	enum memory_reason reason;
	uint64_t stepped_ms, calm_from_ms;
	bool stepped; /* the latest plan has a new target */
};

struct memory_host {
	int64_t pool_mib; /* for all guests together */
	int64_t
	    available_mib; /* free on the host, less its reserve and the VMs that are arriving */
	bool critical;	   /* the host's kernel is about to kill processes */
};

/* Notes a sample. `stamp` changes with each report of the guest, and is 0 without any. */
void memory_observe(struct memory_guest *g, int64_t size_mib, int64_t usable_mib, uint64_t stamp,
		    uint64_t now_ms);
/*
 * Sets `stepped` and `target_mib`, and sorts `guests`. True: the host is short of memory, and
 * guests are giving some back.
 */
bool memory_plan(struct memory_guest **guests, size_t n, const struct memory_host *host,
		 uint64_t now_ms);
const char *memory_reason_text(enum memory_reason reason);

#endif
