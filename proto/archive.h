/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive.h - the figures and ranges of the archive (archive.proto), for its writers and readers. */
#ifndef HV_PROTO_ARCHIVE_H
#define HV_PROTO_ARCHIVE_H

#include "base/base.h"
#include "proto/rc.h"

#define ARCHIVE_FOLDER "archive" /* in the state folder */
#define ACTIONS_PAGE_MAX 1000	 /* lines of one answer */

/* clang-format off */
/* NAME, key in JSON. The places are stored and sent: a new figure goes to the end. */
#define LOAD_FIGURES(X) \
	X(CPU, cpu_permille) X(MEMORY, memory_mib) X(MEMORY_USED, memory_used_mib) \
	X(MEMORY_RESIDENT, memory_resident_mib) \
	X(DISK_READ, disk_read_bytes_per_s) X(DISK_WRITE, disk_write_bytes_per_s) \
	X(NET_IN, net_in_bytes_per_s) X(NET_OUT, net_out_bytes_per_s) \
	X(CPUS, cpus) X(SIZE, size_mib) X(FREE, free_mib)

/* NAME, name, seconds of a step, steps. Stored likewise. A step is a multiple of the former range's. */
#define LOAD_RANGES(X) \
	X(HOUR, hour, 60, 60) \
	X(DAY, day, 300, 288) \
	X(WEEK, week, 1800, 336) \
	X(MONTH, month, 7200, 372) \
	X(YEAR, year, 86400, 366)

enum load_figure {
#define X(NAME, ...) LOAD_##NAME,
	LOAD_FIGURES(X)
#undef X
	LOAD_FIGURE_COUNT
};

enum load_range {
#define X(NAME, ...) RANGE_##NAME,
	LOAD_RANGES(X)
#undef X
	RANGE_COUNT
};
/* clang-format on */

struct range_info {
	const char *name;
	uint32_t step_s, steps;
};

static inline const struct range_info *range_info(enum load_range range)
{
	static const struct range_info ranges[] = {
#define X(NAME, name, step_s, steps) {#name, step_s, steps},
	    LOAD_RANGES(X)
#undef X
	};

	return &ranges[range];
}

/* ActionLine.user, beside people's "NAME@HOST". */
#define ACTOR_CLUSTER "cluster"
#define ACTOR_GUEST "guest"

/* ActionLine.result of an operation that has ended. */
static inline const char *action_result(uint32_t rc, bool switched_off)
{
	if (rc == HV_OK)
		return switched_off ? "switched-off" : "done";
	return rc == HV_CANCELLED || rc == HV_SUPERSEDED ? "cancelled" : "failed";
}

/* The subjects of load. The caller frees. */
static inline char *load_subject_of_vm(const char *uuid)
{
	return hv_xasprintf("vm %s", uuid);
}

static inline char *load_subject_of_host(const char *name)
{
	return hv_xasprintf("host %s", name);
}

/* `host` is NULL unless the storage is local. */
static inline char *load_subject_of_storage(const char *place, const char *host)
{
	return hv_xasprintf("storage %s%s%s", place, host ? " on " : "", host ? host : "");
}

#endif
