/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * last_marker.h - the marker that a storage has last shown on this host. A file keeps it across a boot,
 * so that new servers can be compared with former ones that no longer answer.
 */
#ifndef HV_HYPERVISOR_STORAGE_LAST_MARKER_H
#define HV_HYPERVISOR_STORAGE_LAST_MARKER_H

#include "base/base.h"

/* Main loop: nothing is synced. `place` has no slash. */
void last_marker_note(const char *place, const char *source, uint64_t marker);
/* Any thread. 0: none is known of this source. */
uint64_t last_marker(const char *place, const char *source);

#endif
