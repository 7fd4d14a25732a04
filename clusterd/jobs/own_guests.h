/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * own_guests.h - restarts this host's crashed guests in place while nothing can be decided: the host
 * is apart, has no quorum, or waits behind a barrier.
 *
 * No clock, no I/O; the simulator runs it as it is. tests/model/restart.pml is the model. Other hosts
 * start a VM only after its owner has reported it absent or is proven off, or by a forced start, which
 * waits for a former owner (resource/controller/vm/whereabouts.h). So a guest is restarted if
 *
 *   - this host has a lease, and this clusterd and its hypervisord have had a current state;
 *   - that state has the VM running here, and no operation, task or backup of it;
 *   - the guest has crashed since this host could last propose. An earlier end may have been
 *     committed unseen;
 *   - its start needs nothing from the log (resource/controller/vm/restart_need.h);
 *   - the guest had the disks and interfaces that the state has, and the start finds no overlay.
 *
 * Until the job has ended, the guest is not reported as absent. Afterwards the ordinary intake reports
 * what is there, and that it was restarted. A VM gets restart_limit restarts in a row, and none after
 * a start that has failed.
 *
 * The job is an ordinary start. So it ends a replica's sender, and the next one compares the disks,
 * because QEMU's bitmaps were lost in the crash. lun-server keeps the guest's devices and their holds.
 * A change that waits is applied. If the report is lost, the log goes on counting the former size.
 */
#ifndef HV_CLUSTERD_JOBS_OWN_GUESTS_H
#define HV_CLUSTERD_JOBS_OWN_GUESTS_H

#include "clusterd/mirrors/intake.h"

#define OWN_GUESTS_JOB 0xa000000000000000ULL /* in the ids of its jobs */
/* A mere change of membership is over by then, and the brain decides. */
#define OWN_GUESTS_PATIENCE_US (3 * HV_US_PER_S)

struct own_guests_ops {
	/* Adds the VM's definition, calls intake_starting(), and sends the job. False: that has failed. */
	bool (*start)(void *user, const struct vm *vm, Hv__HvJob job);
	void (*cancel)(void *user, hv_op_id job);
};

struct own_guests_now {
	const struct cluster *c;
	hv_node_id self;
	uint64_t incarnation, now_us;
	bool current, barrier; /* as the log has them */
	bool leased;	       /* as for quorum_loss_reconcile() */
	bool going_down;
	bool hypervisor_up;
};

struct own_guests;
struct own_guests *own_guests_new(struct intake *in, const struct own_guests_ops *ops, void *user);
void own_guests_free(struct own_guests *g);
/* In each turn, before anything is proposed. Returns when to call again, 0: never. */
uint64_t own_guests_look(struct own_guests *g, const struct own_guests_now *now);
/* Returns the UUID of the job's VM, valid until the next call; NULL: the job is another's. */
const char *own_guests_result(struct own_guests *g, hv_op_id job, Hv__Observed observed,
			      uint64_t now_us);
/* Its jobs have ended with it, and the next one knows neither networks nor firewall. */
void own_guests_hypervisor_gone(struct own_guests *g);

#endif
