/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_search.h - this host's answer about new VMs: does libvirt run them here already?
 *
 * No clock, no I/O, level-triggered: a part of intake.h. The cluster lists the hosts that have not
 * answered (resource/controller/vm/whereabouts.h). libvirt is asked after this host has seen the VM in
 * the state, once for VMs that are added in a row. VMs that it does not run are proposed as absent
 * (VmsAbsent); a VM that it runs is told of by intake, as any other.
 */
#ifndef HV_CLUSTERD_MIRRORS_VM_SEARCH_H
#define HV_CLUSTERD_MIRRORS_VM_SEARCH_H

#include "clusterd/mirrors/domain_mirror.h"
#include "resource/state/cluster.h"

#define VM_SEARCH_ANSWER_US (6 * HV_US_PER_S) /* longer than hypervisord waits for libvirt */
#define VM_SEARCH_PAUSE_US (200 * HV_US_PER_MS)

struct vm_search_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* mark, 0: not now */
	bool (*pending)(void *user, uint64_t mark);
	/* Asks for a new inventory. libvirt's answer comes with this number. */
	void (*look)(void *user, uint64_t number);
};
struct vm_search {
	struct vm_search_ops ops;
	void *user;
	uint64_t asked, answered; /* entries of the log that had been applied */
	uint64_t asked_us;
	uint64_t mark; /* of the proposal in flight */
};

/* An inventory has come that answers the request with this number; 0: it answers none. */
void vm_search_answer(struct vm_search *s, uint64_t number);
/*
 * `domains`: what libvirt runs here. Returns when to call again even if nothing happens, 0: never.
 */
uint64_t vm_search_reconcile(struct vm_search *s, const struct cluster *c, hv_node_id self,
			     struct domain_mirror *domains, uint64_t now_us);

#endif
