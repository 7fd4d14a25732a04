/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Loss of quorum on this host: jobs for hypervisord, and the reset. */
#include "clusterd/clusterd_priv.h"

#include "base/condition.h"
#include "clusterd/process/logging.h"
#include "clusterd/jobs/vm_job.h"
#include "hypervisor/job/job_kind.h"
#include "resource/state/lun.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/reboot.h>
#include <unistd.h>

#define SYNC_NS (2000000000ULL) /* wait no longer: the storage to sync may be gone, too */

/*
 * A clusterd that has never been a member may have a state from before the VM's last migration.
 * After a failed migration or save the guest is still this host's: a target never runs its copy
 * before the source has reported the VM absent, and the job has deleted an unfinished memory file.
 */
static bool may_resume(const struct clusterd *d, const struct vm *vm)
{
	const struct node *n = cluster_node(driver_cluster(d->driver), d->list.self);

	return n && n->incarnation == driver_incarnation(d->driver) &&
	       (vm_job_may_resume(vm, n->id) || executor_left_paused(d->executor, vm->op));
}

void clusterd_stop_vm(struct clusterd *d, const struct vm *vm, hv_op_id id, uint32_t timeout_s)
{
	Hv__HvJob job = HV__HV_JOB__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	job.id = id;
	job.attempt = 1;
	job.kind = HV_JOB_STOP;
	job.uuid = vm->uuid;
	job.name = vm->name;
	job.timeout_ms = timeout_s * 1000;
	job.paused_ok = may_resume(d, vm);
	req.body_case = HV__HV_REQUEST__BODY_JOB;
	req.job = &job;
	intake_stopping(d->intake, vm->uuid);
	hv_client_send(d->hv, &req);
}

static void guard_stop(void *user, const struct vm *vm, hv_op_id id, uint32_t timeout_s)
{
	log_warning("without quorum for too long: shutting down VM %s", vm->name);
	clusterd_stop_vm(user, vm, id, timeout_s);
}

static void reset_now(void *user)
{
	(void)user;
	reboot(RB_AUTOBOOT);
	condition_set(CONDITION_RESET_FAILED, "", strerror(errno));
}

static void *sync_disks(void *unused)
{
	sync();
	return unused;
}

static void reset_soon(struct clusterd *d)
{
	pthread_t thread;

	if (pthread_create(&thread, NULL, sync_disks, NULL) == 0)
		pthread_detach(thread);
	qb_loop_timer_add(d->loop, QB_LOOP_HIGH, SYNC_NS, d, reset_now, NULL);
}

static void guard_reset(void *user)
{
	struct clusterd *d = user;

	log_error("without quorum for too long: resetting this host (quorum_loss=self-fence)");
	reset_note_expect(d->reset_note, HV__RESET_BY__RESET_SELF_FENCE);
	reset_soon(d);
}

/* Each view ends the order, so a current state cannot have one for an earlier boot. */
void clusterd_reset_if_ordered(struct clusterd *d, const struct cluster *c)
{
	static bool has_begun;

	for (size_t i = 0; !has_begun && i < cluster_lun_count(c); i++) {
		const struct lun *l = cluster_lun_at(c, i);

		has_begun = l->holder_resets && l->holder == d->list.self;
		if (!has_begun)
			continue;
		log_error("this host keeps the lock of storage %s from guests that need room: "
			  "resetting it",
			  l->storage);
		reset_soon(d);
	}
}

bool clusterd_has_vm(void *user, const char *uuid)
{
	return intake_has(((struct clusterd *)user)->intake, uuid);
}

bool clusterd_sees_vms(void *user)
{
	const char *why;

	return intake_health_ok(((struct clusterd *)user)->intake, &why);
}

const struct quorum_loss_ops clusterd_quorum_loss_ops = {.stop = guard_stop,
							 .reset = guard_reset,
							 .has_vm = clusterd_has_vm,
							 .sees_vms = clusterd_sees_vms};
