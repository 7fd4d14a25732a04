/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ceph_status.h - reads the answer of `ceph status --format json`.
 *
 * The whole Ceph counts, not one pool, because a host's OSDs serve all pools. A health check that
 * Ceph's administrator has muted does not count.
 */
#ifndef HV_STORAGE_RBD_PROGRAM_CEPH_STATUS_H
#define HV_STORAGE_RBD_PROGRAM_CEPH_STATUS_H

#include "proto/storage_kind.h"

#include <jansson.h>

/* `status` NULL: the monitor has refused. */
enum redundancy ceph_redundancy(const json_t *status);

#endif
