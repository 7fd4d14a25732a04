/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * freeze.h - freezes a guest's file systems, so that the freeze ends whichever process dies.
 *
 * Before the freeze, a *mark* is written to /run and a *guard* is started: a process of guest-thaw.
 * At the deadline, or when hypervisord dies, the guard thaws the guest, and tries until the agent
 * says "thawed" or the guest has rebooted or ended.
 * Only then is the mark removed. hypervisord starts a guard for each
 * mark that has none, at its start and every few seconds. systemd does so when clusterd has stopped.
 */
#ifndef HV_HYPERVISOR_GUEST_FREEZE_H
#define HV_HYPERVISOR_GUEST_FREEZE_H

#include "base/base.h"
#include "proto/ids.h"

#include <libvirt/libvirt.h>

/*
 * For the freeze to take effect, and again for the work under it. A byte to the guard sets the next
 * deadline: so many seconds, or these for 0.
 */
#define FREEZE_DEADLINE_S 10

/* Call once. False: errno says why, and every freeze will fail. */
bool freeze_init(const char *uri, const char *run_dir);

struct freeze;
struct not_frozen {
	bool failed; /* false: freeze=off, no channel for an agent, paused, or nothing to freeze */
	char why[HV_TEXT_MAX];
};
/*
 * Blocks. NULL: the guest is not frozen, and *ret has the cause. `domain` must stay valid until
 * freeze_end(). The guest has `timeout_s` to freeze; 0: FREEZE_DEADLINE_S, or a minute for Windows;
 * HV_FREEZE_OFF: it is not asked.
 */
struct freeze *freeze_begin(virDomainPtr domain, uint32_t timeout_s, struct not_frozen *ret);
/* Thaws the guest and frees `f`, which may be NULL. True: the guest was frozen all the time. */
bool freeze_end(struct freeze *f);
/* May the guest still be frozen? Such a VM must not leave this host, where its guard is. */
bool freeze_pending(const char *uuid);
#define FREEZE_PENDING_TEXT                                                                        \
	"the guest may be frozen, as its agent has not confirmed the thaw; if that lasts, reset "  \
	"or stop the VM"
/* The guest has rebooted or ended, and so has its freeze. Does not block. */
void freeze_forget(const char *uuid);

#endif
