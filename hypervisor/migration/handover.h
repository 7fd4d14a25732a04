/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover.h - notices the end of a migration before libvirt's call returns.
 *
 * The guest stands still until the source reports it absent, and libvirt looks only every 200 ms
 * whether the source's QEMU has ended. Before that it writes "shutting down, reason=migrated" into
 * the domain's log: the target has the whole guest then, and the source is never resumed. At that
 * line QEMU is killed. The line and the missing process together prove that the VM has left.
 * A QEMU with images of Ceph first gets time to obey libvirt, and so to give up their locks.
 */
#ifndef HV_HYPERVISOR_MIGRATION_HANDOVER_H
#define HV_HYPERVISOR_MIGRATION_HANDOVER_H

#include "base/base.h"

#include <stdatomic.h>

struct handover {
	const char *name, *uuid;
	const atomic_bool *give_up;
	void (*left)(void *user);
	void *user;
};

/* Blocks until the VM has left or `give_up` is set. Returns at once if the log cannot be watched. */
void handover_watch(const struct handover *h);

#endif
