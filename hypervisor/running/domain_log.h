/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * domain_log.h - how a domain's latest run on this host ended, as libvirt has written it down.
 *
 * libvirt forgets a transient domain when it ends. Its log still says why, also to a process that
 * was not running when the event came:
 *
 *     2026-01-01 10:00:00.000+0000: starting up libvirt version: 9.0.0, ...
 *     2026-01-01 10:05:00.000+0000: shutting down, reason=migrated
 *
 * QEMU's own output stands between such lines; a line counts only with libvirt's time in front of
 * it. Source: libvirt's virDomainShutoffReason and qemuProcessStop().
 */
#ifndef HV_HYPERVISOR_RUNNING_DOMAIN_LOG_H
#define HV_HYPERVISOR_RUNNING_DOMAIN_LOG_H

#include "base/base.h"
#include "proto/log.pb-c.h"

#include <time.h>

#define DOMAIN_LOG_DIR "/var/log/libvirt/qemu"
#define DOMAIN_LOG_TAIL 65536 /* bytes that are looked at */

/*
 * Did the domain's latest run end by migration (CAUSE_MIGRATED), or because the guest shut itself
 * down since this host booted (CAUSE_GUEST_SHUTDOWN: the host's own shutdown looks the same)? NONE
 * for any other end, when a new run has begun since, and where the log cannot be read: the caller
 * must take that for "not known". May block as files do: not in the main loop.
 */
Hv__Cause domain_log_cause(const char *name);
static inline bool domain_log_left(const char *name)
{
	return domain_log_cause(name) == HV__CAUSE__CAUSE_MIGRATED;
}
/* When it left, by that clock: the log's last change. 0: it has not left. */
uint64_t domain_log_left_us(const char *name, clockid_t clock);
/* As domain_log_cause(), for the last bytes of a log. */
Hv__Cause domain_log_says(const char *text, size_t len);

#endif
