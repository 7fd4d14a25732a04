/* SPDX-License-Identifier: GPL-2.0-or-later */
/* project_limits.h - a project's limits for each disk, interface and VM (doc/internals/rights.md). Pure. */
#ifndef HV_PROTO_PROJECT_LIMITS_H
#define HV_PROTO_PROJECT_LIMITS_H

#define LIMITS_NAMESPACE "urn:hvcluster:limits" /* of the note in a definition */
#define UNENFORCED_VMS_MAX 1000			/* so many names fit into an answer */

/* clang-format off */
/* The key of `disk set`, `nic set` or `vm set`, and its range. The value 0 means no limit. */
#define PROJECT_LIMITS(X) \
	X(iops, 1, 2147483647) \
	X(throughput, 1024, 1ULL << 40) \
	X(inbound, 1024, 1ULL << 40) \
	X(outbound, 1024, 1ULL << 40) \
	X(cpu_weight, 2, 10000) \
	X(cpu_limit, 1, 100000)
/* clang-format on */

#endif
