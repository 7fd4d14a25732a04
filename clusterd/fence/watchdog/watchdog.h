/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * watchdog.h - this host's watchdog device, and the record of its lease in /run.
 *
 * The kernel's API (Documentation/watchdog/watchdog-api.rst): opening starts it and feeds it;
 * WDIOC_SETTIMEOUT sets whole seconds, of which the driver makes what it can, so what
 * WDIOC_GETTIMEOUT reads back counts; WDIOC_KEEPALIVE feeds. Closing feeds once more and lets it
 * run on: that is how a host is reset whose clusterd was killed. A driver without magic close stops
 * it instead, unless it was loaded with nowayout=1: such a device protects nothing and is refused.
 * It is stopped by WDIOS_DISABLECARD, which a driver that must not be stopped (nowayout) refuses,
 * and by writing 'V' before closing (magic close).
 *
 * A pretimeout may panic the kernel so long before the timeout, as HPE's does. It is switched off.
 * One that stays makes the timeout longer: the proof counts all of that, and the feeds fit into the
 * time before the pretimeout.
 *
 * clusterd/fence/watchdog/feeder.h decides when the watchdog is fed.
 */
#ifndef HV_CLUSTERD_FENCE_WATCHDOG_WATCHDOG_H
#define HV_CLUSTERD_FENCE_WATCHDOG_WATCHDOG_H

#include "clusterd/fence/watchdog/feeder.h"
#include "proto/rc.h"

#include <stdbool.h>
#include <stdint.h>

struct watchdog;
/*
 * Opens nothing yet. `path` may be a stable name (base/watchdog_sysfs.h). `any_file`: it need not be a
 * character device (a lab's is a file).
 */
struct watchdog *watchdog_new(const char *path, bool any_file, const char *record_path);
/* Leaves the device running if it is open. */
void watchdog_free(struct watchdog *w);

/* Checks without opening it that there is such a device. Results as watchdog_open(). */
enum hv_rc watchdog_check(struct watchdog *w, char **ret_text);
/*
 * HV_OK: the watchdog runs, with the timeout *ret_ms. HV_NOT_FOUND, HV_BUSY (another program uses
 * it), HV_IO, HV_BAD_CONFIG (the device cannot be fed); *ret_text (malloc'ed) explains.
 */
enum hv_rc watchdog_open(struct watchdog *w, uint32_t timeout_s, uint32_t *ret_ms, char **ret_text);
/* Sets the open device's timeout, which feeds it. Returns what it reads back, in ms; 0: nothing. */
uint32_t watchdog_retime(struct watchdog *w, uint32_t timeout_s);
const char *watchdog_path(const struct watchdog *w); /* as of the latest check */
/* The open device, to be shared with lease-keeper. */
int watchdog_descriptor(const struct watchdog *w);
/* Takes a device that runs already, and does not feed it. Returns its timeout in ms; 0: `fd` is closed. */
uint32_t watchdog_adopt(struct watchdog *w, int fd);
/* Does the driver say that the device has caused this boot? Does not open it. */
bool watchdog_has_fired(const struct watchdog *w);
bool watchdog_feed(struct watchdog *w); /* false: errno says why */
/* Stops and closes the device. False: it cannot be stopped, and is still open. */
bool watchdog_stop(struct watchdog *w);
const char *watchdog_name(const struct watchdog *w); /* the driver's name for itself */

/* In the file, `from_us` is by CLOCK_BOOTTIME. */
void watchdog_record(struct watchdog *w, const struct feeder_record *r);
/* The record of the process before; all 0: none. Up to level 17 a record has no lease. */
struct feeder_record watchdog_recorded(const struct watchdog *w);

#endif
