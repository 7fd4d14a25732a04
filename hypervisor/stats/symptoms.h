/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * symptoms.h - raises conditions for the cluster's VMs that libvirt calls running, and that do not work.
 *
 * They follow from the statistics (table.h), libvirt's events and /proc. Nothing is done to a VM.
 * A frozen QEMU is named after 36 s at most: 10 s until its next sample, 1 s of patience with that,
 * one look, and SYMPTOMS_FROZEN_MS. Main loop only.
 */
#ifndef HV_HYPERVISOR_STATS_SYMPTOMS_H
#define HV_HYPERVISOR_STATS_SYMPTOMS_H

#include "hypervisor/compat/fitness_table.h"
#include "hypervisor/running/events.h"

#define SYMPTOMS_EVERY_MS 5000
#define SYMPTOMS_FROZEN_MS 20000
#define SYMPTOMS_CALM_MS 20000 /* without I/O errors: the latest sample has begun after them */
#define SYMPTOMS_KEPT_MS                                                                           \
	300000		       /* of a kill, and of the I/O errors of a guest that writes no more */
#define SYMPTOMS_EXIT_MS 30000 /* a large QEMU may take so long to end after its kill */

struct symptoms {
	const struct fitness_table *vms;
	bool allows_emulation;
	uint64_t oom_kills,
	    oom_ms; /* the kernel's counter, and when it was seen to rise; 0: never */
};

void symptoms_init(struct symptoms *s, const struct fitness_table *vms);
void symptoms_event(struct symptoms *s, const struct domain_event *ev, uint64_t now_ms);
/* Every SYMPTOMS_EVERY_MS. */
void symptoms_look(struct symptoms *s, bool libvirt_ok, uint64_t now_ms);

#endif
