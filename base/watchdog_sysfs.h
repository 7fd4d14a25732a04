/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * watchdog_sysfs.h - what the kernel tells of a watchdog that is not opened: opening would start it.
 *
 * The numbers of /dev/watchdogN follow the order in which drivers load, and can change at a boot. So
 * a device also has a *stable name*: "id:" and its identity, with '_' for all but letters and digits.
 * All paths are below `root`; "" is this host.
 */
#ifndef HV_BASE_WATCHDOG_SYSFS_H
#define HV_BASE_WATCHDOG_SYSFS_H

#include "base/base.h"

#define WATCHDOG_PATHS 9
#define WATCHDOG_IPMI "IPMI" /* the identity of ipmi_watchdog */

/* Where a watchdog can be. /dev/watchdog comes last, and has an identity only as ipmi_watchdog's. */
extern const char *const watchdog_paths[WATCHDOG_PATHS];

struct watchdog_facts {
	char identity[64]; /* "": not known */
	bool active;	   /* somebody has started it */
	bool alarm_only;   /* it resets nothing */
};
struct watchdog_facts watchdog_facts_of(const char *root, const char *path);

/* The path itself if the device has no identity, or shares it. The caller frees. */
char *watchdog_stable_name(const char *root, const char *path);
/* The path that a stable name has now; NULL: none. Any other name is its own path. */
const char *watchdog_path_of(const char *root, const char *name);

#endif
